package focus_test

import (
	"testing"

	"tribune/scenarios/plan/focus"
	"tribune/scenarios/spec"
)

func TestEachActionIsRepeated(t *testing.T) {
	f, _ := focus.Named("repeated-actions")
	storm := parse(t, "storm: true")
	mostTimes := map[string]int{} // in one storm, by kind
	for seed := range uint64(400) {
		times := map[string]int{}
		for _, fault := range f.Generate(storm, seed).Faults {
			times[fault.Kind]++
			mostTimes[fault.Kind] = max(mostTimes[fault.Kind], times[fault.Kind])
		}
	}
	for _, k := range spec.Kinds() {
		if got := mostTimes[k.Name]; k.IsAction() && got < 6 {
			t.Errorf("no storm has the action %s more than %d times, want at least 6", k.Name, got)
		}
	}
}
