package gossip

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"github.com/Masterminds/semver/v3"
	"github.com/hashicorp/serf/serf"

	"tribune/impl/api"
	"tribune/impl/api/clusterid"
	"tribune/impl/store/feature"
)

// The gossip tags of agents, and the values of the role tag. All of these except raft_id, sole and era have Consul's names.
const (
	tagRole       = "role"
	tagDatacenter = "dc"
	tagPort       = "port"    // a server's RPC port
	tagID         = "id"      // the node ID
	tagServerID   = "raft_id" // a server's raft ID, if it differs from the node ID
	tagExpect     = "expect"  // a server's bootstrap_expect
	tagSole       = "sole"    // see Server.Sole
	tagEra        = "era"     // see Server.Era
	tagACLs       = "acls"    // whether a server enforces ACLs: "1" or "0"

	tagSegment = "segment" // in Consul: the network segment, empty in the Community Edition

	roleServer = "consul"
	roleClient = "node"
)

// Tags returns the tags of an agent whose LAN gossip address is advertise. port is the RPC port of a
// server, or "" for a client agent.
func Tags(datacenter, id, build string, advertise netip.AddrPort, port string) map[string]string {
	tags := map[string]string{tagRole: roleClient, tagDatacenter: datacenter, tagID: id, "build": build,
		"vsn": "2", "vsn_min": "2", "vsn_max": "3", tagSegment: segmentTag(advertise)}
	if port != "" {
		tags[tagRole] = roleServer
		tags[tagPort] = port
	}
	return tags
}

// AnnounceACLs adds to a server's tags whether it enforces ACLs.
func AnnounceACLs(tags map[string]string, enforces bool) {
	tags[tagACLs] = "0"
	if enforces {
		tags[tagACLs] = "1"
	}
}

// EnforcesACLs reports whether the server with these tags enforces ACLs.
func EnforcesACLs(tags map[string]string) bool { return tags[tagACLs] == "1" }

// Server is a server, as known from gossip.
type Server struct {
	Name    string // node name
	ID      string // raft ID
	Address string // IP and RPC port
	Gossip  string // IP and gossip port
	Status  int    // such as StatusAlive
	Expect  int    // its bootstrap_expect; 0: not set
	Old     bool   // runs release 0.1.0

	Sole        bool         // needs no other server to create a cluster, and can stand by for another such
	Identifies  bool         // runs a release with cluster IDs
	ElectsEarly bool         // runs a release with early elections
	Cluster     clusterid.ID // clusterid.None if it does not know its cluster
	Era         uint64       // the number of recoveries in its cluster's past

	EnforcesACLs bool // has acl.enabled
}

// ServerOf returns a member as a server; ok is false unless it is a server of the datacenter.
func ServerOf(m api.Member, datacenter string) (s Server, ok bool) {
	if m.Tags[tagRole] != roleServer || m.Tags[tagDatacenter] != datacenter || m.Tags[tagID] == "" ||
		m.Tags[tagPort] == "" {
		return Server{}, false
	}
	expect, _ := strconv.Atoi(m.Tags[tagExpect]) // without the tag it is 0
	_, tagged := m.Tags[tagSegment]
	return Server{
		Name:    m.Name,
		ID:      cmp.Or(m.Tags[tagServerID], m.Tags[tagID]),
		Address: net.JoinHostPort(m.Addr, m.Tags[tagPort]),
		Gossip:  net.JoinHostPort(m.Addr, strconv.Itoa(int(m.Port))),
		Status:  m.Status,
		Expect:  expect,
		Old:     !tagged,

		Sole:        m.Tags[tagSole] != "",
		Identifies:  feature.ClusterID.AnnouncedIn(m.Tags),
		ElectsEarly: electsEarly(m.Tags[api.ReleaseTag]),
		Cluster:     clusterOf(m.Tags),
		Era:         eraOf(m.Tags),

		EnforcesACLs: EnforcesACLs(m.Tags),
	}, true
}

// electsEarly reports whether a release is 0.7.0 or a later one.
func electsEarly(release string) bool {
	version, err := semver.StrictNewVersion(release)
	return err == nil && (version.Major() > 0 || version.Minor() >= 7)
}

// Agents of Consul and of Tribune understand each other's gossip, but not each other's raft log. A
// leader of Consul adds every server in the pool to its raft group, so neither may enter the
// other's pool. Consul refuses members of another network segment, and quotes the segment's name in
// its log and to the user who runs the join.
// All Consul agents have the segment tag; agents of Tribune 0.1.0 do not.
const segmentPrefix = "Tribune at "

// segmentTag returns the value of an agent's segment tag, worded to be read in Consul's error message.
func segmentTag(advertise netip.AddrPort) string {
	return segmentPrefix + advertise.String() +
		", which is not Consul: run it as a cluster of its own and move data with 'tribune migrate'"
}

// refuseConsul returns an error for a Consul agent.
func refuseConsul(m *serf.Member) error {
	segment, found := m.Tags[tagSegment]
	if !found || strings.HasPrefix(segment, segmentPrefix) {
		return nil
	}
	return fmt.Errorf("member '%s' at %s is a Consul agent: it cannot be in the same cluster as Tribune. "+
		"Run Tribune as a cluster of its own and move data with 'tribune migrate' (docs/agent/from-consul.md)",
		m.Name, net.JoinHostPort(m.Addr.String(), strconv.Itoa(int(m.Port))))
}

// ForConsul returns a member with its tags in the form that Consul's tools expect. That of the build is
// VERSION:REVISION, and Nomad needs the colon. Gossip carries only the version, which agents compare and store.
func ForConsul(m api.Member) api.Member {
	m.Tags = maps.Clone(m.Tags)
	if strings.HasPrefix(m.Tags[tagSegment], segmentPrefix) {
		m.Tags[tagSegment] = ""
	}
	if build := m.Tags["build"]; build != "" && !strings.Contains(build, ":") {
		m.Tags["build"] = build + ":"
	}
	return m
}

// SetServerID adds a server's raft ID to its tags. The tag is needed only if that ID differs from the node ID.
func SetServerID(tags map[string]string, id string) { tags[tagServerID] = id }

// SetSole adds Server.Sole to a server's tags.
func SetSole(tags map[string]string) { tags[tagSole] = "1" }

// Only returns a Config.Admit that refuses agents of other datacenters and members of the WAN pool.
func Only(datacenter string) func(api.Member) error {
	return func(m api.Member) error {
		if m.Tags[tagPool] == poolWAN {
			return fmt.Errorf("member '%s' belongs to the WAN pool: join it with -wan, or join its LAN port", m.Name)
		}
		if dc := m.Tags[tagDatacenter]; dc != datacenter {
			return fmt.Errorf("member '%s' part of wrong datacenter '%s'", m.Name, dc)
		}
		return nil
	}
}
