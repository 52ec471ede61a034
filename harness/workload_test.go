package harness_test

import (
	"strings"
	"testing"
	"time"

	"tribune/harness"
	"tribune/internal/testenv"
	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// workloadSystems returns the systems with the programs of program_stores_test.go. Their names are "kv ", the kind of
// program, a space and the bug.
func workloadSystems() harness.Systems {
	all := harness.Systems{}
	add := func(name string, s harness.System) {
		s.Duration, s.Settle = 8*time.Second, 3*time.Second
		all[strings.TrimSpace("kv "+name)] = s
	}
	library := func(bug string) harness.System {
		return harness.System{Workload: harness.Library[*fileStore]{
			Open: func(dir string) (*fileStore, error) { return &fileStore{dir, bug, map[string][]byte{}}, nil },
			Get:  (*fileStore).get, Put: (*fileStore).put, Delete: (*fileStore).delete, Close: (*fileStore).close,
			NotFound: errNoKey,
		}}
	}
	for _, bug := range []string{"", "syncs only the file", "does not delete", "panics"} {
		add("library "+bug, library(bug))
	}
	s := library("saves on close")
	l := s.Workload.(harness.Library[*fileStore])
	l.Delete = nil
	s.Workload, s.Nodes = l, []string{"a", "b"}
	add("library saves on close", s)
	s = library("syncs only the file")
	s.Disk.Ordered = true
	add("library on ext4", s)

	for _, bug := range []string{"", "caches", "keeps its lock"} {
		add("redis "+bug, harness.System{
			Nodes:    []string{"a"},
			Main:     func(string) sim.Main { return sim.Main{Func: (&redisServer{bug: bug}).main} },
			Workload: harness.Redis{Delete: "DEL {key}", Setup: []string{"AUTH secret"}},
		})
	}

	replicas := func(bug string) harness.System {
		return harness.System{
			Nodes:    []string{"a", "b"},
			Main:     func(node string) sim.Main { return sim.Main{Func: (&replica{name: node, bug: bug}).main} },
			Order:    map[string]harness.Wait{"b": {For: "a:80", Delay: 500 * time.Millisecond}},
			Workload: harness.HTTP{Port: 80}, Consistency: harness.Eventual,
		}
	}
	for _, bug := range []string{"", "keeps its own", "mixes up keys", "expires", "panics"} {
		add("replicas "+bug, replicas(bug))
	}
	for name, change := range map[string]func(*harness.System){
		"as one copy": func(s *harness.System) { s.Consistency = harness.Linearizable },
		"wrong path":  func(s *harness.System) { s.Workload = harness.HTTP{Port: 80, Get: "GET /kv/{key}"} },
		"wrong port":  func(s *harness.System) { s.Order = map[string]harness.Wait{"b": {For: "a:81"}} },
		"too late":    func(s *harness.System) { s.Order = map[string]harness.Wait{"b": {Delay: time.Hour}} },
	} {
		s := replicas("")
		change(&s)
		add("replicas "+name, s)
	}
	s = replicas("panics")
	s.MayPanic, s.Allow.Failing = true, []string{"put"}
	add("replicas may panic", s)
	return all
}

// faultsOf returns one fault of a kind, which strikes a every second, or none if kind is empty.
func faultsOf(kind string) []nemesis.Fault {
	if kind == "" {
		return nil
	}
	f := nemesis.Fault{Kind: kind, Target: "a"}
	f.At.Duration, f.Every.Duration, f.For.Duration = 3*time.Second, time.Second, 300*time.Millisecond
	return []nemesis.Fault{f}
}

func TestLongWorkloadsFindPlantedBugs(t *testing.T) {
	testenv.Long(t)
	for _, c := range []struct {
		system, fault string
		want          string // in the description; "": no problem
		hint          bool   // the description mentions Disk.Ordered
	}{
		{system: "library", fault: "power"},
		{system: "library saves on close", fault: "restart"},
		{system: "library saves on close", fault: "kill", want: "lost write: "},
		{system: "library syncs only the file", fault: "power", want: "lost write: ", hint: true},
		{system: "library on ext4", fault: "power"},
		{system: "library does not delete", want: "was deleted by client"},
		{system: "library panics", want: "a node panics: a at "},
		{system: "redis", fault: "pause"},
		{system: "redis", fault: "kill", want: "lost write: "},
		{system: "redis caches", want: "was overwritten by "},
		{system: "redis keeps its lock", want: "the lock taken at program_stores_test.go:"},
		{system: "replicas", fault: "kill"},
		{system: "replicas as one copy", want: "stale read: "},
		{system: "replicas keeps its own", want: "the nodes disagree in the end: "},
		{system: "replicas mixes up keys", want: "read of a value that was never written: "},
		{system: "replicas expires", want: "lost write: no node has "},
		{system: "replicas panics", want: "planted, in tribune/harness_test.(*replica).ServeHTTP (program_stores_test.go:"},
		{system: "replicas may panic"},
		{system: "replicas wrong path", want: "no read shows a value: "},
		{system: "replicas wrong port", want: "a node never starts: b waits for a:81, where nothing listens"},
		{system: "replicas too late", want: "a node never starts: the run ends within the Delay of b, 1h"},
	} {
		var got string
		var err error
		for seed := range uint64(10) { // not every run shows a bug
			var r harness.Result
			r, err = systems().Run(t.Context(), harness.Case{System: "kv " + c.system, Seed: seed + 1, Faults: faultsOf(c.fault)})
			if got = r.Describe(); err != nil || strings.Contains(got, c.want) {
				break
			}
		}
		if err != nil || !strings.Contains(got, c.want) || c.want == "" && got != "" ||
			strings.Contains(got, "Disk.Ordered") != c.hint {
			t.Errorf("Run(%s) with the fault %q = %q, %v; want %q, and a hint: %t", c.system, c.fault, got, err, c.want, c.hint)
		}
	}
}

func TestCorrectStoresPass(t *testing.T) {
	systems().Test(t, "kv library on ext4", harness.Search{Last: 2, Shrink: -1})
	systems().TestAll(t, "kv replicas", harness.Search{Last: 2, Shrink: -1})
}

func TestNodesStartInOrderAndClientsWait(t *testing.T) {
	// The end of this fault must not start b before its turn.
	early := nemesis.Fault{Kind: "kill", Target: "b"}
	early.At.Duration, early.For.Duration = 100*time.Millisecond, 100*time.Millisecond
	var lines strings.Builder
	r, err := systems().Replay(t.Context(), harness.Case{System: "kv replicas", Seed: 1, Faults: []nemesis.Fault{early}},
		harness.ReplayOptions{Lines: &lines, Brief: true})
	if err != nil || r.Problem != "" || len(r.Ends) > 0 {
		t.Fatalf("Replay() = %q, %v, with the exits %v; want none of them", r.Problem, err, r.Ends)
	}
	for line := range strings.Lines(lines.String()) {
		if f := strings.Fields(line); f[1] == "b" && f[3] == "start" && !strings.HasPrefix(f[0], "1.5") {
			t.Errorf("Replay() printed %q, want b to start 500 ms after a listens at 1 s", line)
		}
	}
	for _, o := range r.History {
		if o.Outcome != linearizability.OK || o.Call < 1500*time.Millisecond {
			t.Fatalf("the history has %+v, want only successful operations after the start of b", o)
		}
	}
}
