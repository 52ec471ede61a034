package leader

import (
	"context"
	"time"

	"tribune/impl/fsm"
	"tribune/impl/fsm/kv"
)

// tombstoneTTL is the age after which the leader removes tombstones and lock-delay records (Consul's default).
const tombstoneTTL = 15 * time.Minute

// tombstones removes old tombstones and lock-delay records from the KV store. They have an index but no
// time, so the duty records when the state reached certain indexes.
type tombstones struct {
	*Duties
	marks []mark
}

// mark records that the state had reached an index at a time.
type mark struct {
	at    time.Time
	index uint64
}

func newTombstones(d *Duties) *tombstones { return &tombstones{Duties: d} }

// due adds a mark for the index latest, unless it is 0 or does not exceed the last mark's. It then drops the marks
// that are at least tombstoneTTL old, and returns the index of the last one that it dropped, or 0 if there is none.
func (t *tombstones) due(now time.Time, latest uint64) uint64 {
	if n := len(t.marks); latest > 0 && (n == 0 || t.marks[n-1].index < latest) {
		t.marks = append(t.marks, mark{now, latest})
	}
	var due uint64
	for len(t.marks) > 0 && now.Sub(t.marks[0].at) >= tombstoneTTL {
		due = t.marks[0].index
		t.marks = t.marks[1:]
	}
	return due
}

// remove commits the removal of expired tombstones and lock-delay records.
func (t *tombstones) remove(ctx context.Context) (done bool) {
	latest, err := kv.LastReapable(t.State.Read())
	if err != nil {
		t.Logger.Error("could not read the tombstones", "error", err)
		return false
	}
	due := t.due(time.Now(), latest)
	if due == 0 {
		return true
	}
	if err := t.commit(ctx, fsm.TombstoneType, fsm.ReapRequest{UpTo: due}); err != nil {
		if ctx.Err() == nil {
			t.Logger.Warn("could not remove old tombstones", "error", err)
		}
		t.marks = append([]mark{{time.Now().Add(-tombstoneTTL), due}}, t.marks...) // retry at the next run
		return false
	}
	return true
}
