package harness

import (
	"cmp"

	"tribune/linearizability"
)

// This file has the carrier of Lock. A grant usually lasts for a few operations, so none would be both in a snapshot and
// still valid after a restart. Therefore one client, the keeper, holds a lock of its own throughout the fault phase, and the others
// try to take it.

const (
	keeperNumber = 1
	// trialRenewals is the number of the keeper's renewals within which another lock must be granted. Otherwise the adapter
	// presumably ignores the names of locks, and the keeper would block all others.
	trialRenewals = 20
)

// keeping is the state of the keeper.
type keeping struct {
	isHeld   bool // it has acquired the old lock
	renewals int
	coexists bool // another lock was granted meanwhile
}

func (k keeping) hasGivenUp() bool { return k.renewals >= trialRenewals && !k.coexists }

// noteGrant notes that a client has acquired a lock.
func (g *lockGenerator) noteGrant(s *session, lock string) {
	switch {
	case !g.isOld(s, lock):
		g.keeping.coexists = g.keeping.coexists || g.keeping.isHeld
	case s.client.Number == keeperNumber:
		g.keeping.isHeld = true
	}
}

func (*lockGenerator) isOld(s *session, lock string) bool {
	old := s.run.load.oldNames
	return len(old) > 0 && old[0] == lock
}

// furtherWrite acquires and releases the first lock in turn.
func (g *lockGenerator) furtherWrite(c *Client) (linearizability.Op, bool) {
	s := c.session
	t := s.holding
	switch {
	case t == nil:
		return s.prepare(g.acquireRequest(s, s.run.system.Keys[0])), true
	case g.isOld(s, t.lock):
		return linearizability.Op{}, false
	}
	c.At = t.node
	return s.prepare(releaseRequest(s, t)), true
}

func (g *lockGenerator) oldData(c *Client) (linearizability.Op, bool) {
	s := c.session
	t := s.holding
	isKeeper := c.Number == keeperNumber
	switch {
	case !s.run.load.inFaultPhase() || s.run.c.Clients == 1 || g.keeping.hasGivenUp():
		// The ordinary operations release the old lock like any other.
	case t == nil:
		contends := g.keeping.coexists && !s.run.load.isWriting() && c.Rand().IntN(2) == 0
		if isKeeper || contends {
			return s.prepare(g.acquireRequest(s, s.run.load.oldNames[0])), true
		}
	case isKeeper && g.isOld(s, t.lock) && t.isWorthRenewing():
		g.keeping.renewals++
		if g.keeping.coexists {
			g.rest(s)
		}
		c.At = t.node
		return s.prepare(renewRequest(t)), true
	}
	return linearizability.Op{}, false
}

// rest delays the keeper's next renewal. If a restart has lost the grant, the others need time to take the lock before the keeper
// learns of that, and stops relying on it.
func (g *lockGenerator) rest(s *session) {
	r := s.run
	wait := cmp.Or(g.lease/2, 3*r.load.every()) - r.load.every()
	sleep(s.ctx, min(wait, r.c.end()-r.world.Now()))
}

// isWorthRenewing reports whether the keeper goes on with a grant. Unlike other holders it bears a few errors, so that its grant
// can outlast a restart.
func (t *tenure) isWorthRenewing() bool {
	isRefused := t.lost && t.errors == 0
	return t.Renew != nil && t.releases == 0 && !isRefused && t.errors < finalOperations
}
