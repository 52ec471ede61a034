package harness_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"tribune/harness"
	"tribune/internal/testenv"
	"tribune/linearizability"
	"tribune/sim/nemesis"
)

// unluckyLoss reports a lost value in only a third of the runs that have one, depending on their exact timing.
func unluckyLoss(history []linearizability.Op) string {
	var sum time.Duration
	for _, o := range history {
		sum += o.Return
	}
	if sum%3 == 0 && linearizability.Check(history, linearizability.DefaultBudget).Verdict == linearizability.Violated {
		return "unlucky: a value is lost"
	}
	return ""
}

func TestLongShrinkingRemovesFaultsThatOnlyChangeTiming(t *testing.T) {
	testenv.Long(t)
	f, err := systems().Find(t.Context(), "unlucky", harness.Search{Last: 30})
	if f == nil || err != nil {
		t.Fatalf("Find(unlucky) = %v, %v; want a finding", f, err)
	}
	if got := f.Smallest.Case.Faults; len(got) != 1 || got[0].Kind != "kill" {
		t.Errorf("the %d faults shrank to %+v, want a single kill", len(f.Found.Faults), got)
	}
}

// Shrinking relies on this to remove the faults after a failure.
func TestFaultDoesNotChangeRunBeforeIt(t *testing.T) {
	late := nemesis.Fault{Kind: "pause", Target: "a"}
	late.At.Duration, late.For.Duration = 6*time.Second, time.Second
	var before [2]string
	for i, faults := range [][]nemesis.Fault{nil, {late}} {
		r, err := systems().Run(t.Context(), harness.Case{System: "kv replicas as one copy", Seed: 1, Faults: faults})
		if err != nil {
			t.Fatal(err)
		}
		before[i] = fmt.Sprint(slices.DeleteFunc(r.History, func(o linearizability.Op) bool { return o.Return >= late.At.Duration }))
	}
	if before[0] != before[1] {
		t.Errorf("the history before a pause is\n%s\nwant it as without the pause:\n%s", before[1], before[0])
	}
}
