package verdict

import (
	"slices"
	"time"

	"tribune/linearizability"
	"tribune/scenarios/verdict/outage"
)

// keptHistory returns the KV operations as the checks may rely on them, given r.Losses. A write within a loss may or may not
// have taken effect, and a read there shows nothing. All writes before a loss must still be there after it.
//
// Hundreds of writes with an unknown outcome would make a search endless. But a loss leaves each key in one state, so the
// writes whose values nobody reads later are interchangeable. Of those, one put and one delete stand for all.
func (r *Result) keptHistory() []linearizability.Op {
	if len(r.Losses) == 0 {
		return r.History
	}
	informative := slices.DeleteFunc(slices.Clone(r.History), r.showsNothing)
	isRead := map[string]bool{} // by value
	for _, o := range informative {
		if o.Kind == linearizability.Get && o.Found {
			isRead[o.Seen] = true
		}
	}

	type unreadWrite struct {
		loss int
		key  string
		kind linearizability.Kind
	}
	represented := map[unreadWrite]bool{}
	var kept []linearizability.Op
	for _, o := range informative {
		loss := r.lossDuring(o)
		if loss < 0 || o.Outcome != linearizability.OK {
			kept = append(kept, o)
			continue
		}
		o = mayBeLost(o)
		if o.Kind == linearizability.Delete || !isRead[o.Value] {
			group := unreadWrite{loss, o.Key, o.Kind}
			if represented[group] {
				continue
			}
			represented[group] = true
		}
		kept = append(kept, o)
	}
	return kept
}

// lossDuring returns the index of the first loss that overlaps an operation, or -1.
func (r *Result) lossDuring(o linearizability.Op) int {
	return slices.IndexFunc(r.Losses, func(l outage.Span) bool { return o.Return >= l.From && o.Call <= l.To })
}

// showsNothing reports whether an operation has changed nothing, and may have seen a state that was lost.
func (r *Result) showsNothing(o linearizability.Op) bool {
	isRead := o.Kind == linearizability.Get
	isConfirmed := o.Mode == "consistent" || o.Mode == "default" && r.ConfirmsDefaultReads
	if isRead && !isConfirmed && o.Return >= r.firstLoss() {
		return true // a server that lags may show lost writes at any later time
	}
	isConditional := o.Kind == linearizability.CAS || o.Kind == linearizability.DeleteCAS
	isRefused := isConditional && !o.Done
	return (isRead || isRefused) && o.Outcome == linearizability.OK && r.lossDuring(o) >= 0
}

// mayBeLost returns a successful write as a put or a delete with an unknown outcome. It drops the condition, which a lost
// write may have met.
func mayBeLost(o linearizability.Op) linearizability.Op {
	switch o.Kind {
	case linearizability.CAS:
		o.Kind = linearizability.Put
	case linearizability.DeleteCAS:
		o.Kind = linearizability.Delete
	}
	o.Outcome, o.Done, o.Index = linearizability.Unknown, false, 0
	return o
}

// firstLoss returns the time from which writes may be lost. r.Losses must not be empty.
func (r *Result) firstLoss() time.Duration {
	first := r.Losses[0].From
	for _, l := range r.Losses {
		first = min(first, l.From)
	}
	return first
}

// beforeLoss returns the operations that were called before the first loss. Those that returned later have an unknown
// outcome. It is for histories whose search cannot cope with many unknown outcomes. fields selects those of an operation.
func beforeLoss[Op any](r *Result, history []Op, fields func(*Op) (call, ret time.Duration, _ *linearizability.Outcome)) []Op {
	if len(r.Losses) == 0 {
		return history
	}
	var kept []Op
	for _, o := range history {
		call, ret, outcome := fields(&o)
		if ret >= r.firstLoss() && *outcome == linearizability.OK {
			*outcome = linearizability.Unknown
		}
		if call < r.firstLoss() {
			kept = append(kept, o)
		}
	}
	return kept
}

func (r *Result) keptTransactions() []linearizability.Txn {
	return beforeLoss(r, r.Transactions, func(t *linearizability.Txn) (_, _ time.Duration, _ *linearizability.Outcome) {
		return t.Call, t.Return, &t.Outcome
	})
}

func (r *Result) keptLockHistory() []linearizability.LockOp {
	return beforeLoss(r, r.Lock.History, func(o *linearizability.LockOp) (_, _ time.Duration, _ *linearizability.Outcome) {
		return o.Call, o.Return, &o.Outcome
	})
}
