package isolation

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/linearizability"
)

// arbitraryHistory returns a tiny history that comes from no database. Its reads find nothing or any value of their key, even from
// the future. Some of these histories are malformed.
func arbitraryHistory(seed uint64) []Txn {
	rng := rand.New(rand.NewPCG(seed, 4))
	keys := 1 + rng.IntN(2)
	var written [tinyKeys][]string
	history := make([]Txn, 2+rng.IntN(4))
	for i := range history {
		t := &history[i]
		t.Session = rng.IntN(3)
		t.Call = time.Duration(1 + rng.IntN(20))
		t.Return = t.Call + time.Duration(rng.IntN(5))
		t.Outcome = []linearizability.Outcome{ok, ok, ok, ok, unknown, failed}[rng.IntN(6)]
		if rng.IntN(5) == 0 {
			t.Settled = t.Call - time.Duration(rng.IntN(2))
		}
		for j := range 1 + rng.IntN(3) {
			k := rng.IntN(keys)
			s := Step{Action: []Action{Get, Get, Put, Put, Delete}[rng.IntN(5)], Key: tinyKey(k)}
			if s.Action == Delete && j == 0 {
				s.Action = Get
			}
			if s.Action == Put {
				s.Value = fmt.Sprintf("%d.%d", i, j)
				written[k] = append(written[k], s.Value)
			}
			t.Steps = append(t.Steps, s)
		}
	}
	slices.SortStableFunc(history, func(a, b Txn) int { return cmp.Or(cmp.Compare(a.Call, b.Call), cmp.Compare(a.Return, b.Return)) })
	for i := range history {
		history[i].ID = i // the oracle orders a session by it
		for j := range history[i].Steps {
			if s := &history[i].Steps[j]; s.Action == Get {
				choices := append([]string{""}, written[slot(s.Key)]...)
				s.Value = choices[rng.IntN(len(choices))]
			}
		}
	}
	return history
}

func TestNoArbitraryHistoryIsAFalseAlarm(t *testing.T) {
	const historiesPerCheck = 50
	rapid.Check(t, func(t *rapid.T) {
		first := rapid.Uint64().Draw(t, "seed") * historiesPerCheck
		for i := range uint64(historiesPerCheck) {
			history := arbitraryHistory(first + i)
			for _, rules := range allRules() {
				r, _ := Check(history, rules) // a malformed history is undecided
				if r.Verdict == linearizability.Violated && isPossible(history, rules, true) {
					t.Fatalf("Check(%+v) raises a false alarm: %s\nin the history%s", rules, firstText(r), show(history))
				}
			}
		}
	})
}
