package audit

import (
	"io"
	"os"
	"testing"
	"time"

	"tribune/internal/testenv"
	"tribune/scenarios/cluster"
	"tribune/scenarios/spec"
	"tribune/scenarios/suite/canary"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/base"
	"tribune/sim"
	"tribune/sim/launch"
)

// TestMain rebuilds the test binary with the deterministic runtime.
func TestMain(m *testing.M) {
	launch.ChildMain(map[string]launch.Main{
		"canaries": plant(canaries()),
	})
	if testenv.IsLong() { // only the canaries need this build
		launch.Ensure("tribune/scenarios/workload/audit", true)
	}
	os.Exit(m.Run())
}

// plant returns a program that runs each case in a cluster without agents, and writes the violations by name.
func plant(cases map[string]func(*base.Env)) launch.Main {
	return func(_ []byte, out io.Writer) {
		canary.World(out, func(w *sim.World) map[string][]string {
			c := cluster.New(w, spec.NewPlan(spec.Defaults(), 1))
			all := map[string]func(){}
			for name, run := range cases {
				all[name] = func() { run(base.New(c, cluster.NewMonitor(c), nil)) }
			}
			return canary.Plant(w, all)
		})
	}
}

func TestLongEachInvariantRejectsItsCanary(t *testing.T) {
	testenv.Long(t)
	found, err := canary.Result[map[string][]string](t.Context(), "canaries")
	if err != nil {
		t.Fatal(err)
	}
	calls, err := canary.Calls([]string{".", "../../spec/invariant"}, "Violate")
	if err != nil || len(calls) == 0 {
		t.Fatalf("Calls() = %v, %v; want the checks of this package", calls, err)
	}
	for _, missing := range canary.Missing(calls, found) {
		t.Error(missing)
	}
	for name, violations := range found {
		if len(violations) == 0 {
			t.Errorf("canary %q: no violation reported, want at least one", name)
		}
	}
}

func canaries() map[string]func(*base.Env) {
	audit := func(steps func(*auditor)) func(*base.Env) {
		return func(r *base.Env) {
			a := &auditor{Env: r}
			steps(a)
			(&Runner{Env: r}).recordResult(a.err)
		}
	}
	return map[string]func(*base.Env){
		"audit":           audit(func(a *auditor) { a.equal("tags", []string{"a"}, []string{"b"}) }),
		"audit, too late": audit(func(a *auditor) { a.within(0, "it ends", func() bool { return false }) }),
		"audit, too early": audit(func(a *auditor) {
			a.await(a.World.Now(), expectation{"it ends", time.Second, time.Minute, func() bool { return true }})
		}),
		"audit, unfinished": func(r *base.Env) { (&Runner{Env: r, running: "grace"}).Settle(&verdict.Recovered{}) },
	}
}
