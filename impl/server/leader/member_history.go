package leader

import (
	"slices"
	"sync"
	"time"

	"tribune/impl/api"
)

// memberHistory records which nodes this server has seen as members. Gossip lists the current members and, for the
// reconnect time, failed ones. If it does not list a node of the catalog, it has either removed the node or never
// known it. A server that has just started knows no members yet, and may already be the leader.
type memberHistory struct {
	mu        sync.Mutex
	reconnect time.Duration         // time after which gossip removes a failed member
	lists     listNumber            // of the last list that was recorded
	seen      map[string]listNumber // the last list that had a node (but see forget); by lower-case name
	missing   map[string]time.Time  // when a node that was never listed was first found missing; by lower-case name
	excluded  map[string]bool       // live members kept out of the catalog at the last sync; by exact name
}

// A listNumber says in which order lists of members were recorded. The first is 1.
type listNumber uint64

func newMemberHistory(reconnect time.Duration) memberHistory {
	return memberHistory{reconnect: reconnect, seen: map[string]listNumber{}, missing: map[string]time.Time{}}
}

// absence classifies a node's absence from gossip.
type absence int

const (
	undecided absence = iota // the node may still appear
	dead                     // this server has never seen the node, which is presumed dead
	removed                  // the node was a member, or has been missing for the reconnect time: deregister it
)

// A node that this server has never seen counts as dead after deadAfterAbsence, which is longer than gossip normally
// takes to send the member list to a new server. The node is removed when gossip would remove a failed member.
const deadAfterAbsence = time.Minute

// Such a node counts as renamed after renamedAfterAbsence if a live member has its ID. Until then the member may be a
// clone that this server has merely seen first.
const renamedAfterAbsence = 4 * time.Second

// missingFor returns the time since absence first found a node missing that was never listed, or 0.
func (c *memberHistory) missingFor(name string) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	since, known := c.missing[fold(name)]
	if !known {
		return 0
	}
	return time.Since(since)
}

// record records the members that list returns. It calls list under the lock, so that whoever joins after that call
// appears only in lists with higher numbers.
func (c *memberHistory) record(list func() []api.Member) ([]api.Member, listNumber) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lists++
	members := list()
	for _, m := range members {
		c.seen[fold(m.Name)] = c.lists
		delete(c.missing, fold(m.Name))
	}
	return members, c.lists
}

// absence classifies a node that is missing from a list.
func (c *memberHistory) absence(name string, from listNumber, now time.Time) absence {
	c.mu.Lock()
	defer c.mu.Unlock()
	name = fold(name)
	last, wasMember := c.seen[name]
	if last > from {
		return undecided // it has joined since that list was taken
	}
	if wasMember {
		return removed
	}
	since, known := c.missing[name]
	if !known {
		c.missing[name] = now
		return undecided
	}
	switch absent := now.Sub(since); {
	case absent >= c.reconnect:
		return removed
	case absent >= deadAfterAbsence:
		return dead
	}
	return undecided
}

// forget removes a node that is no longer in the catalog.
func (c *memberHistory) forget(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.seen, fold(name))
	delete(c.missing, fold(name))
}

// recordExcluded records the members that are kept out of the catalog, and returns the newly excluded ones.
func (c *memberHistory) recordExcluded(members []api.Member) []api.Member {
	c.mu.Lock()
	defer c.mu.Unlock()
	previous := c.excluded
	c.excluded = map[string]bool{}
	for _, m := range members {
		c.excluded[m.Name] = true
	}
	return slices.DeleteFunc(members, func(m api.Member) bool { return previous[m.Name] })
}
