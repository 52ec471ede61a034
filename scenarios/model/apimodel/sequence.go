package apimodel

import (
	"maps"
	"math"
	"net/http"
	"slices"
	"strings"
	"time"

	"tribune/scenarios/model/mismatch"
)

// A Sequence is the model of a settled cluster that gets one request at a time. Each response must be that of the
// latest state, whatever its consistency mode. Only the leader's own writes, such as the expiry of a session, can
// overlap with a request.
type Sequence struct {
	c       *checker
	fixed   map[string]request        // the stateless and the protected requests, by message.key
	writes  map[string][]*observation // the requests that the next entries may come from
	renewed map[string]Span           // by session: bounds on the last start of its timer
	term    uint64
	listed  map[string]response // by the line of a list: its result when Lists last returned it
}

// commitError bounds how much later than the commit of an entry Entry.Committed is.
const commitError = 100 * time.Millisecond

// NewSequence returns the model of an empty cluster, whose clocks show epoch at time 0.
func NewSequence(epoch time.Time, f Features, acl ACLSettings) *Sequence {
	h := History{End: math.MaxInt64, Clocks: Clocks{Epoch: epoch, Slowest: 1, Fastest: 1}, ACL: acl, EmptyForms: f.EmptyForms}
	q := &Sequence{
		c:     newChecker(h),
		fixed: map[string]request{}, writes: map[string][]*observation{}, renewed: map[string]Span{},
		listed: map[string]response{},
	}
	q.c.versions, q.c.lookBack = []version{{state: state{}.clone()}}, 3
	for _, r := range statelessRequests(f.ACLs) {
		q.fixed[r.encode().key()] = r
	}
	for _, r := range protectedRequests(f.ACLs) {
		q.fixed[r.encode().key()] = r
	}
	return q
}

func (q *Sequence) latest() *version { return &q.c.versions[len(q.c.versions)-1] }

// Index returns the index of the last entry that changed the state.
func (q *Sequence) Index() uint64 { return q.latest().index }

// Jump records that the clocks of all servers were set forward or back.
func (q *Sequence) Jump(by time.Duration) { q.c.Clocks.Epoch = q.c.Clocks.Epoch.Add(by) }

// Expired returns the number of stored tokens that have expired at a time. They change responses, but not Index.
func (q *Sequence) Expired(now time.Duration) int {
	return len(rows(q.latest().tokens, func(t token) bool { return t.expired(q.c.earliestClock(now)) }))
}

// Advance applies the next entries of the log. Like the other methods, it returns the first violation so far, or nil.
func (q *Sequence) Advance(log []Entry) *Violation {
	c := q.c
	for _, e := range log {
		before, at := len(c.versions)-1, Span{e.Committed - commitError, e.Committed}
		if err := c.applyEntry(e, q.writes); err != nil {
			c.report(Responses, err)
		}
		if len(c.versions)-1 > before {
			q.latest().notBefore = max(q.latest().notBefore, at.From)
			c.checkLockDelays(before)
			q.followSessions(&c.versions[before], at)
		}
		if e.Term != q.term || e.Restored != nil {
			q.restartTimers(e, at)
		}
	}
	return q.violation()
}

func (q *Sequence) violation() *Violation {
	if len(q.c.violations) == 0 {
		return nil
	}
	return &q.c.violations[0]
}

// followSessions starts the timers of the latest version's new sessions, and checks that none has expired early.
func (q *Sequence) followSessions(before *version, at Span) {
	v := q.latest()
	if n, found := before.sessions[v.expiredSession]; found {
		if age := at.To - q.renewed[n.ID].From; n.ttl() == 0 || age < 2*n.ttl() {
			q.c.report(Expiry, mismatch.Got("the session %s with the TTL %q expired %v after its timer started", n.Name, n.TTL, age.Round(time.Millisecond)).
				Want("two TTLs"))
		}
	}
	for id := range v.sessions {
		if _, existed := before.sessions[id]; !existed {
			q.renewed[id] = at
		}
	}
}

// restartTimers records a new leader, which restarts the timers of sessions, or a restore, which may do so. Both may
// restart lock-delays.
func (q *Sequence) restartTimers(e Entry, at Span) {
	q.c.Disturbed = append(q.c.Disturbed, at)
	for id := range q.latest().sessions {
		timer := at
		if e.Term == q.term {
			timer.From = 0
		}
		q.renewed[id] = timer
	}
	q.term = e.Term
}

// Check checks the response to a request. log has the entries that were committed since the last call of Advance or
// Check. If op.Disturbed is set, the request may have failed, with or without its effect.
func (q *Sequence) Check(op Op, log []Entry) *Violation {
	c := q.c
	o, first := c.observe(op, !op.Disturbed), len(c.versions)-1
	c.versions[first].noOps = nil
	if o.signature != "" {
		q.writes[o.signature] = append(q.writes[o.signature], o)
	}
	if _, isDelayed := o.request.(coordinate); !isDelayed {
		defer delete(q.writes, o.signature)
	}
	if q.Advance(log) != nil {
		return q.violation()
	}
	if r, renews := o.request.(sessionRenew); renews && o.Status == http.StatusOK {
		q.renewed[fold(r.id)] = Span{o.Call, o.Return}
	} else if renews && !o.definite {
		q.renewed[fold(r.id)] = Span{q.renewed[fold(r.id)].From, o.Return}
	}
	if problem := q.problem(o, first); problem != nil {
		c.report(Responses, problem)
	}
	return q.violation()
}

// problem returns what is wrong with an operation that began at a version, or nil.
func (q *Sequence) problem(o *observation, first int) error {
	c := q.c
	var effects []response
	for _, v := range c.versions[first+1:] {
		if o.signature != "" && v.signature == o.signature {
			effects = append(effects, v.response)
		}
	}
	_, isRepeatable := o.request.(register) // it changes an index each time if it names a check twice
	switch {
	case len(effects) > 1 && !(isRepeatable && o.Disturbed):
		return mismatch.Got("the write took effect %d times", len(effects)).Want("once")
	case !o.definite, len(effects) > 0 && o.matches(effects[0]):
		return nil
	case len(effects) > 0:
		return o.diff(effects[0])
	}
	var m *deviation
	for ver := first; ver < len(c.versions); ver++ {
		if m = c.mismatch(o, ver); m == nil {
			return nil
		}
	}
	return m.explain(o)
}

// Overdue checks that no session has outlived its TTL.
func (q *Sequence) Overdue(now time.Duration) *Violation {
	const noticeTime = 2*time.Second + commitError // docs/agent/guarantees.md
	for _, n := range rows(q.latest().sessions, keepAll) {
		if age := now - q.renewed[n.ID].To; n.ttl() > 0 && age > 2*n.ttl()+noticeTime {
			q.c.report(Expiry, mismatch.Got("the session %s with the TTL %s exists %v after its timer started", n.Name, n.TTL, age.Round(time.Millisecond)).
				Want("it to end after two TTLs"))
		}
	}
	return q.violation()
}

// Deadlines returns the times, in any order, at which sessions, lock-delays and tokens end.
func (q *Sequence) Deadlines() (all []time.Duration) {
	v := q.latest()
	for id, n := range v.sessions {
		all = append(all, q.renewed[id].To+2*n.ttl())
	}
	for _, l := range v.lockDelays {
		all = append(all, q.c.versions[q.c.versionAt(l.index)].committed+l.delay)
	}
	for _, t := range v.tokens {
		if !t.ExpirationTime.IsZero() {
			all = append(all, t.ExpirationTime.Sub(q.c.Clocks.Epoch))
		}
	}
	return all
}

// Lists returns reads that together show the whole state, except those whose result is as at the last call and whose
// path does not begin with prefix.
func (q *Sequence) Lists(prefix string, f Features, now time.Duration) (all []Request) {
	v := q.latest()
	for _, r := range listsOf(slices.Sorted(maps.Keys(v.nodes)), f) {
		path, want := r.encode().path, r.apply(&step{state: v.state, inputs: inputs{now: q.c.earliestClock(now)}})
		if strings.HasPrefix(path, prefix) || !slices.EqualFunc(want.bodies, q.listed[path].bodies, slices.Equal) {
			all, q.listed[path] = append(all, Request{request: r}), want
		}
	}
	return all
}

// Follow is like Learn, but takes the IDs and indexes from the state of a sequence. If objects have piled up, so that
// requests would rarely meet, it returns a request that removes one.
func (g *Generator) Follow(q *Sequence) (removal Request, needed bool) {
	s := q.latest().state
	g.ids = map[string][]string{
		"session": slices.Sorted(maps.Keys(s.sessions)), "query": slices.Sorted(maps.Keys(s.queries)),
		"policy": slices.Sorted(maps.Keys(s.policies)), "role": slices.Sorted(maps.Keys(s.roles)),
	}
	clear(g.issued)
	for _, t := range rows(s.tokens, keepAll) {
		g.ids["token"], g.ids["secret"] = append(g.ids["token"], t.AccessorID), append(g.ids["secret"], t.SecretID)
		g.indexes[t.AccessorID], g.issued[callerWith(t.AccessorID)] = t.ModifyIndex, true
	}
	for _, e := range rows(s.keys, keepAll) {
		g.indexes[fold(e.Key)], g.holders[e.Key] = e.ModifyIndex, e.Session
	}
	learnIndexes(g, s.nodes)
	learnIndexes(g, s.policies)
	learnIndexes(g, s.roles)
	for _, key := range sortedKeys(s.services) {
		g.indexes[key.id] = s.services[key].ModifyIndex
	}
	for _, key := range sortedKeys(s.checks) {
		g.indexes[key.id] = s.checks[key].ModifyIndex
	}
	g.indexes["autopilot"] = s.autopilot.ModifyIndex
	switch {
	case len(s.sessions) > 4:
		removal.request = g.destroySession()
	case len(s.tokens) > 6:
		removal.request = aclDelete{"token", g.id("token")}
	case len(s.checks)+len(s.services) > 14:
		removal.request = deregister{Node: g.nodeName()}
	}
	return removal, removal.request != nil
}

func learnIndexes[Object interface{ modified() uint64 }](g *Generator, table map[string]Object) {
	for name, o := range table {
		g.indexes[name] = o.modified()
	}
}

func (i indexes) modified() uint64 { return i.ModifyIndex }
