package harness_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"tribune/harness"
	"tribune/harness/testdata/planted"
	"tribune/internal/testenv"
	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/explore"
	"tribune/sim/nemesis"
)

const plantedPackage = "tribune/harness/testdata/planted"

// plantedSystems returns systems that run the deliberately buggy programs of package planted, with no-op clients.
func plantedSystems() harness.Systems {
	system := func(programs ...sim.Program) harness.System {
		return harness.System{
			Nodes:   []string{"a", "b"}[:len(programs)],
			Program: func(node string) sim.Program { return programs[node[0]-'a'] },
			Clients: 1, Every: time.Second, Settle: time.Second,
			Generate: func(*harness.Client) linearizability.Op { return linearizability.Op{Kind: linearizability.Get} },
			Do:       func(context.Context, *harness.Client, *linearizability.Op) error { return nil },
			Check:    func([]linearizability.Op) string { return "" },
			Faults:   nemesis.Mix{Kinds: []string{"kill", "pause", "partition", "slow-link", "clock-jump"}},
		}
	}
	return harness.Systems{
		"window":               system(planted.Window),
		"repair":               system(planted.Repair),
		"three-steps":          system(planted.ThreeSteps(100)),
		"five-steps":           system(planted.FiveSteps),
		"three-likelier-steps": system(planted.ThreeSteps(40)),
		"standby":              system(planted.Standby("10.0.0.2"), planted.Standby("10.0.0.1")),
	}
}

// BenchmarkSearch logs the processor time that each kind of search needs to find each planted bug. Each iteration
// searches a different range of cases, so set the number of iterations, as in -benchtime 7x.
func BenchmarkSearch(b *testing.B) {
	cover := []string{plantedPackage}
	// Build the program with coverage counters before the measurements.
	if _, err := systems().Find(b.Context(), "window", harness.Search{Last: 1, Cover: cover}); err != nil {
		b.Fatal(err)
	}
	for _, system := range []string{"window", "repair", "three-steps", "standby", "five-steps"} {
		maxCases := uint64(600) // maximum number of cases per search
		if system == "five-steps" {
			maxCases = 1500
		}
		for _, kind := range []struct {
			name   string
			search harness.Search
		}{
			{"unguided", harness.Search{Unguided: true}},
			{"default", harness.Search{}},
			{"branch", harness.Search{Branch: true}},
			{"branch-cover", harness.Search{Branch: true, Cover: cover}},
		} {
			b.Run(system+"/"+kind.name, func(b *testing.B) {
				var costs explore.Costs
				for b.Loop() {
					o := kind.search
					o.First = uint64(len(costs))*maxCases + 1
					o.Last, o.Shrink, o.Parallel = o.First+maxCases-1, -1, 1
					cost, err := explore.Measure(func() (int, bool, error) {
						f, err := systems().Find(b.Context(), system, o)
						if f == nil {
							return int(maxCases), false, err
						}
						return f.Cases, true, err
					})
					if err != nil {
						b.Fatal(err)
					}
					costs = append(costs, cost)
				}
				b.Log(costs)
			})
		}
	}
}

// The shrunk case must also fail in the binary without coverage counters.
func TestLongBranchesAndCoverageFindADeepBug(t *testing.T) {
	testenv.Long(t)
	// Whether a branch or another case finds the bug first is a matter of chance, and can change with the runtime.
	const searches, maxCases = 30, 200
	for i := range uint64(searches) {
		f, err := systems().Find(t.Context(), "three-likelier-steps", harness.Search{
			First: i*maxCases + 1, Last: (i + 1) * maxCases, Parallel: 1, Branch: true, Cover: []string{plantedPackage},
		})
		if err != nil {
			t.Fatal(err)
		}
		if f == nil || len(f.Found.Branches) == 0 {
			continue
		}
		t.Logf("search %d found the bug in a branch, after %d cases", i+1, f.Cases)
		r, err := systems().Run(t.Context(), loadCase(t, string(f.File())))
		if want := "the third step breaks"; err != nil || !strings.Contains(r.Problem, want) {
			t.Errorf("Run() of\n%s\nproblem = %q, %v; want %q in it", f.File(), r.Problem, err, want)
		}
		return
	}
	t.Errorf("Find(three-likelier-steps) returned no finding with branches in %d searches, want at least one", searches)
}
