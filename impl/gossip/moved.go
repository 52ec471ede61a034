package gossip

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"

	"tribune/impl/base/wakeup"
)

// memberlist accepts a new address for a name only after the member has failed or left, and ignores
// announcements that come earlier. An agent that restarts with another address, as pods do,
// therefore repeats its announcement until the members list it at the new address.

const (
	// reclaimAfter is the time for which a failed member's name is refused to a node with another ID and address.
	reclaimAfter = 30 * time.Second
	// moveAttempts limits the announcements, which never succeed if a clone of this agent runs at the old address.
	moveAttempts = 60
)

// moves tracks changes of address, of this agent and of failed members.
type moves struct {
	id       string        // this agent's node ID
	address  string        // this agent's gossip address
	outdated chan struct{} // receives when a member lists this agent at another address, or an announcement fails

	mu     sync.Mutex
	failed map[string]failure // by name
}

type failure struct {
	id, address string
	failedAt    time.Time
}

func newMoves(id, address string) *moves {
	return &moves{id: id, address: address, outdated: make(chan struct{}, 1), failed: map[string]failure{}}
}

// record keeps the list of failed members up to date.
func (m *moves) record(e serf.MemberEvent) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, member := range e.Members {
		if e.Type == serf.EventMemberFailed {
			m.failed[member.Name] = failure{member.Tags[tagID], address(member), time.Now()}
		} else {
			delete(m.failed, member.Name)
		}
	}
}

func (m *moves) anyFailed() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.failed) > 0
}

func (m *moves) isFailed(name string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, failed := m.failed[name]
	return failed
}

// checkReclaim returns an error if n has the name of a member that has just failed, but neither its ID nor its
// address. That member may only be partitioned.
func (a *admission) checkReclaim(n *memberlist.Node) error {
	a.moves.mu.Lock()
	f, ok := a.moves.failed[n.Name]
	a.moves.mu.Unlock()
	if !ok || time.Since(f.failedAt) > reclaimAfter || f.address == n.Address() || a.hasID(n, f.id) {
		return nil
	}
	return fmt.Errorf("the name is reserved for node %s at %s, which failed less than %v ago", f.id, f.address,
		reclaimAfter)
}

// detectMove signals moves.outdated if n, an entry in another member's list, is this agent at an old address.
func (a *admission) detectMove(n *memberlist.Node) {
	if n.Name == a.self && n.Address() != a.moves.address && a.hasID(n, a.moves.id) {
		wakeup.Send(a.moves.outdated)
	}
}

func (a *admission) hasID(n *memberlist.Node, id string) bool {
	tags, err := a.decodeTags(n.Meta)
	return err == nil && tags[tagID] == id
}

// announceMove joins a random member for as long as members list this agent at an old address, at most
// moveAttempts times. A server also joins all live servers, since raft needs its address; gossip informs the rest.
func (p *Pool) announceMove(ctx context.Context, isServer bool) {
	for range moveAttempts {
		select {
		case <-ctx.Done():
			return
		case <-p.admission.moves.outdated:
		}
		// A join transfers the full member list, so wait longer in large pools.
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Duration(min(1+p.Size()/largePool, 10)) * time.Second):
		}
		peers := slices.DeleteFunc(p.members(), func(m serf.Member) bool {
			return m.Status != serf.StatusAlive || address(m) == p.self
		})
		chosen := rand.IntN(max(len(peers), 1))
		for i, m := range peers {
			if ctx.Err() != nil || i != chosen && (!isServer || m.Tags[tagRole] != roleServer) {
				continue
			}
			if _, err := p.serf.Join([]string{address(m)}, false); err != nil {
				p.log.Debug("could not announce the new address", "member", m.Name, "error", err)
				wakeup.Send(p.admission.moves.outdated)
			}
		}
	}
}
