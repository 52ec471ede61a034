package gossip

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"

	"tribune/impl/api"
	"tribune/impl/api/clusterid"
	"tribune/impl/base/pack"
)

// admission decides which agents may be members. memberlist calls it for each message about a live member, and
// thousands of them arrive when a large pool starts. In such a pool admission caches the tags that it has
// admitted, since decoding them is the main cost of such a message.
type admission struct {
	codec *pack.Codec
	self  string                 // name of this agent
	admit func(api.Member) error // may be nil
	moves *moves

	clusters clusters

	listedAsLeft atomic.Bool // set if, during a join, a peer's member list says that this agent has left

	mu       sync.Mutex
	admitted map[string][]byte // encoded tags by member name; nil until enableCache
}

var (
	_ memberlist.AliveDelegate = (*admission)(nil)
	_ memberlist.MergeDelegate = (*admission)(nil)
)

// NotifyAlive implements memberlist.AliveDelegate.
func (a *admission) NotifyAlive(n *memberlist.Node) error {
	if err := a.checkReclaim(n); err != nil {
		return err
	}
	if a.isCached(n) {
		return nil
	}
	return a.check([]*memberlist.Node{n})
}

// NotifyMerge implements memberlist.MergeDelegate.
func (a *admission) NotifyMerge(nodes []*memberlist.Node) error {
	if a.acceptInvitation(nodes) {
		return nil
	}
	for _, n := range nodes {
		a.detectMove(n)
		if n.Name == a.self && n.State == memberlist.StateLeft {
			a.listedAsLeft.Store(true)
		}
	}
	err := a.checkUncached(nodes)
	if _, mismatch := errors.AsType[*clusterid.MismatchError](err); !mismatch {
		return err
	}
	members, err := a.decode(nodes)
	if err != nil {
		return err
	}
	return a.clusters.verifyList(slices.DeleteFunc(members, func(m *serf.Member) bool { return m.Name == a.self }))
}

// checkUncached is like check, but uses the cache for a long list.
func (a *admission) checkUncached(nodes []*memberlist.Node) error {
	if len(nodes) <= largePool {
		return a.check(nodes)
	}
	a.enableCache()
	var uncached []*memberlist.Node
	for _, n := range nodes {
		if !a.isCached(n) {
			uncached = append(uncached, n)
		}
	}
	return a.check(uncached)
}

// enableCache turns on the cache of admitted tags.
func (a *admission) enableCache() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.admitted == nil {
		a.admitted = map[string][]byte{}
	}
}

// isCached reports whether the cache holds this member with the same tags.
func (a *admission) isCached(n *memberlist.Node) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	tags, ok := a.admitted[n.Name]
	return ok && bytes.Equal(tags, n.Meta)
}

// decode converts memberlist's nodes. Their status is serf.StatusAlive, or else serf.StatusNone.
func (a *admission) decode(nodes []*memberlist.Node) ([]*serf.Member, error) {
	members := make([]*serf.Member, len(nodes))
	for i, n := range nodes {
		if len(n.Addr) != net.IPv4len && len(n.Addr) != net.IPv6len {
			return nil, fmt.Errorf("member '%s' has an address of %d bytes", n.Name, len(n.Addr))
		}
		tags, err := a.decodeTags(n.Meta)
		if err != nil {
			return nil, fmt.Errorf("tags of member '%s': %w", n.Name, err)
		}
		members[i] = &serf.Member{Name: n.Name, Addr: n.Addr, Port: n.Port, Tags: tags}
		if n.State == memberlist.StateAlive {
			members[i].Status = serf.StatusAlive
		}
	}
	return members, nil
}

// check returns an error if one of the members must be refused. It checks their clusters last.
func (a *admission) check(nodes []*memberlist.Node) error {
	members, err := a.decode(nodes)
	if err != nil {
		return err
	}
	if err := a.checkKind(members); err != nil {
		return err
	}
	for _, m := range members {
		if m.Name == a.self {
			continue // memberlist must see outdated news about this agent, to refute them
		}
		if err := a.clusters.verify(m); err != nil {
			return err
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.admitted != nil {
		for _, n := range nodes {
			a.admitted[n.Name] = n.Meta // no copy is needed: memberlist does not modify the slice
		}
	}
	return nil
}

// checkKind returns an error if one of the members must be refused whatever its cluster, such as an agent of Consul.
func (a *admission) checkKind(members []*serf.Member) error {
	for _, m := range members {
		if err := refuseConsul(m); err != nil {
			return err
		}
		if a.admit == nil {
			continue
		}
		if err := a.admit(member(*m)); err != nil {
			return err
		}
	}
	return nil
}

// forget drops the cached tags of a removed member.
func (a *admission) forget(name string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.admitted, name)
}
