package cluster

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math"
	"os"
	"runtime"
	"slices"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/config"
	"tribune/impl/host"
	"tribune/internal/testenv"
	"tribune/linearizability/raftsafety"
	"tribune/scenarios/spec"
	"tribune/scenarios/suite/canary"
	"tribune/scenarios/verdict"
	"tribune/sim"
	"tribune/sim/launch"
	"tribune/sim/trace"
)

// TestMain rebuilds the test binary with the deterministic runtime.
func TestMain(m *testing.M) {
	launch.ChildMain(map[string]launch.Main{
		"canaries": func(_ []byte, out io.Writer) {
			canary.World(out, func(w *sim.World) map[string][]string { return canary.Plant(w, canaries(w)) })
		},
		"entries": func(_ []byte, out io.Writer) { canary.World(out, readDuringFaults) },
	})
	if testenv.IsLong() { // only the long tests need this build
		launch.Ensure("tribune/scenarios/cluster", true)
	}
	os.Exit(m.Run())
}

func TestLongEachInvariantRejectsItsCanary(t *testing.T) {
	testenv.Long(t)
	found, err := canary.Result[map[string][]string](t.Context(), "canaries")
	if err != nil {
		t.Fatal(err)
	}
	calls, err := canary.Calls([]string{".", "../spec/invariant", "../../linearizability"}, "Violate")
	if err != nil {
		t.Fatal(err)
	}
	if names := canary.Checks(calls); len(names) < 15 {
		t.Errorf("Calls() found %d invariants, want at least 15: %q", len(names), names)
	}
	for _, missing := range canary.Missing(calls, found) {
		t.Error(missing)
	}
	if n := len(found["no panic, of an agent"]); n != 1 {
		t.Errorf("canary with a panicking agent: %d violations, want 1", n)
	}
}

// idleCluster returns a cluster of three servers that do not run.
func idleCluster(w *sim.World) *Cluster {
	s := spec.Defaults()
	s.Topology = spec.Topology{Servers: 3, Clients: 1}
	return New(w, spec.NewPlan(s, 1))
}

// raiseAlarm lets s1 report s3, while the simulator's comparison has found a difference between the given servers.
func raiseAlarm(m *Monitor, differing ...string) {
	m.replicas[0].differing = differing
	m.noteAlarm(trace.Event{Node: "s1", Text: "ERROR a server holds different data than the majority server=s3 index=7 tables=kv"})
	m.checkAlarms()
}

func canaries(w *sim.World) map[string]func() {
	c := idleCluster(w)
	newMonitor := func() *Monitor { return NewMonitor(c) }
	nodes := 0
	run := func(program sim.Program) *sim.Node {
		nodes++
		n := w.AddNode(sim.NodeConfig{Name: fmt.Sprint("canary", nodes), Addrs: Address(14, nodes)})
		n.Start(program)
		return n
	}
	panickingProgram := func(context.Context, host.Host, *slog.Logger) error { panic("canary") }
	all := map[string]func(){
		"undisturbed leader": func() {
			m := newMonitor()
			m.cluster.Plan.Scenario.Checks.Reigns = spec.Holds
			m.leaders = []verdict.Leader{{Term: 1, Server: "s1"}}
			m.checkDeposed(verdict.Leader{Term: 2, Server: "s2"})
		},
		"size of the raft group": func() {
			newMonitor().checkGroupSize(raftsafety.Observation{Server: "s1", Leader: true, Voters: []string{"id1"}})
		},
		"removal of voters": func() {
			m := newMonitor()
			m.checkRemovals(raftsafety.Observation{Server: "s3", ID: "id3"})
			m.checkRemovals(raftsafety.Observation{Server: "s1", ID: "id1", Leader: true, Voters: []string{"id1", "id2"}})
		},
		"leader of a majority": func() {
			m := newMonitor()
			m.checkElection([]string{"s2", "s3"})
			time.Sleep(m.electionLimit(nil) + PollInterval)
			m.checkElection([]string{"s2", "s3"})
		},
		"data of the majority": func() { c.checkAgentsFollow(c.Until(0, c.agentsReadMajority), 0) },
		"separate clusters": func() {
			(&foreign{cluster: c}).checkAgent(foreignName, []possession{{kind: "key", name: "k0"}})
		},
		"separate clusters, a machine that has moved": func() {
			f, l := &foreign{cluster: c}, &loan{}
			f.checkLoan("a1", l, "s1")
			time.Sleep(time.Minute)
			f.checkLoan("a1", l, "s1")
		},
		"coordinates": func() {
			newMonitor().checkCoordinate("s1", &api.Coordinate{Vec: make([]float64, 8), Error: math.Inf(1)})
		},
		"exactly-once application": func() {
			_ = newMonitor().replay(func() (replica, error) { return replica{digest: "another digest"}, nil })
		},
		"restorable state": func() { newMonitor().reportSnapshot("a backup", io.ErrUnexpectedEOF) },
		"equal replicas": func() {
			r := newReplicas(c, []string{"s1", "s2", "s3"})
			r.applied = func(string) uint64 { return 7 }
			r.digest = func(server string) string { return fmt.Sprint(server == "s3") }
			r.capture = func(server string) replica { return replica{applied: 7, digest: r.digest(server)} }
			r.compare()
			time.Sleep(PollInterval)
		},
		"no false alarm":     func() { raiseAlarm(newMonitor()) },
		"no server reported": func() { raiseAlarm(newMonitor(), "s1", "s3") },
		"no panic": func() {
			n := run(panickingProgram)
			n.Wait()
			c.StopClients([]*sim.Node{n})
		},
		"no panic, at the end of the run": func() {
			run(panickingProgram)
			for range 100 {
				runtime.Gosched() // yield until it has panicked; Report must notice that itself
			}
			newMonitor().Report(&verdict.Result{})
		},
		"clients keep running": func() {
			n := run(func(context.Context, host.Host, *slog.Logger) error { return nil })
			n.Wait()
			c.StopClients([]*sim.Node{n})
		},
		"no panic, of an agent": func() {
			c.agents = nil // adding the agent to a nil map panics
			c.StartAgent("s1")
			w.Node("s1").Wait()
			c.closed = true // prevents a restart of the agent
			time.Sleep(time.Second)
		},
	}
	maps.Copy(all, raftCanaries(w))
	return all
}

// raftCanaries returns canaries that each show the monitor an invalid sequence of raft states.
func raftCanaries(w *sim.World) map[string]func() {
	state := func(n int, change func(o *raftsafety.Observation)) raftsafety.Observation {
		o := raftsafety.Observation{
			Server: fmt.Sprint("s", n), ID: fmt.Sprint("id", n), Address: fmt.Sprint("10.0.0.", n), Life: 1, Term: 5,
			First: 1, Last: 3, End: 3, Committed: 3, Applied: 3,
			Entry: func(i uint64) (raftsafety.Entry, bool) { return raftsafety.Entry{Term: 2}, true },
		}
		change(&o)
		return o
	}
	withVote := func(term uint64, address string) func(o *raftsafety.Observation) {
		return func(o *raftsafety.Observation) {
			o.VoteTerm = term
			o.VotedFor = address
		}
	}
	asLeader := func(change func(o *raftsafety.Observation)) func(o *raftsafety.Observation) {
		return func(o *raftsafety.Observation) {
			o.Leader = true
			change(o)
		}
	}
	noChange := func(o *raftsafety.Observation) {}
	shortLog := func(o *raftsafety.Observation) { o.End = 2 }
	otherEntry := func(i uint64) (raftsafety.Entry, bool) { return raftsafety.Entry{Term: 3}, true }
	all := map[string]func(){}
	for name, states := range map[string][]raftsafety.Observation{
		"log covers applied state": {state(1, shortLog), state(1, shortLog)},
		"leader stores first":      {state(1, asLeader(func(o *raftsafety.Observation) { o.Last = 2 }))},
		"monotonic term":           {state(1, noChange), state(1, func(o *raftsafety.Observation) { o.Term = 4 })},
		"monotonic commit index": {state(1, noChange),
			state(1, func(o *raftsafety.Observation) { o.Committed = 2 })},
		"monotonic applied index": {state(1, noChange), state(1, func(o *raftsafety.Observation) { o.Applied = 2 })},
		"monotonic vote":          {state(1, withVote(5, "")), state(1, withVote(4, ""))},
		"one vote per term":       {state(1, withVote(5, "10.0.0.2")), state(1, withVote(5, "10.0.0.3"))},
		"votes of a majority":     {state(1, asLeader(func(o *raftsafety.Observation) { o.Voters = []string{"id1"} }))},
		"election safety":         {state(1, asLeader(noChange)), state(2, asLeader(noChange))},
		"state machine safety": {state(1, noChange),
			state(2, func(o *raftsafety.Observation) { o.Entry = otherEntry })},
		"leader completeness, a shorter log": {state(1, noChange), state(2, asLeader(func(o *raftsafety.Observation) {
			o.Committed = 0
			o.Last = 2
			o.End = 2
		}))},
		"leader completeness": {state(1, noChange), state(2, asLeader(func(o *raftsafety.Observation) {
			o.Committed = 0
			o.Entry = otherEntry
		}))},
	} {
		all[name] = func() {
			monitor := raftsafety.New(w)
			for _, o := range states {
				monitor.Observe([]raftsafety.Observation{o})
			}
		}
	}
	all["majority stores first"] = func() {
		monitor := raftsafety.New(w)
		for _, index := range []uint64{3, 4} {
			leader := state(1, asLeader(func(o *raftsafety.Observation) {
				o.Voters = []string{"id1", "id2"}
				o.Last, o.End, o.Committed = index, index, index
			}))
			monitor.Observe([]raftsafety.Observation{leader, state(2, noChange)})
		}
	}
	return all
}

func TestSnapshotSettings(t *testing.T) {
	defaults := config.Default().Raft
	for _, c := range []struct{ threshold, trailing, wantThreshold, wantTrailing int }{
		{0, 0, defaults.SnapshotThreshold, defaults.TrailingLogs},
		{50, 0, 50, defaults.TrailingLogs},
		{0, 7, defaults.SnapshotThreshold, 7},
		{50, 7, 50, 7},
	} {
		s := spec.Defaults()
		s.Agent.SnapshotThreshold = c.threshold
		s.Agent.TrailingLogs = c.trailing
		got := defaults
		configureRaft(&got, s.Agent)
		if got.SnapshotThreshold != c.wantThreshold || got.TrailingLogs != c.wantTrailing ||
			(got.SnapshotInterval < defaults.SnapshotInterval) != (c.threshold > 0) {
			t.Errorf("%+v: raft settings = %+v, want threshold %d, %d trailing entries, interval below the default: %t",
				c, got, c.wantThreshold, c.wantTrailing, c.threshold > 0)
		}
	}
}

func TestCommitsBy(t *testing.T) {
	commits := Commits{{1 * time.Second, 10}, {2 * time.Second, 20}, {3 * time.Second, 30}}
	want := map[time.Duration]uint64{0: 0, time.Second - 1: 0, time.Second: 10, time.Second + 1: 10,
		2500 * time.Millisecond: 20, time.Hour: 30}
	for _, at := range slices.Sorted(maps.Keys(want)) {
		if got := commits.By(at); got != want[at] {
			t.Errorf("By(%v) = %d, want %d", at, got, want[at])
		}
	}
}
