package linearizability

import (
	"slices"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"pgregory.net/rapid"
)

// hasOrder reports whether the operations can follow a state in some order. It tries all of them, and takes no shortcut.
func hasOrder(state entry, pending []Op) bool {
	if !slices.ContainsFunc(pending, func(o Op) bool { return o.Outcome == OK }) {
		return true // the rest never takes effect
	}
	for i, o := range pending {
		precedes := func(other Op) bool { return other.Outcome == OK && other.Return < o.Call }
		if slices.ContainsFunc(pending, precedes) {
			continue
		}
		rest := slices.Delete(slices.Clone(pending), i, i+1)
		for _, next := range state.step(o) {
			if hasOrder(next, rest) {
				return true
			}
		}
	}
	return false
}

// drawOp draws from so few values and indexes that many writes are interchangeable.
func drawOp(t *rapid.T) Op {
	o := Op{
		Kind:    rapid.SampledFrom([]Kind{Delete, Get, Put, Get, Delete, DeleteCAS, CAS}).Draw(t, "kind"),
		Outcome: OK,
		Call:    time.Duration(rapid.IntRange(0, 12).Draw(t, "call")),
	}
	value := rapid.SampledFrom([]string{"a", "b"}).Draw(t, "value")
	index := rapid.Uint64Range(0, 2).Draw(t, "index")
	switch {
	case o.Kind != Get:
		o.Value = value
		o.Index = index
		if rapid.IntRange(0, 3).Draw(t, "response") < 3 {
			o.Outcome = Unknown
			return o
		}
		o.Done = rapid.Bool().Draw(t, "done")
	case rapid.Bool().Draw(t, "found"):
		o.Found = true
		o.Seen = value
		o.SeenAt = index
	}
	o.Return = o.Call + time.Duration(rapid.IntRange(0, 2).Draw(t, "duration"))
	return o
}

func TestTurnsChangeNoVerdict(t *testing.T) {
	histories := rapid.SliceOfN(rapid.Custom(drawOp), 4, 8)
	withTurns := map[Verdict]int{}
	rapid.Check(t, func(t *rapid.T) {
		for range 30 { // few histories depend on the order of two turns
			history := histories.Draw(t, "history")
			want := Violated
			if hasOrder(entry{}, history) {
				want = Holds
			}
			if got := porcupine.CheckOperations(registerModel(), operations(history)); got != (want == Holds) {
				t.Fatalf("the search of %+v finds an order: %t, but by brute force the verdict is %s", history, got, want)
			}
			if got := Check(history, DefaultBudget).Verdict; got != want {
				t.Fatalf("Check(%+v) = %s, but by brute force the verdict is %s", history, got, want)
			}
			if slices.ContainsFunc(turnsOf(history), func(t turn) bool { return t.place > 0 }) {
				withTurns[want]++
			}
		}
	})
	if min(withTurns[Holds], withTurns[Violated]) == 0 {
		t.Errorf("the verdicts of the histories with turns are %v, want some of each", withTurns)
	}
}

func TestInterchangeableWritesKeepTheSearchShort(t *testing.T) {
	const writes = 100
	for _, lost := range []Op{{Kind: Delete}, {Kind: DeleteCAS, Index: 5}, {Kind: Put, Value: "b"}, {Kind: CAS, Value: "b", Index: 5}} {
		history := []Op{
			{Kind: Put, Value: "a", Outcome: OK, Call: 0, Return: 1},
			{Kind: Get, Found: true, Seen: "a", SeenAt: 5, Outcome: OK, Call: 2, Return: 3},
		}
		lost.Outcome = Unknown
		for i := range time.Duration(writes) {
			lost.Call = 10 + i
			history = append(history, lost)
		}
		history = append(history,
			Op{Kind: Get, Found: true, Seen: "a", SeenAt: 5, Outcome: OK, Call: 1000, Return: 1001},
			Op{Kind: Get, Found: lost.Value != "", Seen: lost.Value, Outcome: OK, Call: 1002, Return: 1003})
		if got := Check(history, 10*writes*writes).Verdict; got != Holds {
			t.Errorf("Check() with %d times %s = %s, want holds", writes, describe(lost), got)
		}
	}
}
