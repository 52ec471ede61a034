package harness

import (
	"testing"
	"time"

	"tribune/linearizability"
	"tribune/sim/simdisk"
)

func TestLossesBeforeTheProblemAreListed(t *testing.T) {
	r := Result{Anomalies: []linearizability.Anomaly{{At: 2 * time.Second}}}
	r.observed.Losses = []powerLoss{
		{At: time.Second, Node: "a", Losses: simdisk.Losses{{What: "the file /x"}, {What: "the file /y"}}},
		{At: 3 * time.Second, Node: "b", Losses: simdisk.Losses{{What: "the file /z"}}},
	}
	want := "all that a lost at 1.000 s:\n  the file /x\n  the file /y\n"
	if got := r.describeLosses(); got != want {
		t.Errorf("describeLosses() = %q, want %q", got, want)
	}
}
