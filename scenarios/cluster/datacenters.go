package cluster

import (
	"slices"
	"time"

	"tribune/impl/config"
	"tribune/linearizability/raftsafety"
	"tribune/scenarios/spec"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// remoteNetwork is the number of the subnet for servers outside the first datacenter.
const remoteNetwork = 1

func (c *Cluster) addRemoteServers() {
	s := c.Plan.Scenario
	for i, name := range c.Plan.RemoteServers() {
		skew, rate := nemesis.Clock(c.Plan.Seed, name, s.Clocks.Skew.Duration, s.Clocks.Rates)
		c.World.AddNode(sim.NodeConfig{
			Name: name, Addrs: Address(remoteNetwork, i+1), Disk: s.Disk.Build(),
			Clock: spec.ServerPlan{Skew: skew, Rate: rate}.Clock(),
		})
	}
}

// federate places a server in its datacenter. Only the first server of each further datacenter is configured to join
// the WAN pool; the others must be added automatically because they share its LAN pool (flood join).
func (c *Cluster) federate(s *config.Config) {
	dc := spec.DatacenterOf(s.NodeName)
	servers := c.Plan.Scenario.ServersOf(dc)
	s.Datacenter = spec.DatacenterName(dc)
	s.BootstrapExpect = len(servers)
	if dc > 0 {
		s.Services = append(s.Services, c.RemoteServices...)
	}
	if dc > 0 && s.NodeName == servers[0] {
		s.WAN.Join.Retry = slices.Clone(c.Plan.ServerNames())
	}
	// A server that has left forgets the WAN pool, and may have no other server in its LAN pool.
	if dc == 0 && c.Affected(nemesis.LeavesCluster, 0, s.NodeName) {
		s.WAN.Join.Retry = c.Plan.RemoteServers()
	}
}

// newRemoteMonitors returns a monitor for the raft group of each datacenter but the first.
func newRemoteMonitors(c *Cluster) (all []*Monitor) {
	for dc := 1; dc < len(c.Plan.Scenario.Datacenters); dc++ {
		all = append(all, &Monitor{
			cluster: c, servers: c.Plan.Scenario.ServersOf(dc), raft: raftsafety.New(c.World), ids: map[string]string{},
			committedOn: map[string]uint64{},
		})
	}
	return all
}

// FederatedAt returns the time of the poll at which the servers of all datacenters first saw each other, or of the last
// poll if they have not yet. It is 0 for a single datacenter.
func (m *Monitor) FederatedAt() time.Duration { return m.federatedAt }

func (m *Monitor) pollFederation() {
	if len(m.remote) == 0 || m.connected {
		return
	}
	m.federatedAt = m.cluster.World.Now()
	if ok, _ := m.members.agree(m.servers); ok {
		m.connected, _ = m.federated()
	}
}

// federated reports whether all servers see each other as alive, in the WAN pool and in the LAN pool of each
// datacenter but the first.
func (m *Monitor) federated() (bool, string) {
	for _, r := range m.remote {
		if ok, reason := m.members.agree(r.servers); !ok {
			return false, reason
		}
	}
	servers := slices.Concat(m.servers, m.cluster.Plan.RemoteServers())
	var want []string
	for _, name := range servers {
		want = append(want, name+"."+spec.DatacenterName(spec.DatacenterOf(name)))
	}
	for _, name := range servers {
		seen := map[string]int{}
		for _, member := range m.cluster.processes[name].MembersWAN() {
			seen[member.Name] = member.Status
		}
		if reason := notAlive(name, want, seen); reason != "" {
			return false, reason
		}
	}
	return true, ""
}
