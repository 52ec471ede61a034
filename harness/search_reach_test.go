package harness

import (
	"testing"
	"time"

	"tribune/linearizability"
)

func TestReachHasTheHighestFigures(t *testing.T) {
	receipt := linearizability.Op{Kind: "dequeue", Seen: "m", Found: true}
	var all reach
	all.add(Result{Healed: 20 * time.Minute, observed: observations{Written: volume{Writes: 12_000, Bytes: 100_000, Largest: 12}}})
	all.add(Result{
		Healed: time.Minute, History: []linearizability.Op{receipt, receipt},
		observed: observations{Written: volume{Writes: 400, Bytes: 10<<20 + 1, Largest: 128 << 10}, Details: make([]opDetail, 2)},
	})
	const want = "at most 20m0s of faults, 12000 writes, 11 MiB in all, 128 KiB at once, 1 repeated receipt in one case; " +
		"what the program does only beyond that is untested"
	if got := all.String(); got != want {
		t.Errorf("String() = %q, want %q", got, want)
	}
}
