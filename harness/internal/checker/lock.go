package checker

import (
	"fmt"
	"sort"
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
	LockRules
	acquire *Op
	claims  []*Op         // acquire and the successful renewals: the client held the lock after each call
	until   time.Duration // the client held the lock, or was entitled to rely on it, until then
	ended   bool
	refusal *Op // the renewal that found the lock lost, if any
	// unreleased says that a release of this grant is still in flight, and that none has succeeded.
	unreleased bool
}

// lastClaim returns the last successful renewal, or the acquisition.
func (t *tenure) lastClaim() *Op { return t.claims[len(t.claims)-1] }

// reach returns until when an acquisition or renewal entitles the client to the lock.
func (t *tenure) reach(claim *Op) time.Duration {
	if t.Lease == 0 && !t.Fenced {
		return t.until
	}
	return min(claim.Call+t.Lease, t.until)
}

// claimBeyond returns the first claim by which the client held the lock after a time, which is before t.until.
func (t *tenure) claimBeyond(at time.Duration) *Op {
	for _, claim := range t.claims {
		if t.reach(claim) > at {
			return claim
		}
	}
	return t.lastClaim()
}

// locks is the state of the check of locks.
type locks struct {
	Run
	findings findings
}

// Lock checks the history of locks. The key of an operation is the name of its lock. Done says whether a renewal found
// the lock still held. A client holds at most one lock at a time.
//
// Each tenure has one acquisition, so a history has a valid order exactly if no two tenures overlap (Gibbons and
// Korach, Testing Shared Memories, 1997), and there is no need for the search of linearizability.CheckLock.
func Lock(r Run, rules LockRules) Result {
	l := locks{Run: r}
	tenures := findTenures(pointers(r.History), rules)
	earlier := map[string]pastTenures{} // by lock
	for _, b := range tenures {
		past := earlier[b.acquire.Key]
		for _, a := range past.rivals(b, rules.Fenced) {
			if b.acquire.Return < a.until && a.acquire.Return < b.until {
				l.reportOverlap(a, b)
			}
			if rules.Fenced {
				l.checkTokens(a, b)
			}
		}
		l.checkRefusal(b)
		earlier[b.acquire.Key] = past.with(b)
	}
	return Result{Anomalies: r.anomalies(l.findings)}
}

// pastTenures are the tenures of one lock, in the order in which their acquisitions returned.
type pastTenures []pastTenure

// A pastTenure has the maxima over a tenure and all before it.
type pastTenure struct {
	*tenure
	maxUntil time.Duration
	maxToken int64
}

// with returns p with a further tenure.
func (p pastTenures) with(t *tenure) pastTenures {
	next := pastTenure{t, t.until, t.acquire.Position}
	if len(p) > 0 {
		last := p[len(p)-1]
		next.maxUntil = max(next.maxUntil, last.maxUntil)
		next.maxToken = max(next.maxToken, last.maxToken)
	}
	return append(p, next)
}

// rivals returns the tenures that may conflict with the next one. It leaves out the first ones, as long as they had ended
// before it and have lower tokens, so that the check of a correct lock takes linear time.
func (p pastTenures) rivals(next *tenure, fenced bool) (rivals []*tenure) {
	first := sort.Search(len(p), func(i int) bool {
		return p[i].maxUntil > next.acquire.Return || fenced && p[i].maxToken >= next.acquire.Position
	})
	for _, past := range p[first:] {
		rivals = append(rivals, past.tenure)
	}
	return rivals
}

// reportOverlap reports two tenures that overlap, of which a was acknowledged first. It blames the operation that
// should have been refused.
func (l *locks) reportOverlap(a, b *tenure) {
	ofA := a.claimBeyond(b.acquire.Return)
	ofB := b.claimBeyond(a.acquire.Return)
	switch {
	case ofA.Kind == Renew && ofA.Call > b.acquire.Return: // a's lease had run out when b took over
		l.reportRenewal(ofA, a, b)
	case ofB.Kind == Renew: // a took over from b, whose acquisition was acknowledged late
		l.reportRenewal(ofB, b, a)
	default:
		ops := []*Op{b.acquire, a.acquire, ofA}
		text := fmt.Sprintf("%v succeeded at %.3f s, but %v had given that client the lock until %.3f s",
			b.acquire, b.acquire.Return.Seconds(), ofA, a.reach(ofA).Seconds())
		if renewal := a.lastClaim(); renewal.Call > b.acquire.Return {
			ops = append(ops, renewal)
			text += fmt.Sprintf(", and %v still succeeded", renewal)
		}
		l.findings.add(TwoHolders, b.acquire.Key, ops, "%s%s", text, l.describePause(a, b.acquire.Return))
	}
}

// reportRenewal reports a renewal of the tenure t that succeeded after another client had acquired the lock.
func (l *locks) reportRenewal(renewal *Op, t, other *tenure) {
	l.findings.add(TwoHolders, renewal.Key, []*Op{renewal, other.acquire, t.acquire},
		"%v confirmed the grant of its acquire at %.3f s, but %v had taken the lock by %.3f s%s",
		renewal, t.acquire.Call.Seconds(), other.acquire, other.acquire.Return.Seconds(), l.describePause(t, renewal.Call))
}

// describePause returns a clause about the longest pause of a holder that began before a time, or "" if there is none.
func (l *locks) describePause(t *tenure, before time.Duration) string {
	var longest Pause
	for _, p := range l.Pauses {
		during := p.Client == t.acquire.Client && p.overlaps(t.acquire.Call, before)
		if during && p.Until-p.From > longest.Until-longest.From {
			longest = p
		}
	}
	if longest == (Pause{}) {
		return ""
	}
	return fmt.Sprintf("; client %d was paused from %.3f s to %.3f s", longest.Client, longest.From.Seconds(), longest.Until.Seconds())
}

// checkTokens compares the tokens of two tenures, of which a was acknowledged first.
func (l *locks) checkTokens(a, b *tenure) {
	older, newer := a.acquire, b.acquire
	switch {
	case newer.Position > older.Position:
	case newer.Position == older.Position && newer.Client == older.Client: // a re-entrant lock returns the same grant
	case newer.Position == older.Position:
		l.findings.add(linearizability.TwoHolders, newer.Key, []*Op{newer, older},
			"%v got token %d, and so did %v", newer, newer.Position, older)
	case older.Return < newer.Call:
		l.findings.add(linearizability.TokenWentBack, newer.Key, []*Op{newer, older},
			"%v got token %d, after %v had got token %d", newer, newer.Position, older, older.Position)
	case older.Return < b.lastClaim().Call: // without this renewal, b may have come first
		l.findings.add(linearizability.TokenWentBack, newer.Key, []*Op{newer, older, b.lastClaim()},
			"%v got token %d, which %v confirmed after %v had got token %d%s",
			newer, newer.Position, b.lastClaim(), older, older.Position, l.describePause(b, b.lastClaim().Call))
	}
}

// checkRefusal reports a renewal that found the lock lost, although nothing can have ended the lease.
func (l *locks) checkRefusal(t *tenure) {
	if t.refusal == nil {
		return
	}
	claim := t.lastClaim()
	expiry := claim.Call + t.Lease
	// A system may end a lease early after a fault, if it grants no other one until the first would have expired.
	if t.refusal.Return >= expiry || l.disturbed(t.acquire.Call, t.refusal.Return) {
		return
	}
	l.findings.add(UnfoundedRefusal, claim.Key, []*Op{t.refusal, claim},
		"%v found the lock lost, but %v had given that client the lock until %.3f s, and there was no fault",
		t.refusal, claim, expiry.Seconds())
}

// findTenures returns the tenures, in the order in which their acquisitions returned.
func findTenures(ops []*Op, rules LockRules) (all []*tenure) {
	type holder struct {
		client int
		lock   string
	}
	latest := map[holder]*tenure{}
	for _, o := range ops {
		h := holder{o.Client, o.Key}
		t := latest[h]
		switch {
		case o.Kind == Acquire && o.succeeded():
			next := &tenure{LockRules: rules, acquire: o, claims: []*Op{o}, until: o.Call}
			if t != nil && t.unreleased && t.acquire.Position == o.Position {
				// The client may have entered its old grant again, which the release in flight can end at any time.
				next.LockRules = LockRules{Fenced: true}
				next.unreleased = true
			}
			latest[h] = next
			all = append(all, next)
		case o.Kind != Acquire && t != nil:
			t.apply(o)
		}
	}
	return all
}

// apply updates the tenure with a renewal or a release.
func (t *tenure) apply(o *Op) {
	if o.Kind == Release && o.Outcome != linearizability.Failed {
		t.unreleased = !o.succeeded()
	}
	if t.ended {
		return
	}
	// The client has relied on the lock up to this call, as far as the rules allow.
	switch {
	case t.Lease > 0:
		t.until = min(o.Call, t.lastClaim().Call+t.Lease)
	case !t.Fenced:
		t.until = o.Call
	}
	switch {
	case o.Kind == Release:
		t.ended = true
	case !o.succeeded(): // a lease runs on
		t.ended = t.Lease == 0
	case o.Done:
		t.claims = append(t.claims, o)
		t.until = o.Call
	default:
		t.refusal = o
		t.ended = true
	}
}
