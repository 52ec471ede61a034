package gossip

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"

	"tribune/impl/api/clusterid"
	"tribune/impl/base/wakeup"
)

// An agent that knows its cluster announces the ID in tagCluster, and a pool admits one cluster for each datacenter. Agents
// without the tag are new or of an earlier release, and are admitted anywhere. memberlist cannot drop a live member, so
// one that turns out to belong to another cluster is hidden from the pool's user.
const tagCluster = "cid"

// A Stranger is a live agent of another cluster that this agent has heard of.
type Stranger struct {
	Cluster clusterid.ID // clusterid.None in an invitation
	Address string       // its gossip address, or "" if that is unknown
	Invites bool         // an operator has told it to join this agent; see Pool.Invite
}

// clusters decides which members belong to another cluster than the pool's. The zero value admits all.
type clusters struct {
	datacenter string        // this agent's
	own        atomic.Uint64 // this agent's clusterid.ID
	strangers  chan Stranger

	mu        sync.Mutex
	servers   map[string]liveServer // by name
	labeled   map[string]bool       // the members that announce tagLabels
	unlabeled map[string]bool       // the live members that do not
}

type liveServer struct {
	address, datacenter string
	cluster             clusterid.ID
	era                 uint64
}

func clusterOf(tags map[string]string) clusterid.ID {
	if tags[tagCluster] == "" {
		return clusterid.None
	}
	return clusterid.Parse(tags[tagCluster])
}

func eraOf(tags map[string]string) uint64 {
	era, _ := strconv.ParseUint(tags[tagEra], 10, 64) // without the tag it is 0
	return era
}

func (c *clusters) ownID() clusterid.ID { return clusterid.ID(c.own.Load()) }

// meet passes a stranger on to the pool's user, unless too many are waiting.
func (c *clusters) meet(s Stranger) {
	select {
	case c.strangers <- s:
	default:
	}
}

// readsLabels reports whether a member accepts messages with a label.
func (c *clusters) readsLabels(name string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.labeled[name]
}

// record keeps the lists of members up to date. It reports whether e concerns a server, or a member that was one.
func (c *clusters) record(e serf.MemberEvent) (ofServer bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range e.Members {
		if m.Tags[tagLabels] != "" && e.Type != serf.EventMemberReap {
			c.labeled[m.Name] = true
		} else {
			delete(c.labeled, m.Name)
		}
		isLive := m.Status == serf.StatusAlive && e.Type != serf.EventMemberReap
		if isLive && !c.labeled[m.Name] {
			c.unlabeled[m.Name] = true
		} else {
			delete(c.unlabeled, m.Name)
		}
		_, wasServer := c.servers[m.Name]
		ofServer = ofServer || wasServer || m.Tags[tagRole] == roleServer
		if m.Tags[tagRole] == roleServer && isLive {
			c.servers[m.Name] = liveServer{address(m), m.Tags[tagDatacenter], clusterOf(m.Tags), eraOf(m.Tags)}
		} else {
			delete(c.servers, m.Name)
		}
	}
	return ofServer
}

// of is Pool.ClusterOf.
func (c *clusters) of(datacenter string) clusterid.ID {
	if own := c.ownID(); own != clusterid.None && datacenter == c.datacenter {
		return own
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	best := clusterid.None
	most := 0
	for _, s := range c.servers {
		if s.datacenter != datacenter || s.cluster == clusterid.None || c.isSucceeded(s) {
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

// isSucceeded reports whether a live server has recovered the cluster of s. The caller holds c.mu.
func (c *clusters) isSucceeded(s liveServer) bool {
	for _, other := range c.servers {
		if other.era > s.era && other.datacenter == s.datacenter && other.cluster.Related(s.cluster) {
			return true
		}
	}
	return false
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

// verify returns an error if m belongs to another cluster.
func (c *clusters) verify(m *serf.Member) error {
	got := clusterOf(m.Tags)
	if got == clusterid.None {
		return nil
	}
	want := c.of(m.Tags[tagDatacenter])
	if want.Conflicts(got) && m.Status == serf.StatusAlive && got.Known() {
		c.meet(Stranger{Cluster: got, Address: address(*m)})
	}
	if !want.Excludes(got) {
		return nil
	}
	// Another datacenter may have been recovered. Its lost servers must not keep the recovered ones out.
	if want.Related(got) && m.Tags[tagDatacenter] != c.datacenter {
		return nil
	}
	if c.evadesProbes(m) {
		return nil
	}
	return &clusterid.MismatchError{Agent: fmt.Sprintf("member '%s' at %s", m.Name, address(*m)), Got: got, Want: want}
}

// evadesProbes reports whether m has the name and the address of a live server, and probes may never find that server
// failed. That is so while any member sends no labels, as in the WAN pool: m responds to its pings, also to those that it
// sends for others. The news of m must then be accepted, or the server would stay listed with its former tags.
//
// Otherwise m refuses all probes, and the server fails like any other. Accepting the news would only do harm: it may be
// outdated, and it hides the server, which the leader then removes from the raft group.
func (c *clusters) evadesProbes(m *serf.Member) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.servers[m.Name].address == address(*m) && len(c.unlabeled) > 0
}

// verifyList returns an error if the other members in a peer's list are another cluster.
func (c *clusters) verifyList(members []*serf.Member) error {
	// A peer that has moved still lists the members of its former cluster, as failed ones.
	members = slices.DeleteFunc(members, func(m *serf.Member) bool { return m.Status != serf.StatusAlive })
	// It even lists them as alive for a while. So one member of the right cluster is enough; NotifyAlive refuses the rest.
	shared := map[string]bool{} // by datacenter
	for _, m := range members {
		if dc := m.Tags[tagDatacenter]; clusterOf(m.Tags) == c.of(dc) {
			shared[dc] = true
		}
	}
	// Other datacenters list both sides of a recovery of this one.
	isFederated := slices.ContainsFunc(members, func(m *serf.Member) bool { return m.Tags[tagDatacenter] != c.datacenter })
	for _, m := range members {
		if isFederated && c.ownID().Related(clusterOf(m.Tags)) {
			continue
		}
		if err := c.verify(m); err != nil && !shared[m.Tags[tagDatacenter]] {
			return err
		}
	}
	return nil
}

// ownMembers returns serf's members without those of another cluster in this agent's datacenter.
func (p *Pool) ownMembers() []serf.Member {
	own := p.Cluster()
	members := p.completeMembers()
	p.noteLeaving(members)
	return slices.DeleteFunc(members, func(m serf.Member) bool {
		foreign := own.Excludes(clusterOf(m.Tags))
		return foreign && m.Tags[tagDatacenter] == p.admission.clusters.datacenter && m.Name != p.admission.self
	})
}

// Cluster returns this agent's cluster, as given by Config.Cluster or SetCluster.
func (p *Pool) Cluster() clusterid.ID { return p.admission.clusters.ownID() }

// ClusterOf returns the cluster that the pool admits for a datacenter: this agent's own, or else that of most live
// servers there, unless it has been recovered. It is clusterid.None if the pool admits any.
func (p *Pool) ClusterOf(datacenter string) clusterid.ID { return p.admission.clusters.of(datacenter) }

// Strangers returns a channel that receives the agents of other clusters. They are dropped while nobody reads it.
func (p *Pool) Strangers() <-chan Stranger { return p.admission.clusters.strangers }

// SetCluster sets this agent's cluster, and announces it in the background. Calls must not overlap.
func (p *Pool) SetCluster(id clusterid.ID) {
	if clusterid.ID(p.admission.clusters.own.Swap(uint64(id))) == id {
		return
	}
	p.tagsMu.Lock()
	defer p.tagsMu.Unlock()
	p.serfSettings.Tags = p.withCluster(p.serfSettings.Tags)
	p.broadcastTags()
	wakeup.Send(p.serversChanged)
}

// SetEra announces this server's Server.Era in the background.
func (p *Pool) SetEra(era uint64) {
	if era == 0 {
		return
	}
	p.tagsMu.Lock()
	defer p.tagsMu.Unlock()
	tags := maps.Clone(p.serfSettings.Tags)
	tags[tagEra] = strconv.FormatUint(era, 10)
	if p.fits(tags) {
		p.serfSettings.Tags = tags
		p.broadcastTags()
	}
}

// broadcastTags announces this agent with its current tags. Unlike serf's SetTags, it does not wait for the broadcast, a wait
// that not even a shutdown ends. The caller holds p.tagsMu.
func (p *Pool) broadcastTags() {
	_ = p.serf.Memberlist().UpdateNode(time.Nanosecond) // its only error is the timeout
}

// fits reports whether memberlist can carry the tags, and logs an error if not.
func (p *Pool) fits(tags map[string]string) bool {
	b, err := p.codec.Encode(tags)
	if err != nil || len(b) >= memberlist.MetaMaxSize {
		p.log.Error("the gossip tags have no room for the cluster's ID; use a shorter datacenter name")
		return false
	}
	return true
}

// withCluster returns a copy of tags with this agent's cluster, if that is known and fits.
func (p *Pool) withCluster(tags map[string]string) map[string]string {
	extended := map[string]string{}
	maps.Copy(extended, tags)
	delete(extended, tagCluster)
	delete(extended, tagLabels)
	if p.Cluster() == clusterid.None {
		return extended
	}
	extended[tagCluster] = p.Cluster().String()
	if p.labels != nil {
		extended[tagLabels] = "1"
	}
	if !p.fits(extended) {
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
