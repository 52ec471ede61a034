package draw_test

import (
	"slices"
	"strings"
	"testing"

	"tribune/scenarios/draw"
	"tribune/scenarios/format"
	"tribune/scenarios/spec"
)

func TestVariationsKeepTheSituation(t *testing.T) {
	storm := load(t, "storm.yaml")
	storm.Focus = "variation"
	sameAim := func(a, b spec.Fault) bool { return a.At == b.At && a.On == b.On && a.Target == b.Target }
	picked, varied := map[string]bool{}, 0
	for seed := range uint64(300) {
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
	if len(picked) < 50 || varied < 50 {
		t.Errorf("300 seeds pick %d scenarios and vary the faults %d times, want at least 50 of each", len(picked), varied)
	}
	for _, name := range []string{"canary", "stale-lease", "lock-holder-paused", "rollback"} {
		if picked[name] {
			t.Errorf("a storm varies %s, want it left out", name)
		}
	}
}
