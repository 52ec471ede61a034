package spec

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tribune/netmodel"
	"tribune/sim/nemesis"
)

// MaxDatacenters is the largest number of datacenters in a scenario.
const MaxDatacenters = 9

// Datacenter is a datacenter of a scenario. Datacenters are named dc1, dc2 and so on. The first has the nodes of
// Topology; the servers of the others are named like dc2-s1.
type Datacenter struct {
	Region  string `yaml:"region" takes:"word" example:"us-east-1"` // an AWS or GCP region; see Clouds
	Servers int    `yaml:"servers"`                                 // default 3; dc1 uses Topology.Servers
}

// DatacenterName returns the name of the datacenter with the given index: dc1 for 0.
func DatacenterName(dc int) string { return fmt.Sprint("dc", dc+1) }

// DatacenterOf returns the index of the datacenter that a node is in.
func DatacenterOf(node string) int {
	if len(node) > 3 && strings.HasPrefix(node, "dc") && node[3] == '-' {
		return int(node[2] - '1')
	}
	return 0
}

// ServersOf returns the names of the servers of a datacenter.
func (s Scenario) ServersOf(dc int) []string {
	if dc == 0 {
		return serverNames(s.Topology.Servers)
	}
	return numbered(DatacenterName(dc)+"-s", cmp.Or(s.Datacenters[dc].Servers, 3))
}

// RemoteServers returns the names of the servers outside the first datacenter.
func (p *Plan) RemoteServers() (names []string) {
	for dc := 1; dc < len(p.Scenario.Datacenters); dc++ {
		names = append(names, p.Scenario.ServersOf(dc)...)
	}
	return names
}

// sites returns the datacenters as named groups of nodes that faults can target.
func (s Scenario) sites() (all []nemesis.Site) {
	for dc := range s.Datacenters {
		site := nemesis.Site{Name: DatacenterName(dc), Nodes: s.ServersOf(dc)}
		if dc == 0 {
			site.Nodes = append(site.Nodes, agentNames(s.Topology.Agents)...)
		}
		all = append(all, site)
	}
	return all
}

const firstWANClient = 1000

// WANClient returns the node name and client number of the client that runs in one datacenter (from) and uses the keys
// of another (to) or of the same one.
func WANClient(from, to int) (node string, number int) {
	return fmt.Sprintf("%s-c%d", DatacenterName(from), to+1), firstWANClient + from*MaxDatacenters + to
}

// Clouds returns the latency matrices of the clouds in whose regions datacenters can be placed.
func Clouds() (all []*netmodel.Matrix) {
	for _, name := range []string{"geo:aws", "geo:gcp"} {
		m, err := netmodel.Named(name)
		if err != nil {
			panic(err) // the matrices are built in
		}
		all = append(all, m.(*netmodel.Matrix))
	}
	return all
}

// Cloud returns the latency matrix that contains the region of the first datacenter, or nil if there is none.
func (s Scenario) Cloud() *netmodel.Matrix {
	if len(s.Datacenters) == 0 {
		return nil
	}
	for _, m := range Clouds() {
		if slices.Contains(m.Regions(), s.Datacenters[0].Region) {
			return m
		}
	}
	return nil
}

// Model returns the network model: Network within a datacenter, and the latency matrix of Cloud between datacenters.
func (s Scenario) Model() (netmodel.Model, error) {
	local, err := s.localModel()
	cloud := s.Cloud()
	if err != nil || cloud == nil {
		return local, err
	}
	m := netmodel.Sites{Model: local, Matrix: cloud, SiteOf: DatacenterOf}
	for _, dc := range s.Datacenters {
		m.Regions = append(m.Regions, dc.Region)
	}
	return m, nil
}
