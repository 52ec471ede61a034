package gossip

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"

	"tribune/impl/internal/clusterid"
)

// An agent that knows its cluster announces the ID in tagCluster, and a pool admits one cluster for each datacenter. Agents
// without the tag are new or of an earlier release, and are admitted anywhere. memberlist cannot drop a live member, so
// one that turns out to belong to another cluster is hidden from the pool's user.
const tagCluster = "cid"

// A Stranger is a live server of another cluster that this agent has heard of.
type Stranger struct {
	Cluster clusterid.ID
	Address string // of its gossip port
}

// clusters decides which members belong to another cluster than the pool's. The zero value admits all.
type clusters struct {
	datacenter string        // this agent's
	own        atomic.Uint64 // this agent's clusterid.ID
	refusals   atomic.Int64  // joins that were refused, in either direction
	strangers  chan Stranger

	mu      sync.Mutex
	servers map[string]liveServer // by name
}

type liveServer struct {
	address, datacenter string
	cluster             clusterid.ID
}

func clusterOf(tags map[string]string) clusterid.ID {
	if tags[tagCluster] == "" {
		return clusterid.None
	}
	return clusterid.Parse(tags[tagCluster])
}

// record keeps the list of live servers up to date. It reports whether e concerns a server, or a member that was one.
func (c *clusters) record(e serf.MemberEvent) (ofServer bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range e.Members {
		_, wasServer := c.servers[m.Name]
		ofServer = ofServer || wasServer || m.Tags[tagRole] == roleServer
		if m.Tags[tagRole] == roleServer && m.Status == serf.StatusAlive && e.Type != serf.EventMemberReap {
			c.servers[m.Name] = liveServer{address(m), m.Tags[tagDatacenter], clusterOf(m.Tags)}
		} else {
			delete(c.servers, m.Name)
		}
	}
	return ofServer
}

// of is Pool.ClusterOf.
func (c *clusters) of(datacenter string) clusterid.ID {
	if own := clusterid.ID(c.own.Load()); own != clusterid.None && datacenter == c.datacenter {
		return own
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	best := clusterid.None
	most := 0
	for _, s := range c.servers {
		if s.datacenter != datacenter || s.cluster == clusterid.None {
			continue
		}
		n := c.countLike(s)
		if n > most || n == most && s.cluster < best {
			best = s.cluster
			most = n
		}
	}
	return best
}

// countLike returns the number of live servers with the datacenter and the cluster of s. The caller holds c.mu.
func (c *clusters) countLike(s liveServer) (n int) {
	for _, other := range c.servers {
		if other.datacenter == s.datacenter && other.cluster == s.cluster {
			n++
		}
	}
	return n
}

// verify returns an error if m belongs to another cluster. It accepts that news about a server that is listed as alive,
// which would otherwise keep its former tags for as long as it responds to probes.
func (c *clusters) verify(m *serf.Member) error {
	got := clusterOf(m.Tags)
	if got == clusterid.None {
		return nil
	}
	want := c.of(m.Tags[tagDatacenter])
	if !want.Conflicts(got) {
		return nil
	}
	if m.Tags[tagRole] == roleServer && m.Status == serf.StatusAlive {
		select {
		case c.strangers <- Stranger{got, address(*m)}:
		default:
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.servers[m.Name].address == address(*m) {
		return nil
	}
	return &clusterid.MismatchError{Agent: fmt.Sprintf("member '%s' at %s", m.Name, address(*m)), Got: got, Want: want}
}

// verifyList returns an error if the other members in a peer's list are another cluster. It tolerates those of another
// cluster if they are down, or mixed with those of the right one, as they are while client agents move to new servers.
func (c *clusters) verifyList(members []*serf.Member) error {
	members = slices.DeleteFunc(members, func(m *serf.Member) bool { return m.Status != serf.StatusAlive })
	shared := map[string]bool{} // by datacenter
	for _, m := range members {
		if dc := m.Tags[tagDatacenter]; clusterOf(m.Tags) == c.of(dc) {
			shared[dc] = true
		}
	}
	var refusal error
	for _, m := range members { // all of them, so that no stranger is missed
		if err := c.verify(m); err != nil && !shared[m.Tags[tagDatacenter]] {
			refusal = err
		}
	}
	if refusal != nil {
		c.refusals.Add(1)
	}
	return refusal
}

// ownMembers returns serf's members without those of another cluster in this agent's datacenter.
func (p *Pool) ownMembers() []serf.Member {
	own := p.Cluster().String()
	return slices.DeleteFunc(p.serf.Members(), func(m serf.Member) bool {
		theirs := m.Tags[tagCluster]
		conflicts := own != "" && theirs != "" && theirs != own
		return conflicts && m.Tags[tagDatacenter] == p.admission.clusters.datacenter && m.Name != p.admission.self
	})
}

// Cluster returns this agent's cluster, as given by Config.Cluster or SetCluster.
func (p *Pool) Cluster() clusterid.ID { return clusterid.ID(p.admission.clusters.own.Load()) }

// ClusterOf returns the cluster that the pool admits for a datacenter: this agent's own, or else that of most live
// servers there. It is clusterid.None if the pool admits any.
func (p *Pool) ClusterOf(datacenter string) clusterid.ID { return p.admission.clusters.of(datacenter) }

// Strangers returns a channel that receives the servers of other clusters. They are dropped while nobody reads it.
func (p *Pool) Strangers() <-chan Stranger { return p.admission.clusters.strangers }

// SetCluster sets this agent's cluster, and announces it in the background. Calls must not overlap.
func (p *Pool) SetCluster(id clusterid.ID) {
	if clusterid.ID(p.admission.clusters.own.Swap(uint64(id))) == id {
		return
	}
	p.tagsMu.Lock()
	defer p.tagsMu.Unlock()
	// This is serf's SetTags without its wait for the broadcast, which not even a shutdown ends.
	p.serfSettings.Tags = p.withCluster(p.serfSettings.Tags)
	_ = p.serf.Memberlist().UpdateNode(time.Nanosecond) // its only error is the timeout
	signal(p.serversChanged)
}

// withCluster returns a copy of tags with this agent's cluster, if that is known and fits.
func (p *Pool) withCluster(tags map[string]string) map[string]string {
	if p.Cluster() == clusterid.None {
		return maps.Clone(tags)
	}
	extended := map[string]string{}
	maps.Copy(extended, tags)
	extended[tagCluster] = p.Cluster().String()
	if b, err := p.codec.Encode(extended); err != nil || len(b) >= memberlist.MetaMaxSize {
		p.log.Error("the gossip tags have no room for the cluster's ID; use a shorter datacenter name")
		return maps.Clone(tags)
	}
	return extended
}

// reachesServers reports whether this is a client agent that lists a live server of its cluster.
func (p *Pool) reachesServers() bool {
	c := &p.admission.clusters
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, isServer := c.servers[p.admission.self]; isServer || p.Cluster() == clusterid.None {
		return false
	}
	for _, s := range c.servers {
		if s.cluster == p.Cluster() {
			return true
		}
	}
	return false
}
