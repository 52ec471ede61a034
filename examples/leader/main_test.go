//go:build interop

package main

import (
	"flag"
	"strings"
	"testing"
	"time"

	"tribune/harness"
	"tribune/sim"
)

var (
	first = flag.Uint64("first", 1, "the number of the first case")
	cases = flag.Uint64("cases", 3, "the number of cases of the correct service")
)

func TestMain(m *testing.M) { systems().Main(m) }

func systems() harness.Systems {
	all := setups()
	all["app"] = harness.WithLocalAgents(application())
	all["uncached"] = harness.WithLocalAgents(exclusive(application("-cache=false")))
	all["fixed"] = harness.WithLocalAgents(exclusive(application("-cache=false", "-resign")))
	all["remote"] = harness.WithTribune(application())
	all["remote-fixed"] = harness.WithTribune(exclusive(application("-cache=false", "-resign")))
	return all
}

// application returns two instances of the service, and their clients.
func application(args ...string) harness.System {
	return harness.System{
		Nodes:    []string{"a", "b"},
		Main:     func(string) sim.Main { return sim.Main{Func: main, Args: args} },
		Workload: harness.HTTP{Port: 8080},
	}
}

// exclusive also requires that the instances do not both lead for long.
func exclusive(s harness.System) harness.System {
	s.RoleLines = map[string]string{"leader": "became the leader", "": "not the leader"}
	s.Exclusive = map[string]time.Duration{"leader": 10 * time.Second}
	return s
}

func TestSearchFindsStaleReads(t *testing.T) {
	f, err := systems().Find(t.Context(), "app", harness.Search{First: *first, Shrink: -1})
	if err != nil {
		t.Fatal(err)
	}
	if want := harness.KindNotLinearizable; f == nil || f.Kind != want {
		t.Fatalf("Find(app) = %v, want %s", f, want)
	}
	t.Logf("found after %d cases: %s", f.Cases, f.Smallest.Describe())
}

// Before its search, Test runs the cases of the system in testdata/harness.
func TestFixedLeaderPasses(t *testing.T) {
	for _, name := range []string{"fixed", "remote-fixed"} {
		t.Run(name, func(t *testing.T) { systems().Test(t, name, harness.Search{First: *first, Last: *first + *cases - 1}) })
	}
}

func TestVariantsWithABugFail(t *testing.T) {
	for _, want := range []struct{ file, system, kind string }{
		{"testdata/hung-agent.yaml", "app", harness.KindNotLinearizable},
		{"testdata/hung-agent.yaml", "uncached", harness.KindNotExclusive},
		{"testdata/cut-off.yaml", "remote", harness.KindNotLinearizable},
	} {
		c, err := harness.Load(want.file)
		if err != nil {
			t.Fatal(err)
		}
		c.System = want.system
		r, err := systems().Run(t.Context(), c)
		if kind, _, _ := strings.Cut(r.Problem, ":"); err != nil || kind != want.kind || len(r.Caveats) > 0 {
			t.Errorf("Run(%s, %s): problem = %q, caveats = %q, %v; want the kind %q, and no caveats",
				want.file, want.system, r.Problem, r.Caveats, err, want.kind)
		}
	}
}
