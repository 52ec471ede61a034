package nemesis_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/internal/testenv"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

const ms = time.Millisecond

// fault returns a fault with the trigger named by on, if any.
func fault(kind, target, on string, duration time.Duration, change ...func(*nemesis.Fault)) nemesis.Fault {
	f := nemesis.Fault{Kind: kind, Target: target}
	f.On, f.For.Duration = on, duration
	for _, c := range change {
		c(&f)
	}
	return f
}

// timed returns a fault that begins at a fixed time.
func timed(kind, target string, from, duration time.Duration, change ...func(*nemesis.Fault)) nemesis.Fault {
	f := fault(kind, target, "", duration, change...)
	f.At.Duration = from
	return f
}

func of(node string) func(*nemesis.Fault)     { return func(f *nemesis.Fault) { f.Of = node } }
func nth(n int) func(*nemesis.Fault)          { return func(f *nemesis.Fault) { f.Nth = n } }
func times(n int) func(*nemesis.Fault)        { return func(f *nemesis.Fault) { f.Times = n } }
func file(name string) func(*nemesis.Fault)   { return func(f *nemesis.Fault) { f.File = name } }
func size(n int) func(*nemesis.Fault)         { return func(f *nemesis.Fault) { f.Size = n } }
func line(text string) func(*nemesis.Fault)   { return func(f *nemesis.Fault) { f.Line = text } }
func at(d time.Duration) func(*nemesis.Fault) { return func(f *nemesis.Fault) { f.At.Duration = d } }
func delay(d time.Duration) func(*nemesis.Fault) {
	return func(f *nemesis.Fault) { f.After.Duration = d }
}

func testCases() map[string]testCase {
	all := observerCases()
	maps.Copy(all, linkCases())
	maps.Copy(all, firewallCases())
	maps.Copy(all, targetCases())
	maps.Copy(all, zoneCases())
	maps.Copy(all, injectionCases())
	maps.Copy(all, correlatedCases())
	maps.Copy(all, effectCases())
	maps.Copy(all, lifeCases())
	maps.Copy(all, sidecarCases())
	maps.Copy(all, actionCases())
	maps.Copy(all, ineffectiveCases())
	maps.Copy(all, rareCallCases())
	return all
}

// observerCases are the test cases for TestObserversDoNotChangeRun: faults that are never injected, and runs with
// and without a recorder.
func observerCases() map[string]testCase {
	return map[string]testCase{
		"observes a disk": {
			faults: []nemesis.Fault{fault("kill", "here", "file-sync-before", 0, file("other"), of("n1"))},
		},
		"observes all log lines":     {faults: []nemesis.Fault{fault("kill", "here", "greets", 0, nth(1000))}},
		"observes some log lines":    {faults: []nemesis.Fault{fault("kill", "here", "logged", 0, line("^INFO nothing"))}},
		"observes nothing":           {},
		"is paused":                  {program: busyProgram, faults: pauses()},
		"is paused, with a recorder": {program: busyProgram, faults: pauses(), recorded: true},
		"has a recorder": {recorded: true, check: func(s *fixture) {
			var greeted []string
			for _, hit := range s.hits {
				if hit.Point == "greets" {
					greeted = append(greeted, fmt.Sprint(hit.At, hit.Node, hit.Nth))
				}
				if hit.Nth > 5 || hit.Point == "logged" {
					s.errorf("Hits() has %+v, want at most 5 hits per trigger and node, and none of logged", hit)
				}
			}
			slices.Sort(greeted)
			if strings.Join(greeted, " ") != "0sn11 0sn21 0sn31" {
				s.errorf("hits of greets = %v, want the first of each node at 0s", greeted)
			}
		}},
	}
}

// pauses returns faults that pause each node repeatedly while it is busy.
func pauses() (all []nemesis.Fault) {
	for _, node := range topology().Servers {
		all = append(all,
			fault("pause", "here", "logged", 100*ms, line("counted"), of(node), nth(3), times(40), delay(99*ms)))
	}
	return all
}

func injectionCases() map[string]testCase {
	return map[string]testCase{
		"between write and sync": {
			faults: []nemesis.Fault{fault("power", "here", "file-write-after", 500*ms, file("count"), of("n2"), nth(3))},
			check: func(s *fixture) {
				s.checkLog("300ms power failure of n2, on file-write-after")
				for _, e := range s.eventsAfter("", "power failure of n2, on file-write-after") {
					if e.Node == "n2" && e.Kind == trace.DiskSync && e.At < 800*ms {
						s.errorf("n2 synced at %v, want no sync before its power returns at 800ms", e.At)
					}
				}
				s.checkLosses("n2")
			},
		},
		"before a write": {
			faults: []nemesis.Fault{fault("kill", "here", "file-write-before", 500*ms, file("/count"), of("n2"), nth(3))},
			check: func(s *fixture) {
				s.checkLog("300ms kill -9 of n2, on file-write-before")
				// Two writes before the kill, and one every 100 ms from 900 ms on.
				if n := len(s.World.Node("n2").Disk().Content("/count")); n != 2+92 {
					s.errorf("n2 has written %d times, want 94", n)
				}
			},
		},
		"a pause delays the operation": {
			faults: []nemesis.Fault{fault("pause", "here", "file-sync-before", 2*time.Second, file("*"), of("n3"))},
			check: func(s *fixture) {
				s.checkLog("100ms n3 is paused, on file-sync-before")
				for _, e := range s.eventsAfter("n3", "pause") {
					if e.Node == "n3" && e.Kind == trace.DiskSync {
						if e.At < 2100*ms {
							s.errorf("n3 synced at %v, want no sync before its pause ends at 2.1s", e.At)
						}
						return
					}
				}
				s.errorf("n3 never synced, want a sync after its pause")
			},
		},
		"nth, times, at and after": {
			faults: []nemesis.Fault{fault("kill", "n3", "logged", 50*ms, line("counted"), of("n1"), at(time.Second), nth(3),
				times(2), delay(20*ms))},
			check: func(s *fixture) { s.checkLog("1.221s kill -9 of n3, on logged", "1.321s kill -9 of n3, on logged") },
		},
		"a trigger limited to a role, and the peer as the target": {
			faults: []nemesis.Fault{
				fault("kill", "n1", "process-start", time.Hour, of("n1"), delay(time.Second)),
				fault("pause", "here", "logged", 100*ms, line("counted n=15"), of("first")),
				fault("kill", "peer", "greets", 100*ms, of("n2")),
			},
			check: func(s *fixture) {
				s.checkLog("0s kill -9 of n3, on greets", "1s kill -9 of n1, on process-start",
					"1.501s n2 is paused, on logged")
			},
		},
	}
}

// correlatedCases are test cases of faults that trigger or overlap each other, and of bit-rot in selected files.
func correlatedCases() map[string]testCase {
	return map[string]testCase{
		"one after another": {
			faults: []nemesis.Fault{
				{
					Kind: "pause", Target: "n1", At: nemesis.Duration{Duration: time.Second},
					For: nemesis.Duration{Duration: time.Second},
				},
				fault("pause", "n2", "fault-begins", 100*ms, line("n1"), delay(30*ms)),
				fault("pause", "n3", "fault-ends", 100*ms, line("n1")),
			},
			check: func(s *fixture) {
				s.checkLog("1s n1 is paused", "1.03s n2 is paused, on fault-begins", "2s n3 is paused, on fault-ends")
			},
		},
		"overlapping faults keep their durations": {
			faults: []nemesis.Fault{
				timed("pause", "n1", 1*time.Second, 2*time.Second), timed("pause", "n1", 2*time.Second, 2*time.Second),
				// The first pause stops a process that is then killed; the second stops the next
				// process.
				timed("pause", "n2", 1*time.Second, 2*time.Second), timed("kill", "n2", 1500*ms, 100*ms),
				timed("pause", "n2", 2*time.Second, 3*time.Second),
			},
			check: func(s *fixture) {
				s.checkQuiet("n1", 1001*ms, 4*time.Second)
				s.checkQuiet("n2", 2001*ms, 5*time.Second)
			},
		},
		"bits flip in matching files": {
			faults: []nemesis.Fault{
				timed("bit-rot", "n1", time.Second, 0, file("/count"), size(5)),
				timed("bit-rot", "n2", time.Second, 0, file("/other/*"), size(5)),
			},
			check: func(s *fixture) {
				for node, want := range map[string]string{"n1": "5", "n2": "0"} {
					if text := want + " bits flipped in the files of " + node; s.eventsAfter("", text) == nil {
						s.errorf("the trace lacks the event %q", text)
					}
				}
			},
		},
		"a fault does not trigger itself": {
			faults: []nemesis.Fault{
				{
					Kind: "pause", Target: "n1", At: nemesis.Duration{Duration: time.Second},
					For: nemesis.Duration{Duration: time.Second}, Every: nemesis.Duration{Duration: 3 * time.Second},
				},
				fault("kill", "n2", "fault-begins", 100*ms, times(3)),
				fault("pause", "n3", "fault-ends", 100*ms, times(2), nth(2)),
			},
			check: func(s *fixture) {
				s.checkLog("1s n1 is paused", "1s kill -9 of n2, on fault-begins", "2s n3 is paused, on fault-ends",
					"2s kill -9 of n2, on fault-begins", "2.1s n3 is paused, on fault-ends", "2.1s kill -9 of n2, on fault-begins",
					"4s n1 is paused", "7s n1 is paused")
			},
		},
	}
}

// linkCases are test cases of single links, and of faults without a duration. Every node sends each
// other node a datagram every 100 ms.
func linkCases() map[string]testCase {
	link := func(kind, target string, change func(*nemesis.Fault)) testCase {
		return testCase{faults: []nemesis.Fault{timed(kind, target, time.Second, time.Second, change)}}
	}
	both := link("partition", "n1", func(f *nemesis.Fault) { f.With = "n2" })
	both.check = func(s *fixture) {
		s.checkLog("1s the link between n1 and n2 is cut")
		s.checkDropped(map[string]int{"n2>n1": 10, "n1>n2": 10})
	}
	oneWay := link("loss", "n1", func(f *nemesis.Fault) { f.To, f.Rate = "n2", 1 })
	oneWay.check = func(s *fixture) {
		s.checkLog("1s the link from n1 to n2 loses 100.0 %, duplicates 0.0 % and reorders 0.0 % of packets")
		s.checkDropped(map[string]int{"n1>n2": 10})
	}
	role := link("partition", "first", func(f *nemesis.Fault) { f.With = "random" })
	role.check = func(s *fixture) {
		if log := s.nemesis.Log(); len(log) != 1 || log[0].Nodes[0] != "n1" || log[0].Nodes[1] == "n1" {
			s.errorf("Log() = %+v, want one injection, on a link between n1 and another node", log)
		}
	}
	noDuration := testCase{
		faults: []nemesis.Fault{{Kind: "partition", Target: "n1", To: "n2"}, {Kind: "kill", Target: "n3"}},
	}
	noDuration.faults[0].At.Duration = time.Second
	noDuration.check = func(s *fixture) {
		s.checkLog("0s kill -9 of n3", "1s the link from n1 to n2 is cut")
		if log := s.nemesis.Log(); log[0].Until != time.Millisecond || log[1].Until != 8*time.Second {
			s.errorf("the kill lasts until %v and the partition until %v, want 1ms and 8s", log[0].Until, log[1].Until)
		}
		s.checkDropped(map[string]int{"n1>n2": 70})
	}
	for _, test := range []*testCase{&both, &oneWay, &role, &noDuration} {
		test.program = sendDatagrams
	}
	return map[string]testCase{
		"both directions": both, "one direction": oneWay, "link of a role": role, "no duration": noDuration,
	}
}

// effectCases are test cases of the effects of individual kinds of faults, and of Heal.
func effectCases() map[string]testCase {
	return map[string]testCase{
		"all faults end at the same time, and Heal waits for repairs": {
			faults: []nemesis.Fault{
				timed("bit-rot", "n1", 7*time.Second, time.Minute, size(5)), timed("pause", "n2", 7500*ms, time.Second),
			},
			check: func(s *fixture) {
				i := slices.IndexFunc(s.events, func(e trace.Event) bool {
					return e.Node == "n2" && e.Kind == trace.Log &&
						e.At > 7500*ms
				})
				if i < 0 || s.events[i].At > 8100*ms {
					s.errorf("n2 logged nothing from 7.5s to 8.1s, want Heal() at 8s to end its pause")
				}
				if s.eventsAfter("", "n1 is repaired") == nil || s.eventsAfter("", "healed")[0].At < 9*time.Second {
					s.errorf("Heal() returned before the repair of n1, want it to wait until 9s")
				}
			},
		},
		"connections are forgotten, and new ones work": {
			program: echoClient,
			faults:  []nemesis.Fault{timed("forget", "n2", 2*time.Second, 5*time.Second)},
			check: func(s *fixture) {
				s.checkLog("2s the network forgets the connections of n2: their packets are lost")
				var connected []time.Duration
				for _, e := range s.events {
					if e.Node == "n2" && e.Text == "INFO connected" {
						connected = append(connected, e.At.Truncate(time.Second))
					}
				}
				if want := []time.Duration{0, 3 * time.Second}; !slices.Equal(connected, want) {
					s.errorf("n2 connected at %v, want %v", connected, want)
				}
				s.checkQuiet("n3", time.Second, time.Minute)
			},
		},
		"a firewall breaks a connection, and refuses the next": {
			program: echoClient,
			faults:  []nemesis.Fault{timed("reject", "n2", 2*time.Second, 5*time.Second)},
			check: func(s *fixture) {
				var refused []time.Duration
				for _, e := range s.events {
					if e.Node == "n2" && strings.Contains(e.Text, "connection refused") {
						refused = append(refused, e.At)
					}
				}
				if len(refused) == 0 || refused[0] < 2*time.Second || refused[0] > 2300*ms {
					s.errorf("n2 was refused at %v, want the first time just after 2s", refused)
				}
				s.checkQuiet("n3", time.Second, time.Minute)
			},
		},
		"a clock drifts slightly": {
			faults: []nemesis.Fault{timed("clock-drift", "n1", time.Second, time.Second, rate(1.0004))},
			check: func(s *fixture) {
				s.checkLog("1s the clock of n1 runs at 1.00040 of true time")
				if s.eventsAfter("n1", "clock rate 100040/100000") == nil {
					s.errorf("the trace lacks the event \"clock rate 100040/100000\" of n1")
				}
			},
		},
		"a disk fails writes, and no sync": {
			program: keepWriting,
			faults:  []nemesis.Fault{timed("disk-error", "n1", time.Second, time.Second, rate(1), operation("write"))},
			check: func(s *fixture) {
				s.checkLog("1s writes of n1 fail with probability 1.000")
				var failures []string
				for _, e := range s.events {
					if e.Kind == trace.DiskFail {
						failures = append(failures, e.Text)
					}
				}
				if want := []string{"write: input/output error"}; !slices.Equal(slices.Compact(failures), want) {
					s.errorf("the disks have the failures %q, want only %q", failures, want)
				}
			},
		},
		"syncs of directories fail too": {
			faults: []nemesis.Fault{timed("disk-error", "n1", time.Second, time.Second, file("/"), rate(1))},
			check: func(s *fixture) {
				failed := 0
				for _, e := range s.events {
					if e.Kind == trace.Log && e.Text == "WARN directory sync failed" {
						failed++
					}
				}
				if failed != 10 {
					s.errorf("%d syncs of a directory failed in a second, want all 10", failed)
				}
			},
		},
	}
}

func TestInjection(t *testing.T) {
	for name := range testCases() {
		t.Run(name, func(t *testing.T) { runCase(t, name, 0) })
	}
}

func TestLongInjectionIsDeterministic(t *testing.T) {
	testenv.Long(t)
	for name := range testCases() {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(2) {
				if a, b := runCase(t, name, seed), runCase(t, name, seed); a != b {
					t.Errorf("two runs of seed %d have the fingerprints %s and %s, want them equal", seed, a, b)
				}
			}
		})
	}
}

func TestLongObserversDoNotChangeRun(t *testing.T) {
	testenv.Long(t)
	for seed := range uint64(3) {
		want := runCase(t, "observes a disk", seed)
		for _, other := range []string{"observes all log lines", "observes some log lines"} {
			if got := runCase(t, other, seed); got != want {
				t.Errorf("runCase(%q, %d) = %s, want %s as for \"observes a disk\"", other, seed, got, want)
			}
		}
		if runCase(t, "has a recorder", seed) != runCase(t, "observes nothing", seed) {
			t.Errorf("seed %d: the fingerprints with and without a recorder differ, want them equal", seed)
		}
		for _, schedule := range []string{"shuffle", "walk", "pct:3:64"} {
			if runCaseWithSchedule(t, "is paused, with a recorder", seed, schedule) !=
				runCaseWithSchedule(t, "is paused", seed, schedule) {
				t.Errorf("%s, seed %d, paused nodes: the fingerprints with and without a recorder differ, want them equal",
					schedule, seed)
			}
		}
	}
}

func TestAnchors(t *testing.T) {
	f := nemesis.Fault{Kind: "kill", Target: "n2"}
	f.At.Duration = time.Second
	f.Every.Duration = time.Minute
	f.For.Duration = 5 * time.Second
	hits := []nemesis.Hit{
		{At: time.Second, Point: "frequent", Node: "n1", Nth: 40}, {At: 1900 * ms, Point: "rare", Node: "n2", Nth: 2},
		{At: 1950 * ms, Point: "frequent", Node: "n2", Nth: 41}, {At: 2001 * ms, Point: "too late", Node: "n2", Nth: 1},
		{At: ms, Point: "too early", Node: "n2", Nth: 1},
	}
	want := []nemesis.Fault{
		fault("kill", "here", "rare", 5*time.Second, of("n2"), nth(2), delay(100*ms)),
		fault("kill", "n2", "frequent", 5*time.Second, of("n1"), nth(40), delay(time.Second)),
		fault("kill", "here", "frequent", 5*time.Second, of("n2"), nth(41), delay(50*ms)),
	}
	if got := nemesis.Anchors(f, 2*time.Second, "n2", hits, time.Second); !slices.Equal(got, want) {
		t.Errorf("Anchors() =\n%+v\nwant\n%+v", got, want)
	}
}

func TestTriggersAreUniqueAndComplete(t *testing.T) {
	seen := map[string]bool{}
	for _, trigger := range topology().AllTriggers() {
		if seen[trigger.Name] || trigger.About == "" || (trigger.Event.Kind == trace.KindNone) == (trigger.Disk.Op == "") {
			t.Errorf("AllTriggers() has %+v, want a unique name, a description, and either an event or a disk operation",
				trigger)
		}
		seen[trigger.Name] = true
	}
}

func TestSentResetIsNotALostConnection(t *testing.T) {
	triggers := nemesis.Triggers()
	i := slices.IndexFunc(triggers, func(p nemesis.Trigger) bool { return p.Name == "connection-reset" })
	watch := nemesis.NewWatch(triggers[i], "", "")
	for text, want := range map[string]bool{"lost": true, "sent": false} {
		peer, hit := watch.Event(trace.Event{Kind: trace.NetReset, Node: "n1", Peer: "n2", Text: text})
		if hit != want || hit && peer != "n2" {
			t.Errorf("Event(reset %q) = %q, %t; want %t, with the peer n2 for a hit", text, peer, hit, want)
		}
	}
}

// TestNarrower checks that each step affects fewer links, down to one direction of one link.
func TestNarrower(t *testing.T) {
	faults := []nemesis.Fault{
		timed("partition", "n1", time.Second, time.Second, func(f *nemesis.Fault) { f.Shape = "isolate" }),
		timed("kill", "n1", 0, 0),
	}
	var got []string
	for len(faults) > 0 {
		all := topology().Narrower(faults)
		faults = nil
		for _, c := range all {
			if err := topology().Check(c.Case[0], time.Minute); err != nil {
				t.Errorf("Check() of the candidate %q = %v, want nil", c.What, err)
			}
			got, faults = append(got, c.What), c.Case
		}
	}
	want := []string{
		"partition between n1 and n2", "partition between n1 and n3", "partition from n1 to n3", "partition from n3 to n1",
	}
	if !slices.Equal(got, want) {
		t.Errorf("Narrower() lists %q, want %q", got, want)
	}
}

func TestFewerKinds(t *testing.T) {
	faults := func(kinds ...string) (all []nemesis.Fault) {
		for _, k := range kinds {
			all = append(all, nemesis.Fault{Kind: k})
		}
		return all
	}
	many := faults("kill", "power", "pause", "kill", "reset", "power", "kill", "kill")
	var got []string
	for _, c := range nemesis.FewerKinds(many) {
		got = append(got, fmt.Sprintf("%s: %d", c.What, len(c.Case)))
	}
	want := []string{
		"only pause, reset: 2", "only kill, power: 6",
		"no kill: 4", "no power: 6", "no pause: 7", "no reset: 7",
	}
	if !slices.Equal(got, want) {
		t.Errorf("FewerKinds() lists %q, want %q", got, want)
	}
	for name, few := range map[string][]nemesis.Fault{
		"few": many[:7], "of one kind": faults("kill", "kill", "kill", "kill", "kill", "kill", "kill", "kill"),
	} {
		if got := nemesis.FewerKinds(few); len(got) > 0 {
			t.Errorf("%s: FewerKinds() = %v, want none", name, got)
		}
	}
}

func TestDescriptionOfLosses(t *testing.T) {
	record := nemesis.FaultRecord{Text: "power failure of a, b"}
	for _, want := range []string{
		"power failure of a, b",
		"power failure of a, b; x0 lost y",
		"power failure of a, b; x0 lost y; x1 lost y",
		"power failure of a, b; x0 lost y; x1 lost y; x2 lost y",
		"power failure of a, b; x0 lost y; x1 lost y; x2 lost y; more nodes that lost data: 1",
	} {
		if got := record.Description(); got != want {
			t.Errorf("Description() = %q, want %q", got, want)
		}
		record.Lost = append(record.Lost, fmt.Sprintf("x%d lost y", len(record.Lost)))
	}
}

func TestReached(t *testing.T) {
	hits := []nemesis.Hit{
		{At: 2 * time.Second, Point: "elected"}, {At: 2*time.Second + 50*ms, Point: "restored"},
		{At: 9 * time.Second, Point: "elected"},
	}
	records := []nemesis.FaultRecord{
		{At: time.Second, Until: 3 * time.Second, Kind: "partition", Shape: "halves"},
		{At: 5 * time.Second, Until: 6 * time.Second, Kind: "partition", Shape: "ring"},
		{At: 8 * time.Second, Kind: "kill"},
	}
	want := []string{
		"elected during kill", "elected during partition halves", "elected ×1", "elected ×2", "elected, then restored",
		"fault kill ×1", "fault partition halves ×1", "fault partition ring ×1", "restored during partition halves",
		"restored ×1",
	}
	if got := nemesis.Reached(hits, records); !slices.Equal(got, want) {
		t.Errorf("Reached() =\n%q\nwant\n%q", got, want)
	}
}
