package meter_test

import (
	"math"
	"testing"
	"time"

	"tribune/scenarios/spec/measure"
	"tribune/scenarios/workload/meter"
)

// A fault begins at 10 s, when the scripts do, and the first election comes at 16 s. So the grace periods end at 18 s and 26 s.
func TestStartUnderAFault(t *testing.T) {
	const fault, elected = 10 * sec, 16 * sec
	timely := func(s *site) { s.TimelyElection(0, elected) }
	impaired := func(s *site) {
		timely(s)
		s.Impair(a2)
	}
	cutOffAt := func(at time.Duration) func(*site) {
		return func(s *site) {
			timely(s)
			s.CutOff(at, a2)
		}
	}
	for name, c := range map[string]struct {
		script          func(*site)
		ready           time.Duration // when a2's writes and lookups begin to succeed
		outage, missing float64
	}{
		"the election was delayed":           {func(*site) {}, 17 * sec, 7.01, 7},
		"the election was timely":            {timely, 17 * sec, 0.01, 0},
		"the election came before the fault": {func(s *site) { s.TimelyElection(0, 9*sec) }, 17 * sec, 7.01, 7},
		"an agent is late by itself":         {timely, 35 * sec, 17.01, 9},
		"an impaired agent is in time":       {impaired, 17 * sec, 0.01, 0},
		"an impaired agent is late":          {impaired, 35 * sec, 25.01, 25},
		"an agent is cut off briefly":        {cutOffAt(elected), 17 * sec, 7.01, 7},
		"an agent is cut off for long":       {cutOffAt(elected), 35 * sec, 25.01, 25},
		"an agent is cut off once it runs":   {cutOffAt(20 * sec), 17 * sec, 0.01, 0},
	} {
		s := newSite()
		s.FirstFault(fault)
		c.script(s)
		s.write(a2, fault, c.ready, false)
		s.write(a2, c.ready, 60*sec, true)
		s.failToResolve(c.ready)
		s.resolve(60*sec, right)
		results := s.finish()
		for measured, want := range map[measure.Name]float64{measure.WriteOutage: c.outage, measure.DNSMissing: c.missing} {
			if got, ok := results.Get(measured, ""); !ok || math.Abs(got.Amount-want) > 1e-6 {
				t.Errorf("%s: Get(%s) = %v, %t; want %v s", name, measured, got, ok, want)
			}
		}
	}
}

func TestKVClientsStartThroughAnyAgent(t *testing.T) {
	s := newSite()
	s.FirstFault(0)
	s.TimelyElection(0, 6*sec)
	s.CutOff(6*sec, a1)
	for at := time.Duration(0); at < 30*sec; at += sec {
		s.AddRequest(meter.Request{Member: a1, Write: true, Call: at, Return: at + ms})
		s.AddRequest(meter.Request{Member: a2, Write: true, OK: at >= 7*sec, Call: at + 2*ms, Return: at + 3*ms})
	}
	if got, _ := s.finish().Get(measure.WriteOutage, ""); got.Amount > 0.01 {
		t.Errorf("Get(write_outage) = %v, want no wait for the election", got)
	}
}

func TestRemoteRequestsWaitForBothElections(t *testing.T) {
	for isTimely, want := range map[bool]float64{true: 0.001, false: 9.001} {
		s := newSite()
		s.FirstFault(0)
		s.TimelyElection(0, 5*sec)
		if isTimely {
			s.TimelyElection(1, 8*sec)
		}
		for at := time.Duration(0); at < 30*sec; at += sec {
			s.AddRemoteRequest(1, meter.Request{Member: s1, OK: at >= 9*sec, Call: at, Return: at + ms})
		}
		if got, _ := s.finish().Get(measure.RemoteOutage, ""); math.Abs(got.Amount-want) > 1e-6 {
			t.Errorf("with a timely election there (%t), Get(remote_outage) = %v, want %v s", isTimely, got, want)
		}
	}
}

func TestLookupsThatNeverSucceed(t *testing.T) {
	s := newSite()
	s.FirstFault(s.now)
	s.failToResolve(90 * sec)
	s.Heal(s.now)
	if s.Settled() {
		t.Error("Settled() = true while the lookups fail, want false")
	}
	if got, _ := s.Finish(100*sec).Get(measure.DNSMissing, ""); got.Amount != 90 || !got.AtLeast {
		t.Errorf("Get(dns_missing) = %v, want at least 90 s", got)
	}
}

// Two servers know each other at once. A third starts at 2 s, and has joined them at 5 s.
func TestFirstJoins(t *testing.T) {
	for name, c := range map[string]struct {
		fault time.Duration // 0: none
		want  float64
	}{
		"without a fault": {0, 3},
		"before a fault":  {10 * sec, 0},
		"during a fault":  {3 * sec, 0},
		"after a fault":   {1 * sec, 0},
	} {
		m := meter.New([]meter.Member{{Name: "s1"}, {Name: "s2"}, {Name: "s3"}}, nil)
		meet := func(a, b int) {
			m.See(a, b, true)
			m.See(b, a, true)
		}
		for now := time.Duration(0); now < 20*sec; now += sec {
			switch now {
			case 0:
				m.Start(now, s1)
				m.Start(now, s2)
				meet(s1, s2)
			case 2 * sec:
				m.Start(now, s3)
			case 5 * sec:
				meet(s1, s3)
				meet(s2, s3)
			}
			if c.fault > 0 && now == c.fault {
				m.FirstFault(now)
			}
			m.Advance(now)
		}
		m.Heal(20 * sec)
		if got, ok := m.Finish(20*sec).Get(measure.GossipConvergence, ""); !ok || got.Amount != c.want {
			t.Errorf("%s: Get(gossip_convergence) = %v, %t; want %v s", name, got, ok, c.want)
		}
	}
}

// s3 has not heard of s2 until 18 s. A fault at 5 s ends at 8 s, and all else is known at 10 s.
func TestFirstJoinsThatOutlastAFault(t *testing.T) {
	cutOff := func(member int) func(*meter.Meter, time.Duration, bool) {
		return func(m *meter.Meter, now time.Duration, active bool) {
			m.SetCuts(now, func(a, b int) bool { return active && (a == member || b == member) })
		}
	}
	pause := func(member int) func(*meter.Meter, time.Duration, bool) {
		return func(m *meter.Meter, now time.Duration, active bool) { m.SetRunning(now, member, !active) }
	}
	for name, c := range map[string]struct {
		fault  func(m *meter.Meter, now time.Duration, active bool)
		target int
		want   float64
	}{
		"another member is cut off": {cutOff(s1), s1, 2},
		"another member is paused":  {pause(s1), s1, 2},
		"the stranger is cut off":   {cutOff(s2), s2, 10},
		"the stranger is paused":    {pause(s2), s2, 10},
	} {
		m := meter.New([]meter.Member{{Name: "s1"}, {Name: "s2"}, {Name: "s3"}}, nil)
		see := func(subject int, alive bool) {
			for _, observer := range []int{s1, s2, s3} {
				if observer != s3 || subject != s2 {
					m.See(observer, subject, alive)
				}
			}
		}
		for now := time.Duration(0); now < 20*sec; now += sec {
			switch now {
			case 0:
				for _, member := range []int{s1, s2, s3} {
					m.Start(now, member)
				}
				for _, member := range []int{s1, s2, s3} {
					see(member, true)
				}
			case 5 * sec:
				m.FirstFault(now)
				c.fault(m, now, true)
			case 6 * sec:
				see(c.target, false)
			case 8 * sec:
				c.fault(m, now, false)
			case 10 * sec:
				see(c.target, true)
			case 18 * sec:
				m.See(s3, s2, true)
			}
			m.Advance(now)
		}
		m.Heal(20 * sec)
		if got, ok := m.Finish(20*sec).Get(measure.GossipConvergence, ""); !ok || got.Amount != c.want {
			t.Errorf("%s: Get(gossip_convergence) = %v, %t; want %v s", name, got, ok, c.want)
		}
	}
}

func TestSkipStart(t *testing.T) {
	m := meter.New([]meter.Member{{Name: "s1"}, {Name: "s2"}}, nil)
	m.Start(0, s1)
	m.Start(0, s2)
	sent := func(bytes uint64) func(from, to int) uint64 {
		return func(from, to int) uint64 {
			if from == to {
				return 0
			}
			return bytes
		}
	}
	m.HasEvent(1*sec, s1, "slow")
	m.HasEvent(9*sec, s2, "slow")
	m.SkipStart(10*sec, sent(50000))
	m.HasEvent(11*sec, s1, "fast")
	m.HasEvent(12*sec, s2, "fast")
	m.Heal(20 * sec)
	m.SetTraffic(20*sec, sent(51000))
	got := m.Finish(20 * sec).Amounts("")
	if got[measure.Traffic] != 100 || got[measure.EventSpread] != 1 {
		t.Errorf("after SkipStart(), traffic = %v and event_spread = %v; want 100 and 1", got[measure.Traffic], got[measure.EventSpread])
	}
}

// The others see a server with a slow disk from 2 s on. Its start ends at 4 s, is reported again at 6 s, and it knows them at 8 s.
func TestFirstJoinWithASlowDisk(t *testing.T) {
	m := meter.New([]meter.Member{{Name: "s1"}, {Name: "s2"}, {Name: "s3"}}, nil)
	for now := time.Duration(0); now < 20*sec; now += sec {
		switch now {
		case 0:
			m.Start(now, s1)
			m.Start(now, s2)
			m.See(s1, s2, true)
			m.See(s2, s1, true)
		case 2 * sec:
			m.See(s1, s3, true)
			m.See(s2, s3, true)
		case 4 * sec:
			m.Start(now, s3)
		case 6 * sec:
			m.SetRunning(now, s3, false)
			m.SetRunning(now, s3, true)
		case 8 * sec:
			m.See(s3, s1, true)
			m.See(s3, s2, true)
		case 10 * sec:
			m.FirstFault(now)
		}
		m.Advance(now)
	}
	m.Heal(20 * sec)
	if got, ok := m.Finish(20*sec).Get(measure.GossipConvergence, ""); !ok || got.Amount != 0 {
		t.Errorf("Get(gossip_convergence) = %v, %t; want 0 s, since all has converged before the first fault", got, ok)
	}
}
