package draw_test

import (
	"slices"
	"strings"
	"testing"

	"tribune/internal/testenv"
	"tribune/scenarios/plan/draw"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
)

func TestVariationsKeepTheSituation(t *testing.T) { checkVariations(t, 30) }

func TestLongVariationsKeepTheSituation(t *testing.T) {
	testenv.Long(t)
	picked, varied := checkVariations(t, 300)
	if len(picked) < 50 || varied < 50 {
		t.Errorf("300 seeds pick %d scenarios and vary the faults %d times, want at least 50 of each", len(picked), varied)
	}
}

// checkVariations checks the variations of the first seeds. It returns the names of the scenarios that they pick, and
// the number of variations whose faults differ from the original's.
func checkVariations(t *testing.T, seeds uint64) (picked map[string]bool, varied int) {
	storm := load(t, "storm.yaml")
	storm.Focus = "variation"
	sameAim := func(a, b spec.Fault) bool { return a.At == b.At && a.On == b.On && a.Target == b.Target }
	picked = map[string]bool{}
	for seed := range seeds {
		s := draw.Variation(storm, seed)
		name, _, _ := strings.Cut(strings.TrimPrefix(s.About, "A variation of "), ".")
		picked[name] = true
		original := load(t, name+".yaml")
		s.Storm = false // it is a generated case now, not the file of a storm
		if err := format.Check(s); err != nil {
			t.Errorf("seed %d: Check() of the variation of %s = %v, want nil", seed, name, err)
		}
		isVaried := !slices.Equal(s.Faults, original.Faults)
		if !slices.EqualFunc(s.Faults, original.Faults, sameAim) || isVaried && draw.Sensitive(original) {
			t.Errorf("seed %d: faults = %v, want those of %s, %v", seed, s.Faults, name, original.Faults)
		}
		if isVaried {
			varied++
		}
	}
	for _, name := range []string{"canary", "stale-lease", "lock-holder-paused", "rollback"} {
		if picked[name] {
			t.Errorf("a storm varies %s, want it left out", name)
		}
	}
	return picked, varied
}
