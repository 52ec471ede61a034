package linearizability

import (
	"cmp"
	"slices"
)

// Writes with an unknown outcome that have the same effect, such as the deletes that a full disk has failed, are
// interchangeable: each may take effect at any time after its call. So if there is a valid order, there is one that has
// them in the order of their calls. The search tries only that one, instead of each subset of them.

// A turn is the place of a write among those that it is interchangeable with. The zero value is for any other operation.
type turn struct {
	group int // from 0
	place int // from 1
}

// effect is all that the model reads of a write with an unknown outcome.
type effect struct {
	kind  Kind
	value string
	index uint64
}

func effectOf(o Op) effect {
	e := effect{kind: o.Kind}
	if o.Kind == Put || o.Kind == CAS {
		e.value = o.Value
	}
	if o.Kind == CAS || o.Kind == DeleteCAS {
		e.index = o.Index
	}
	return e
}

// turnsOf returns the turn of each operation in a key's history.
func turnsOf(history []Op) []turn {
	var effects []effect // in the order of the history, so that each search numbers the groups alike
	writes := map[effect][]int{}
	for i, o := range history {
		if o.Outcome != Unknown || o.Kind == Get {
			continue
		}
		e := effectOf(o)
		writes[e] = append(writes[e], i)
		if len(writes[e]) == 2 { // a single write needs no turn
			effects = append(effects, e)
		}
	}
	turns := make([]turn, len(history))
	for group, e := range effects {
		slices.SortStableFunc(writes[e], func(a, b int) int { return cmp.Compare(history[a].Call, history[b].Call) })
		for before, i := range writes[e] {
			turns[i] = turn{group, before + 1}
		}
	}
	return turns
}

// turnsTaken has, for each group, the number of its writes that the search has ordered. It ends at the last group that has any.
type turnsTaken []int

// after returns the counts after a turn, and reports whether that turn is due. It does not change t, which earlier states
// of the search share.
func (t turnsTaken) after(next turn) (turnsTaken, bool) {
	if next == (turn{}) {
		return t, true
	}
	taken := 0
	if next.group < len(t) {
		taken = t[next.group]
	}
	if next.place != taken+1 {
		return nil, false
	}
	counts := make(turnsTaken, max(len(t), next.group+1))
	copy(counts, t)
	counts[next.group]++
	return counts, true
}
