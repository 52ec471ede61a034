package main

import (
	"os"
	"testing"
	"time"

	"tribune/harness"
	"tribune/sim"
	"tribune/sim/nemesis"
)

func TestMain(m *testing.M) { systems().Main(m) }

// systems describes two nodes that start on the first release. In a repository of its own, Revision would be a tag.
func systems() harness.Systems {
	store := func(env ...string) harness.System {
		return harness.System{
			Nodes:    []string{"a", "b"},
			Main:     func(string) sim.Main { return sim.Main{Func: main, Revision: "testdata/v1", Env: env, Dir: "/data"} },
			Workload: harness.HTTP{Port: 8080},
			Duration: 12 * time.Second,
			Settle:   2 * time.Second,
		}
	}
	return harness.Systems{"renamed": store(), "compatible": store("COMPATIBLE=1")}
}

func TestLongSearchFindsLostWrites(t *testing.T) {
	if os.Getenv("TRIBUNE_LONG") == "" {
		t.Skip("long test; set TRIBUNE_LONG=1")
	}
	f, err := systems().Find(t.Context(), "renamed", harness.Search{Logf: t.Logf})
	if err != nil || f == nil {
		t.Fatalf("Find(renamed) = %v, %v; want a case that loses a write", f, err)
	}
	t.Log(f)
	if faults := f.Smallest.Case.Faults; len(faults) != 1 || faults[0].Kind != nemesis.Upgrade {
		t.Errorf("the smallest case has the faults %+v, want one upgrade", faults)
	}
}

func TestLongCompatibleReleaseLosesNothing(t *testing.T) {
	if os.Getenv("TRIBUNE_LONG") == "" {
		t.Skip("long test; set TRIBUNE_LONG=1")
	}
	systems().Test(t, "compatible", harness.Search{Last: 15})
}

func TestOnlyMixedClustersLoseWrites(t *testing.T) {
	change := func(kind, target string, at time.Duration) nemesis.Fault {
		return nemesis.Fault{Kind: kind, Target: target, At: nemesis.Duration{Duration: at}}
	}
	upgradeAll := change(nemesis.Upgrade, "all", 3*time.Second)
	for _, c := range []struct {
		faults      []nemesis.Fault
		wantProblem bool
	}{
		{nil, false},
		{[]nemesis.Fault{upgradeAll}, false},
		{[]nemesis.Fault{change(nemesis.Upgrade, "a", 3*time.Second)}, true},
		{[]nemesis.Fault{upgradeAll, change(nemesis.Downgrade, "a", 6*time.Second)}, true},
	} {
		r, err := systems().Run(t.Context(), harness.Case{System: "renamed", Seed: 1, Faults: c.faults})
		if err != nil {
			t.Fatal(err)
		}
		if (r.Problem != "") != c.wantProblem {
			t.Errorf("Run() with %+v: problem %q, want a problem: %t", c.faults, r.Problem, c.wantProblem)
		}
	}
}
