//go:build interop

package main

import (
	"flag"
	"testing"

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
	all["app"] = harness.WithTribune(application(sim.Main{Func: main}))
	all["uncached"] = harness.WithTribune(application(sim.Main{Func: main, Args: []string{"-cache=false"}}))
	return all
}

// application returns two instances of the service, and their clients.
func application(m sim.Main) harness.System {
	return harness.System{Nodes: []string{"a", "b"}, Main: func(string) sim.Main { return m }, Workload: harness.HTTP{Port: 8080}}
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

func TestUncachedLeaderPasses(t *testing.T) {
	systems().Test(t, "uncached", harness.Search{First: *first, Last: *first + *cases - 1})
}

func TestLeaderThatIsCutOff(t *testing.T) {
	c, err := harness.Load("testdata/cut-off.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for system, wantProblem := range map[string]bool{"app": true, "uncached": false} {
		c.System = system
		if r, err := systems().Run(t.Context(), c); err != nil || (r.Problem != "") != wantProblem {
			t.Errorf("Run(%s): problem = %q, %v; want a problem: %v", system, r.Problem, err, wantProblem)
		}
	}
}
