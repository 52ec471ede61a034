package leader

import (
	"context"
	"time"

	"tribune/impl/fsm"
	"tribune/impl/kv"
)

// tombstoneTTL is the time for which deletions and lost locks are kept (Consul's default). A server
// that loads a lost lock from a snapshot restarts its lock-delay.
const tombstoneTTL = 15 * time.Minute

// tombstones removes old deletions and lost locks from the KV store. They have an index but no
// time, so the duty records when the state reached certain indexes.
type tombstones struct {
	*Duties
	reached []mark
}

type mark struct {
	at    time.Time
	index uint64
}

func newTombstones(d *Duties) *tombstones { return &tombstones{Duties: d} }

// due records the latest index, and returns the index up to which all entries are older than
// tombstoneTTL, 0 if there is none.
func (t *tombstones) due(now time.Time, latest uint64) uint64 {
	if n := len(t.reached); latest > 0 && (n == 0 || t.reached[n-1].index < latest) {
		t.reached = append(t.reached, mark{now, latest})
	}
	var due uint64
	for len(t.reached) > 0 && now.Sub(t.reached[0].at) >= tombstoneTTL {
		due = t.reached[0].index
		t.reached = t.reached[1:]
	}
	return due
}

// remove commits the removal of expired tombstones and lost locks.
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
		t.reached = append([]mark{{time.Now().Add(-tombstoneTTL), due}}, t.reached...) // retry at the next run
		return false
	}
	return true
}
