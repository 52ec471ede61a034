package linearizability

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
)

// arbitraryHistory returns a few operations on one key, with random results.
func arbitraryHistory(r *rand.Rand) []Op {
	kinds := []Kind{Get, Get, Get, Get, Get, Put, Put, CAS, Delete, DeleteCAS}
	var history []Op
	values := 0
	for id := range 2 + r.IntN(9) {
		o := Op{ID: id, Kind: kinds[r.IntN(len(kinds))], Outcome: OK, Call: time.Duration(id + r.IntN(4))}
		o.Return = o.Call + time.Duration(r.IntN(7))
		if o.Kind != Get {
			o.Index = r.Uint64N(3)
			o.Done = r.IntN(2) == 0
			if r.IntN(4) == 0 {
				o.Outcome = Unknown
			}
		}
		if o.Kind == Put || o.Kind == CAS {
			values++
			o.Value = fmt.Sprint(values % 3) // the fourth one repeats
		}
		if seen := r.IntN(values + 1); o.Kind == Get && seen > 0 {
			o.Found = true
			o.Seen = fmt.Sprint(seen % 3)
			o.SeenAt = []uint64{0, uint64(seen), uint64(seen), 2}[r.IntN(4)]
		}
		history = append(history, o)
	}
	return history
}

func TestShortcutsAgreeWithTheSearch(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	model := registerModel()
	var refuted, shortened int
	for range 10_000 {
		history := arbitraryHistory(r)
		holds := porcupine.CheckOperations(model, operations(history))
		if isRefuted("", history) {
			refuted++
			if holds {
				t.Fatalf("isRefuted(%+v) = true, but the search finds an order", history)
			}
		}
		if fewer := withoutImpliedReads(history); len(fewer) < len(history) {
			shortened++
			if got := porcupine.CheckOperations(model, operations(fewer)); got != holds {
				t.Fatalf("withoutImpliedReads(%+v) is linearizable: %t, want %t", history, got, holds)
			}
		}
	}
	if min(refuted, shortened) < 500 {
		t.Errorf("%d histories were refuted and %d shortened, want at least 500 of each", refuted, shortened)
	}
}
