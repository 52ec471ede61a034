package checker

import (
	"time"

	"tribune/linearizability"
)

// TwoHolders means that two clients held a lock at the same time.
const TwoHolders linearizability.AnomalyKind = "two holders of a lock"

// LockRules say for how long a client may rely on a lock that it has acquired. If both fields are zero, it may until it
// calls release, or calls a renewal that fails.
type LockRules struct {
	// Lease ends that time earlier: Lease after the call of the acquisition, or of the last successful renewal.
	Lease time.Duration
	// Fenced demands rising tokens. Without a Lease, the holder may then lose the lock at any time.
	Fenced bool
}

// A tenure is the time for which one client held a lock. It certainly began before acquire returned.
type tenure struct {
	acquire   *Op
	confirmed *Op           // the last successful renewal, or acquire: the client held the lock after its call
	until     time.Duration // the client held the lock, or was entitled to rely on it, until then
	ended     bool
}

// Lock checks the history of locks. The key of an operation is the name of its lock. Done says whether a renewal found
// the lock still held. A client holds at most one lock at a time.
//
// Each tenure has one acquisition, so a history has a valid order exactly if no two tenures overlap (Gibbons and
// Korach, Testing Shared Memories, 1997), and there is no need for the search of linearizability.CheckLock.
func Lock(history []Op, rules LockRules) Result {
	var all findings
	tenures := findTenures(pointers(history), rules)
	for i, b := range tenures {
		for _, a := range tenures[:i] {
			if a.acquire.Key != b.acquire.Key {
				continue
			}
			ops := []*Op{b.acquire, a.acquire, a.confirmed, b.confirmed}
			if b.acquire.Return < a.until && a.acquire.Return < b.until {
				all.add(TwoHolders, b.acquire.Key, ops, "%v succeeded at %.3f s, but %v had given that client the lock until %.3f s",
					b.acquire, b.acquire.Return.Seconds(), a.acquire, a.until.Seconds())
			}
			if rules.Fenced {
				all.checkTokens(a, b, ops)
			}
		}
	}
	return Result{Anomalies: all.anomalies()}
}

// checkTokens compares the tokens of two tenures, of which a was acknowledged first.
func (f *findings) checkTokens(a, b *tenure, ops []*Op) {
	older, newer := a.acquire, b.acquire
	switch {
	case newer.Position == older.Position:
		f.add(linearizability.TwoHolders, newer.Key, ops, "%v got token %d, and so did %v", newer, newer.Position, older)
	case newer.Position < older.Position && older.Return < b.confirmed.Call: // otherwise, b may have come first
		f.add(linearizability.TokenWentBack, newer.Key, ops, "%v got token %d, after %v had got token %d",
			newer, newer.Position, older, older.Position)
	}
}

// findTenures returns the tenures, in the order in which their acquisitions returned.
func findTenures(ops []*Op, rules LockRules) (all []*tenure) {
	current := map[int]*tenure{} // by client
	for _, o := range ops {
		if o.Kind == Acquire {
			if o.succeeded() {
				current[o.Client] = &tenure{acquire: o, confirmed: o, until: o.Call}
				all = append(all, current[o.Client])
			}
			continue
		}
		t := current[o.Client]
		if t == nil || t.ended {
			continue
		}
		// The client has relied on the lock up to this call, as far as the rules allow.
		switch {
		case rules.Lease > 0:
			t.until = min(o.Call, t.confirmed.Call+rules.Lease)
		case !rules.Fenced:
			t.until = o.Call
		}
		switch {
		case o.Kind == Renew && o.succeeded() && o.Done:
			t.confirmed, t.until = o, o.Call
		case o.Kind == Renew && !o.succeeded() && rules.Lease > 0: // the lease runs on
		default:
			t.ended = true
		}
	}
	return all
}
