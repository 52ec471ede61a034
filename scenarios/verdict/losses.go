package verdict

import (
	"slices"
	"time"

	"tribune/linearizability"
	"tribune/scenarios/outage"
)

// keptHistory returns the KV operations as the checks may rely on them, given r.Losses. A write within a loss may or may not
// have taken effect, and a read there shows nothing. All writes before a loss must still be there after it.
func (r *Result) keptHistory() []linearizability.Op {
	if len(r.Losses) == 0 {
		return r.History
	}
	var kept []linearizability.Op
	for _, o := range r.History {
		inLoss := slices.ContainsFunc(r.Losses, func(l outage.Span) bool { return o.Return >= l.From && o.Call <= l.To })
		isRead := o.Kind == linearizability.Get
		isConditional := o.Kind == linearizability.CAS || o.Kind == linearizability.DeleteCAS
		switch {
		case isRead && o.Mode != "consistent" && o.Return >= r.firstLoss():
			continue // a server that lags may show lost writes at any later time
		case !inLoss || o.Outcome != linearizability.OK:
		case isRead || isConditional && !o.Done:
			continue
		default:
			o.Outcome = linearizability.Unknown
			o.Done = false
		}
		kept = append(kept, o)
	}
	return kept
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
