package consensus

import (
	"encoding/binary"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// raft's LastContact does not bound the age of a server's data. It counts heartbeats, which bring neither
// entries nor the commit index. It also counts messages that waited in a socket while the server was paused,
// and those of a leader deposed long ago. So leaders send a freshness promise with every AppendEntries
// request, heartbeats included (Ongaro's thesis, section 6.4, reversed: the leader sends it without being
// asked). A promise has three parts.
//
//   - Its time. A leader numbers its messages to a follower, and names the latest number
//     that the follower has answered. The promise is younger than that response, and the
//     follower knows the time of its response by its own clock. No delay, retransmission
//     or sleep on the way can make the promise look younger.
//   - Proof of leadership. The leader gives the time, by its own clock, since the last
//     moment at which each server of a majority was in its term: the moment it sent a
//     message that they answered in that term. The follower counts as one of them, since
//     it answered too. No later leader was elected before that moment, since two
//     majorities have a server in common.
//   - The last acknowledged entry: the last index applied by the leader's state machine,
//     since no write is acknowledged earlier. A leader promises nothing before it has
//     applied all committed entries of earlier terms.
//
// Once the follower's state machine has applied that index, it has every write that was
// acknowledged before that moment.

// promise is a leader's statement to a follower about its own state.
type promise struct {
	number   uint64        // number of the message that carries it; each term counts from 1
	answered uint64        // the latest message that the follower has answered; 0: none
	index    uint64        // no entry beyond it was acknowledged
	age      time.Duration // time for which that has held in the whole group; unknown: no promise
}

const unknown = -1

// encode returns the promise in its wire format. raft's only free field is the leader's address of
// earlier versions, which is ignored while the header has the address. No address begins with a
// zero byte.
func (p promise) encode() []byte {
	b := make([]byte, 1, promiseSize)
	for _, n := range []uint64{p.number, p.answered, p.index, uint64(p.age)} {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	return b
}

const promiseSize = 1 + 4*8

// decodePromise reads the format of encode; ok is false for any other input.
func decodePromise(b []byte) (p promise, ok bool) {
	if len(b) != promiseSize || b[0] != 0 {
		return promise{}, false
	}
	n := func(i int) uint64 { return binary.BigEndian.Uint64(b[1+8*i:]) }
	return promise{n(0), n(1), n(2), time.Duration(n(3))}, true
}

// contact tracks the freshness of this server's state, and which servers are in its term.
type contact struct {
	has func(index uint64) bool // reports whether the state machine has applied everything up to the index

	mu    sync.Mutex
	fresh time.Time // every write acknowledged before it is applied here

	// As a leader.
	leads   uint64 // term of peers
	settled uint64 // term in which all entries committed by earlier terms were applied
	peers   map[raft.ServerID]*peer

	// As a follower.
	follows uint64          // term of handled
	handled [recent]receipt // the latest messages, each at its number modulo recent
	open    []pendingPromise
}

// peer is a server that receives this leader's messages.
type peer struct {
	sent     uint64    // the number of the last message
	answered uint64    // the latest number answered in the term
	inTerm   time.Time // send time of the latest message answered in the term
}

// receipt is the arrival of a message.
type receipt struct {
	number uint64
	at     time.Time
}

// pendingPromise is a promise that holds once an index is applied.
type pendingPromise struct {
	fresh time.Time
	index uint64
}

const (
	recent     = 32 // messages that a leader may have under way to one server
	maxPending = 64 // limit on pending promises; beyond it, the last one waits for newer indexes
)

// peer returns the state of a server in a term, nil if the term is over.
func (c *contact) peer(id raft.ServerID, term uint64) *peer {
	if term < c.leads {
		return nil
	}
	if term > c.leads {
		c.leads = term
		c.peers = map[raft.ServerID]*peer{}
	}
	p := c.peers[id]
	if p == nil {
		p = &peer{}
		c.peers[id] = p
	}
	return p
}

// next begins a message to a server. It returns its promise, still empty.
func (c *contact) next(to raft.ServerID, term uint64) (promise, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.peer(to, term)
	if p == nil {
		return promise{}, false
	}
	p.sent++
	return promise{number: p.sent, answered: p.answered, age: unknown}, true
}

// recordResponse records that a server answered, in the term, a message with the given send time.
func (c *contact) recordResponse(from raft.ServerID, term, number uint64, sent time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if p := c.peer(from, term); p != nil {
		p.answered = max(p.answered, number)
		if sent.After(p.inTerm) {
			p.inTerm = sent
		}
	}
}

// settle records that all entries committed before a term are applied.
func (c *contact) settle(term uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.settled = max(c.settled, term)
}

// confirmed returns the latest moment at which each server of a majority was in a term. It is zero
// if unknown, or if entries committed by earlier terms are not applied yet. The servers in present
// count as being in the term now.
func (c *contact) confirmed(term uint64, voters []raft.ServerID, now time.Time, present ...raft.ServerID) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.settled != term || len(voters) == 0 {
		return time.Time{}
	}
	moments := make([]time.Time, 0, len(voters))
	for _, id := range voters {
		moment := time.Time{}
		if p := c.peers[id]; slices.Contains(present, id) {
			moment = now
		} else if p != nil && c.leads == term {
			moment = p.inTerm
		}
		moments = append(moments, moment)
	}
	slices.SortFunc(moments, func(a, b time.Time) int { return b.Compare(a) })
	return moments[len(voters)/2]
}

// advance records that everything acknowledged before a moment is applied.
func (c *contact) advance(to time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.pass(to)
}

func (c *contact) pass(to time.Time) {
	if to.After(c.fresh) {
		c.fresh = to
	}
}

// handlePromise handles a promise of a term's leader.
func (c *contact) handlePromise(term uint64, p promise, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if term < c.follows {
		return
	}
	if term > c.follows {
		c.follows = term
		c.handled = [recent]receipt{}
	}
	answered := c.handled[p.answered%recent]
	c.handled[p.number%recent] = receipt{p.number, now}
	if p.age < 0 || p.answered == 0 || answered.number != p.answered {
		return
	}
	next := pendingPromise{answered.at.Add(-p.age), p.index}
	c.dropReached()
	last := len(c.open) - 1
	switch {
	case last >= 0 && (c.open[last].index == next.index || len(c.open) == maxPending):
		if next.fresh.After(c.open[last].fresh) {
			c.open[last] = next
		}
	default:
		c.open = append(c.open, next)
	}
}

// dropReached drops the pending promises that have come true.
func (c *contact) dropReached() {
	c.open = slices.DeleteFunc(c.open, func(p pendingPromise) bool {
		if !c.has(p.index) {
			return false
		}
		c.pass(p.fresh)
		return true
	})
}

// latest returns the moment before which everything acknowledged is applied.
func (c *contact) latest() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.dropReached()
	return c.fresh
}
