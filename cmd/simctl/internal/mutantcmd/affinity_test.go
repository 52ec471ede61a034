package mutantcmd

import (
	"cmp"
	"slices"
	"testing"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/cmd/simctl/internal/scoring"
	"tribune/internal/testenv"
	"tribune/scenarios/mutants"
	"tribune/scenarios/plan/draw"
)

func TestAffinityPrefersTheFocusOfAScenario(t *testing.T) {
	const dir = "../../../../scenarios"
	storms, err := findOptions{common: common{dir: dir}, storms: 40}.runs()
	if err != nil {
		t.Fatal(err)
	}
	for file, want := range map[string]string{"leader-naps.yaml": "leases", "bit-rot.yaml": "bit-rot"} {
		of, err := affinity(dir, []mutants.Mutant{{Scenario: file}}, storms)
		if err != nil {
			t.Fatal(err)
		}
		best := slices.MaxFunc(storms, func(a, b scoring.Run) int { return cmp.Compare(of(0, a), of(0, b)) })
		if got := draw.Scenario(best.Order.Scenario, best.Order.Seed).Focus; got != want {
			t.Errorf("the storm with the highest affinity to %s has the focus %s, want %s", file, got, want)
		}
	}
}

func TestLongClosestFocus(t *testing.T) {
	testenv.Long(t)
	const dir = "../../../../scenarios"
	storm, err := cmdline.Load([]string{dir + "/" + stormFile}, 0)
	if err != nil {
		t.Fatal(err)
	}
	for file, want := range map[string]string{"bit-rot.yaml": "bit-rot", "leave-under-loss.yaml": "leaves"} {
		if got, err := closestFocus(dir, mutants.Mutant{Scenario: file}, *storm[0]); got != want || err != nil {
			t.Errorf("closestFocus(%s) = %q, %v; want %q", file, got, err, want)
		}
	}
}
