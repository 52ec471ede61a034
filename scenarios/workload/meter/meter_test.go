package meter_test

import (
	"math"
	"slices"
	"testing"
	"time"

	"tribune/scenarios/spec/measure"
	"tribune/scenarios/workload/meter"
)

const (
	sec = time.Second
	ms  = time.Millisecond
)

// The members of a site. s1 and a1 are in the zone east, the others in west.
const (
	s1 = iota
	s2
	s3
	a1
	a2
	size
)

// site scripts the observations of a run.
type site struct {
	*meter.Meter
	now time.Duration
	ttl time.Duration // of DNS answers
}

// newSite returns a site at 10 s, whose members have known each other since 1 s.
func newSite() *site {
	s := &site{Meter: meter.New([]meter.Member{
		{Name: "s1", Zone: "east", Server: true},
		{Name: "s2", Zone: "west", Server: true},
		{Name: "s3", Zone: "west", Server: true},
		{Name: "a1", Zone: "east"},
		{Name: "a2", Zone: "west"},
	}, []string{"east", "west"})}
	for i := range size {
		s.Start(0, i)
	}
	s.until(1 * sec)
	for i := range size {
		s.allSee(i, true)
		s.SetListing(s.now, i, meter.Alive)
	}
	s.until(10 * sec)
	return s
}

// until evaluates the observations of the current time, and moves on.
func (s *site) until(t time.Duration) {
	s.Advance(s.now)
	s.now = t
}

func (s *site) allSee(subject int, alive bool) {
	for observer := range size {
		s.See(observer, subject, alive)
	}
}

// isolate cuts members off from the others, and ends all other cuts.
func (s *site) isolate(members ...int) {
	s.SetCuts(s.now, func(a, b int) bool { return slices.Contains(members, a) != slices.Contains(members, b) })
}

// write adds a write for each second from from to before to, each of which takes 10 ms.
func (s *site) write(member int, from, to time.Duration, ok bool) {
	for at := from; at < to; at += sec {
		s.AddRequest(meter.Request{Member: member, Local: true, Write: true, OK: ok, Call: at, Return: at + 10*ms})
	}
}

// repeat passes a lookup on a2 to add, each second until the given time.
func (s *site) repeat(until time.Duration, add func(meter.Lookup), l meter.Lookup) {
	l.Member = a2
	for s.now < until {
		l.Sent = s.now
		l.Received = s.now
		l.Next = s.now + sec
		add(l)
		s.until(l.Next)
	}
}

// resolve repeats an answer for a service with one instance.
func (s *site) resolve(until time.Duration, instance meter.Instance) {
	s.repeat(until, s.AddLookup, meter.Lookup{TTL: s.ttl, Instances: []meter.Instance{instance}})
}

// failToResolve repeats a failed lookup of a service with one usable instance.
func (s *site) failToResolve(until time.Duration) {
	s.repeat(until, s.AddLookup, meter.Lookup{Failed: true, Instances: []meter.Instance{omitted}})
}

// query repeats an answer of a prepared query, for a service with a local and a remote instance.
func (s *site) query(until time.Duration, local, remote meter.Instance) {
	remote.Remote = true
	s.repeat(until, s.AddFailoverLookup, meter.Lookup{TTL: s.ttl, Instances: []meter.Instance{local, remote}})
}

// The states of an instance in an answer.
var (
	right   = meter.Instance{Usable: true, Named: true}
	omitted = meter.Instance{Usable: true}
	dead    = meter.Instance{Named: true}
	gone    = meter.Instance{}
)

// hold starts a holder that has its lock at once, with a session that the leader has.
func (s *site) hold(member int, session string) {
	s.StartHolder(s.now, member)
	s.OpenSession(s.now, member, session)
	s.AcquireLock(s.now, member)
	s.leaderHas(session)
}

// leaderHas shows the meter the only sessions that exist.
func (s *site) leaderHas(sessions ...string) {
	if err := s.SetSessions(s.now, func(id string) (bool, error) { return slices.Contains(sessions, id), nil }); err != nil {
		panic(err)
	}
}

// finish ends the fault phase at 90 s, and the run at 100 s.
func (s *site) finish() measure.Results {
	s.until(90 * sec)
	s.Heal(s.now)
	return s.Finish(100 * sec)
}

func TestFailureAtAFormerAddressIsNotFalse(t *testing.T) {
	for listing, want := range map[meter.Listing]int{meter.Failed: 1, meter.FailedElsewhere: 0} {
		m := meter.New([]meter.Member{{Name: "s1", Server: true}, {Name: "a1"}}, nil)
		m.Start(0, 0)
		m.Start(0, 1)
		m.Advance(0)
		m.SetListing(time.Minute, 1, listing)
		if got := m.FalseFailures(); len(got) != want {
			t.Errorf("FalseFailures() after SetListing(%d) = %v, want %d", listing, got, want)
		}
	}
}

func TestKnownValues(t *testing.T) {
	tests := []struct {
		name   string
		script func(*site)
		want   []measure.Value
		absent []measure.Name
	}{
		{
			name:   "nothing happens",
			script: func(*site) {},
			want: []measure.Value{
				{Name: measure.GossipConvergence, Amount: 1, Node: "a2"}, {Name: measure.FalseFailures}, {Name: measure.Readmission},
			},
			absent: []measure.Name{
				measure.WriteOutage, measure.WriteLatency, measure.ReadLatency, measure.CoordinateError, measure.Detection,
				measure.RequestsFailed, measure.RemoteOutage, measure.SessionsEnded, measure.LockOutage, measure.DNSFailed,
				measure.Failover, measure.SessionsLost, measure.DNSDead, measure.DNSMissing, measure.EventSpread, measure.EventsMissed,
			},
		},
		{
			name: "a death",
			script: func(s *site) {
				s.SetRunning(s.now, a1, false)
				s.until(16 * sec)
				s.allSee(a1, false)
				s.See(s3, a1, true)
				s.SetListing(s.now, a1, meter.Failed)
				s.until(19 * sec)
				s.See(s3, a1, false)
			},
			want: []measure.Value{
				{Name: measure.GossipConvergence, Amount: 9, At: 10 * sec, Node: "s3"},
				{Name: measure.Detection, Amount: 6, At: 10 * sec, Node: "a1"},
				{Name: measure.FalseFailures},
			},
		},
		{
			name: "a live member is taken for dead",
			script: func(s *site) {
				s.See(s2, a1, false)
				s.until(43 * sec)
				s.See(s2, a1, true)
			},
			want: []measure.Value{{Name: measure.GossipConvergence, Amount: 33, At: 10 * sec, Node: "s2"}},
		},
		{
			name: "wrong views of two members overlap",
			script: func(s *site) {
				s.See(s2, a1, false)
				s.until(15 * sec)
				s.See(s3, a2, false)
				s.until(17 * sec)
				s.See(s2, a1, true)
				s.until(25 * sec)
				s.See(s3, a2, true)
			},
			want: []measure.Value{{Name: measure.GossipConvergence, Amount: 10, At: 15 * sec, Node: "s3"}},
		},
		{
			name:   "a wrong view that stays",
			script: func(s *site) { s.See(s2, a1, false) },
			want:   []measure.Value{{Name: measure.GossipConvergence, Amount: 90, AtLeast: true, At: 10 * sec, Node: "s2"}},
		},
		{
			name:   "a death that nobody notices",
			script: func(s *site) { s.SetRunning(s.now, a1, false) },
			want: []measure.Value{
				{Name: measure.GossipConvergence, Amount: 90, AtLeast: true, At: 10 * sec, Node: "a2"},
				{Name: measure.Detection, Amount: 90, AtLeast: true, At: 10 * sec, Node: "a1"},
			},
		},
		{
			name: "a cut that nobody notices",
			script: func(s *site) {
				s.isolate(a1)
				s.until(25 * sec)
				s.isolate()
			},
			want: []measure.Value{{Name: measure.GossipConvergence, Amount: 15, AtLeast: true, At: 10 * sec, Node: "a2"}},
		},
		{
			name: "a cut that the smaller side notices later",
			script: func(s *site) {
				s.isolate(a1)
				s.until(14 * sec)
				s.allSee(a1, false)
				s.until(17 * sec)
				for other := range size {
					s.See(a1, other, false)
				}
			},
			want: []measure.Value{{Name: measure.GossipConvergence, Amount: 4, At: 10 * sec, Node: "a2"}},
		},
		{
			name: "a cut that leaves most servers on the smaller side",
			script: func(s *site) {
				s.isolate(s1, s2)
				s.until(16 * sec)
				s.allSee(s1, false)
				s.allSee(s2, false)
			},
			want: []measure.Value{{Name: measure.GossipConvergence, Amount: 6, At: 10 * sec, Node: "a2"}},
		},
		{
			name: "a link that becomes fast when the faults end",
			script: func(s *site) {
				s.SetEstimates(86*sec, []meter.Estimate{{Predicted: 50 * ms, True: 100 * ms}})
				s.SetEstimates(88*sec, []meter.Estimate{{Predicted: 90 * ms, True: 100 * ms}})
				s.SetEstimates(90*sec, []meter.Estimate{{Predicted: 90 * ms, True: 20 * ms}})
			},
			want: []measure.Value{{Name: measure.CoordinateError, Amount: 0.1, Detail: 0.01, At: 88 * sec, Node: "s1"}},
		},
		{
			name:   "a graceful leave",
			script: func(s *site) { s.Leave(s.now, a1) },
			absent: []measure.Name{measure.Detection},
		},
		{
			name: "a cut link that others bridge",
			script: func(s *site) {
				s.SetCuts(s.now, func(a, b int) bool { return a >= a1 && b >= a1 })
				s.See(a1, a2, false)
			},
			want:   []measure.Value{{Name: measure.GossipConvergence, Amount: 1, Node: "a2"}},
			absent: []measure.Name{measure.Detection},
		},
		{
			name: "the verdicts of a minority spread after a partition",
			script: func(s *site) {
				s.SessionCreated(a1)
				s.SessionCreated(a2)
				s.isolate(s1, a1)
				s.until(15 * sec)
				s.SetListing(s.now, a1, meter.Failed)
				s.See(s1, a2, false)
				s.until(20 * sec)
				s.isolate()
				s.until(21 * sec)
				s.SetListing(s.now, s1, meter.Failed) // late, but not false
				s.SetListing(s.now, a2, meter.Failed)
				s.SetListing(s.now, a2, meter.Alive)
				s.SetListing(s.now, a2, meter.Failed)
				s.until(45 * sec)
				s.SessionEnded(s.now, a1, 9*sec)
				s.SessionEnded(s.now, a2, 19*sec)
				s.See(s1, a2, true)
			},
			want: []measure.Value{
				{Name: measure.GossipConvergence, Amount: 25, At: 20 * sec, Node: "s1"},
				{Name: measure.Detection, Amount: 10, AtLeast: true, At: 10 * sec, Node: "s1"},
				{Name: measure.FalseFailures, Amount: 2, At: 21 * sec, Node: "a2"},
				{Name: measure.SessionsLost, Amount: 1, At: 45 * sec, Node: "a2"},
				{Name: measure.SessionsLost, Zone: "east"},
				{Name: measure.SessionsEnded, Amount: 2, At: 45 * sec, Node: "a1"},
				{Name: measure.SessionsLost, Zone: "west", Amount: 1, At: 45 * sec, Node: "a2"},
			},
		},
		{
			name: "outages by zone, after a slow first election",
			script: func(s *site) {
				s.FirstFault(40 * sec)
				s.write(a1, 0, 30*sec, false)
				s.write(a1, 30*sec, 40*sec, true)
				s.write(a1, 40*sec, 95*sec, false)
				s.write(a2, 30*sec, 40*sec, true)
				s.write(a2, 40*sec, 44*sec, false)
				s.write(a2, 44*sec, 95*sec, true)
			},
			want: []measure.Value{
				{Name: measure.WriteOutage, Amount: 54.01, AtLeast: true, At: 40 * sec, Node: "a1"},
				{Name: measure.WriteOutage, Zone: "east", Amount: 54.01, AtLeast: true, At: 40 * sec, Node: "a1"},
				{Name: measure.WriteOutage, Zone: "west", Amount: 4.01, At: 40 * sec, Node: "a2"},
				{Name: measure.WriteLatency, Zone: "east", Amount: 0.01, Detail: 0.01, AtLeast: true, At: 31 * sec, Node: "a1"},
			},
		},
		{
			name: "an outage from before the first write until after the fault phase",
			script: func(s *site) {
				s.FirstFault(5 * sec)
				s.write(a1, 0, 93*sec, false)
				s.write(a1, 93*sec, 95*sec, true)
			},
			want: []measure.Value{{Name: measure.WriteOutage, Amount: 88.01, At: 5 * sec, Node: "a1"}},
		},
		{
			name: "reads of 1 to 100 ms",
			script: func(s *site) {
				s.AddRequest(meter.Request{Member: s2, OK: true, Return: 9 * sec})
				for took := ms; took <= 100*ms; took += ms {
					s.AddRequest(meter.Request{Member: s2, OK: true, Call: s.now, Return: s.now + took})
				}
			},
			want:   []measure.Value{{Name: measure.ReadLatency, Amount: 0.099, Detail: 0.0505, At: 10 * sec, Node: "s2"}},
			absent: []measure.Name{measure.WriteOutage, measure.WriteLatency},
		},
		{
			name: "a request fails after the end of the fault phase",
			script: func(s *site) {
				s.AddRequest(meter.Request{Member: s2, OK: true, Return: 9 * sec})
				s.AddRequest(meter.Request{Member: s2, OK: true, Call: 10 * sec, Return: 11 * sec})
				s.AddRequest(meter.Request{Member: s2, Call: 89 * sec, Return: 90 * sec})
			},
			want: []measure.Value{{Name: measure.RequestsFailed, Amount: 0.5, At: 89 * sec, Node: "s2"}},
		},
		{
			name: "an overloaded agent gets a quarter of the requests",
			script: func(s *site) {
				s.AddRequest(meter.Request{Member: s2, OK: true, Return: 9 * sec})
				s.AddRequest(meter.Request{Member: s2, OK: true, Skipped: 3, Shed: 3, Call: 10 * sec, Return: 11 * sec})
			},
			want: []measure.Value{
				{Name: measure.RequestsFailed, AtLeast: true, Detail: 0.75},
				{Name: measure.ReadLatency, Amount: 1, Detail: 1, AtLeast: true, At: 10 * sec, Node: "s2"},
			},
		},
		{
			name: "requests are skipped during a hang, and a few are shed",
			script: func(s *site) {
				s.AddRequest(meter.Request{Member: s2, OK: true, Return: 9 * sec})
				s.AddRequest(meter.Request{Member: s2, OK: true, Skipped: 19, Shed: 2, Call: 10 * sec, Return: 11 * sec})
			},
			want: []measure.Value{
				{Name: measure.RequestsFailed},
				{Name: measure.ReadLatency, Amount: 1, Detail: 1, At: 10 * sec, Node: "s2"},
			},
		},
		{
			name: "a write hangs while later ones succeed",
			script: func(s *site) {
				s.write(a1, 10*sec, 20*sec, true)
				s.AddRequest(meter.Request{Member: a1, Local: true, Write: true, Call: 20 * sec, Return: 25 * sec})
				s.write(a1, 22*sec, 90*sec, true)
			},
			want: []measure.Value{{Name: measure.WriteOutage, Amount: 2.01, At: 20 * sec, Node: "a1"}},
		},
		{
			name: "one application of a zone waits, and the other does not",
			script: func(s *site) {
				s.write(s1, 0, 90*sec, true)
				s.write(a1, 9*sec, 40*sec, true)
				s.write(a1, 40*sec, 60*sec, false)
				s.AddRequest(meter.Request{Member: a1, Local: true, Write: true, Retry: true, OK: true, Call: 59100 * ms, Return: 59200 * ms})
				s.write(a1, 60*sec, 81*sec, true)
				s.write(a2, 0, 90*sec, true)
			},
			want: []measure.Value{
				{Name: measure.WriteOutage, Amount: 19.2, At: 40 * sec, Node: "a1"},
				{Name: measure.WriteOutage, Zone: "east", Amount: 19.2, At: 40 * sec, Node: "a1"},
				{Name: measure.WriteOutage, Zone: "west", Amount: 0.01, At: sec, Node: "a2"},
				{Name: measure.RequestsFailed, Amount: 0.125, At: 40 * sec, Node: "a1"}, // 20 of 89 + 71
				{Name: measure.RequestsFailed, Zone: "west"},
			},
		},
		{
			name: "an outage ends with the application's machine",
			script: func(s *site) {
				s.FirstFault(20 * sec)
				s.write(a1, 10*sec, 20*sec, true)
				s.write(a1, 20*sec, 23*sec, false)
				s.AddRequest(meter.Request{Member: a1, Local: true, Crashes: 1, Write: true, OK: true, Call: 60 * sec, Return: 61 * sec})
			},
			want: []measure.Value{{Name: measure.WriteOutage, Amount: 2.01, AtLeast: true, At: 20 * sec, Node: "a1"}},
		},
		{
			name: "KV clients have an outage only if none succeeds",
			script: func(s *site) {
				for at := 10 * sec; at < 95*sec; at += sec {
					s.AddRequest(meter.Request{Member: s1, Write: true, OK: at < 20*sec || at >= 50*sec, Call: at, Return: at + ms})
					s.AddRequest(meter.Request{Member: s2, Write: true, OK: at < 20*sec || at >= 25*sec, Call: at, Return: at + ms})
				}
			},
			want: []measure.Value{{Name: measure.WriteOutage, Amount: 5.001, At: 20 * sec, Node: "s1"}},
		},
		{
			name: "one of two other datacenters is down",
			script: func(s *site) {
				for at := 10 * sec; at < 95*sec; at += sec {
					s.AddRemoteRequest(1, meter.Request{Member: s1, OK: true, Call: at, Return: at + 80*ms})
					s.AddRemoteRequest(2, meter.Request{Member: s2, OK: at < 20*sec || at >= 40*sec, Call: at, Return: at + 80*ms})
				}
			},
			want: []measure.Value{{Name: measure.RemoteOutage, Amount: 20.08, At: 20 * sec, Node: "s2"}},
		},
		{
			name: "a holder learns late that its session has ended",
			script: func(s *site) {
				s.hold(a1, "first")
				s.isolate(a1)
				s.until(17 * sec)
				s.leaderHas()
				s.until(30 * sec)
				s.LoseSession(s.now, a1)
				s.OpenSession(s.now, a1, "second")
				s.leaderHas() // a new leader, which is behind
				s.until(32 * sec)
				s.AcquireLock(s.now, a1)
			},
			want: []measure.Value{
				{Name: measure.SessionsEnded, Zone: "east", Amount: 1, At: 17 * sec, Node: "a1"},
				{Name: measure.SessionsLost},
				{Name: measure.LockOutage, Amount: 15, At: 17 * sec, Node: "a1"},
			},
		},
		{
			name: "a holder dies with its machine, and its successor waits for the lock",
			script: func(s *site) {
				s.hold(a1, "first")
				s.StopHolder(s.now, a1)
				s.until(17 * sec)
				s.leaderHas()
				s.until(30 * sec)
				s.StartHolder(s.now, a1)
				s.OpenSession(s.now, a1, "second")
				s.AcquireLock(32*sec, a1)
			},
			want: []measure.Value{{Name: measure.SessionsEnded}, {Name: measure.LockOutage, Amount: 2, At: 30 * sec, Node: "a1"}},
		},
		{
			name: "DNS names an unreachable instance, then fails and omits it",
			script: func(s *site) {
				s.failToResolve(30 * sec) // the cluster starts
				s.resolve(40*sec, right)
				s.resolve(47*sec, dead)
				s.resolve(60*sec, gone)
				s.failToResolve(62 * sec)
				s.resolve(65*sec, omitted)
				s.resolve(70*sec, right)
			},
			want: []measure.Value{
				{Name: measure.DNSDead, Amount: 7, At: 40 * sec, Node: "a2"},
				{Name: measure.DNSMissing, Zone: "west", Amount: 5, At: 60 * sec, Node: "a2"},
				{Name: measure.DNSFailed, Zone: "west", Amount: 0.05, At: 60 * sec, Node: "a2"},
			},
		},
		{
			name: "DNS names a dead service to the end",
			script: func(s *site) {
				s.resolve(80*sec, right)
				s.resolve(85*sec, dead)
			},
			want: []measure.Value{
				{Name: measure.DNSDead, Amount: 20, AtLeast: true, At: 80 * sec, Node: "a2"},
				{Name: measure.DNSMissing},
			},
		},
		{
			name: "caches prolong wrong answers, and hide failures",
			script: func(s *site) {
				s.ttl = 10 * sec
				s.resolve(15*sec, omitted) // the cluster starts
				s.resolve(20*sec, right)
				s.resolve(23*sec, dead)
				s.resolve(40*sec, gone)
				s.resolve(42*sec, omitted)
				s.resolve(60*sec, right)
				s.failToResolve(62 * sec)
				s.resolve(75*sec, right)
			},
			want: []measure.Value{
				{Name: measure.DNSDead, Amount: 12, At: 20 * sec, Node: "a2"},
				{Name: measure.DNSMissing, Amount: 11, At: 40 * sec, Node: "a2"},
				{Name: measure.DNSFailed, Amount: 0.005, At: 60 * sec, Node: "a2"}, // 0.1 + 0.2 of 60
			},
		},
		{
			name: "a query fails over",
			script: func(s *site) {
				s.query(20*sec, right, omitted)
				s.query(24*sec, dead, omitted)
				s.query(26*sec, gone, omitted)
				s.query(30*sec, gone, right)
			},
			want: []measure.Value{{Name: measure.Failover, Zone: "west", Amount: 6, At: 20 * sec, Node: "a2"}},
		},
		{
			name: "a local instance returns before the query fails over",
			script: func(s *site) {
				s.query(13*sec, dead, omitted)
				s.query(20*sec, right, omitted)
			},
			want: []measure.Value{{Name: measure.Failover, Amount: 3, AtLeast: true, At: 10 * sec, Node: "a2"}},
		},
		{
			name:   "a query has no need to fail over",
			script: func(s *site) { s.query(20*sec, omitted, omitted) },
			absent: []measure.Name{measure.Failover},
		},
		{
			name: "an event reaches all that live",
			script: func(s *site) {
				for member := range a2 {
					s.HasEvent(s.now, member, "e")
					s.until(s.now + sec)
				}
				s.SetRunning(s.now, a2, false)
			},
			want: []measure.Value{{Name: measure.EventSpread, Amount: 3, At: 10 * sec, Node: "a1"}, {Name: measure.EventsMissed}},
		},
		{
			name: "an event misses one of five",
			script: func(s *site) {
				for member := range a2 {
					s.HasEvent(s.now, member, "e")
				}
			},
			want: []measure.Value{
				{Name: measure.EventSpread, Amount: 90, AtLeast: true, At: 10 * sec, Node: "a2"},
				{Name: measure.EventsMissed, Amount: 0.2, At: 10 * sec, Node: "a2"},
			},
		},
		{
			name: "coordinates",
			script: func(s *site) {
				s.SetEstimates(8*sec, []meter.Estimate{{Member: s1, True: ms}})
				s.SetEstimates(s.now, []meter.Estimate{
					{Member: s1, Predicted: 101 * ms, True: 100 * ms},
					{Member: s2, Predicted: 20 * ms, True: 10 * ms},
					{Member: s3, Predicted: 36 * ms, True: 40 * ms},
				})
			},
			want: []measure.Value{{Name: measure.CoordinateError, Amount: 0.1, Detail: 0.004, At: 10 * sec, Node: "s2"}},
		},
		{
			name: "traffic",
			script: func(s *site) {
				sent := map[[2]int]uint64{{s2, s3}: 4000, {s2, s1}: 1000}
				s.SetTraffic(s.now, func(from, to int) uint64 { return sent[[2]int{from, to}] })
			},
			want: []measure.Value{{Name: measure.Traffic, Amount: 100, Detail: 20, At: 10 * sec, Node: "s2"}},
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			s := newSite()
			test.script(s)
			results := s.finish()
			for _, want := range test.want {
				got, _ := results.Get(want.Name, want.Zone)
				got.Amount = math.Round(got.Amount*1e6) / 1e6
				if got != want {
					t.Errorf("Get(%s, %q) =\n%#v, want\n%#v", want.Name, want.Zone, got, want)
				}
			}
			for _, name := range test.absent {
				if got, ok := results.Get(name, ""); ok {
					t.Errorf("Get(%s) = %v, want no value", name, got)
				}
			}
		})
	}
}

func TestPlotsOfDNSAndSessions(t *testing.T) {
	s := newSite()
	s.hold(a2, "first")
	s.resolve(11*sec, right)
	s.leaderHas()
	s.resolve(12*sec, dead)
	s.StopHolder(s.now, a2)
	points := []measure.Point{{At: 11 * sec, Amount: 1}, {At: 12 * sec, Amount: 0}}
	all := s.finish().Series
	for _, plot := range []measure.PlotName{measure.DNSPlot, measure.SessionPlot} {
		got := slices.DeleteFunc(slices.Clone(all), func(s measure.Series) bool { return s.Plot != plot })
		if len(got) != 1 || got[0].Label != "west" || !slices.Equal(got[0].Points, points) {
			t.Errorf("the series of %s = %v, want %v for west", plot, got, points)
		}
	}
}
