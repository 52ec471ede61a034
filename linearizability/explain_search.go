package linearizability

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

// reduction is a set of operations without a valid order, to be minimized. It is reduced in two ways:
// by cutting the history at a moment, which gives pending operations an unknown outcome, and by
// removing operations on which no other depends. Both preserve linearizability, so if the reduced set
// is not linearizable, neither is the original.
type reduction struct {
	ops        []int                             // indexes into the history
	id         func(i int) int                   // the ID of an operation
	callTime   func(i int) time.Duration         // the call time of an operation
	returnTime func(i int) (time.Duration, bool) // the return time; false if the outcome is unknown
	// check returns porcupine's result for the operations as known at a time.
	check func(ops []int, at time.Duration, limit time.Duration) porcupine.CheckResult
	// removable returns the operations of a set that can be removed.
	removable func(ops []int) []int
}

// reduce returns a small set of operations without a valid order, and the operation that
// completes the contradiction. At the timeout it returns the smallest set so far, or false
// if it has not found one yet.
func (r reduction) reduce(timeout time.Duration) (set []int, last int, ok bool) {
	deadline := time.Now().Add(timeout)
	impossible := func(ops []int, at time.Duration) bool {
		remaining := time.Until(deadline)
		return remaining > 0 && r.check(ops, at, remaining) == porcupine.Illegal
	}
	var completed []int
	for _, i := range r.ops {
		if _, returned := r.returnTime(i); returned {
			completed = append(completed, i)
		}
	}
	slices.SortFunc(completed, func(a, b int) int {
		ta, _ := r.returnTime(a)
		tb, _ := r.returnTime(b)
		return int(ta - tb)
	})
	// Binary search for the first return after which no order is valid.
	low := 0
	high := len(completed)
	for low < high {
		middle := (low + high) / 2
		at, _ := r.returnTime(completed[middle])
		if impossible(r.calledBy(at), at) {
			high = middle
		} else {
			low = middle + 1
		}
	}
	if low == len(completed) {
		return nil, 0, false
	}
	last = completed[low]
	at, _ := r.returnTime(last)
	set = r.calledBy(at)
	for _, size := range []int{len(set) / 2, len(set) / 4, len(set) / 8, len(set) / 16, len(set) / 32, 1} {
		removable := slices.DeleteFunc(r.removable(set), func(i int) bool { return i == last })
		for chunk := range slices.Chunk(removable, max(size, 1)) {
			smaller := slices.DeleteFunc(slices.Clone(set), func(i int) bool { return slices.Contains(chunk, i) })
			if impossible(smaller, at) {
				set = smaller
			}
		}
	}
	return set, last, true
}

// calledBy returns the operations called by a time.
func (r reduction) calledBy(at time.Duration) []int {
	var ops []int
	for _, i := range r.ops {
		if r.callTime(i) <= at {
			ops = append(ops, i)
		}
	}
	return ops
}

// anomalies reduces the set and describes the result as one NoOrder anomaly.
func (r reduction) anomalies(key string, limit time.Duration, describe func(i int) string) []Anomaly {
	set, last, ok := r.reduce(limit)
	if !ok {
		return []Anomaly{{
			Kind: NoOrder,
			Key:  key,
			Text: "no valid order exists for the operations on " + key +
				"; the search for a small contradicting set took too long",
		}}
	}
	ops := append([]int{last}, slices.DeleteFunc(slices.Clone(set), func(i int) bool { return i == last })...)
	// A set is large if its writes cannot be removed. Then the latest ones have made the state that last contradicts.
	const maxShown = 4
	others := slices.SortedStableFunc(slices.Values(ops[1:]), func(a, b int) int {
		return cmp.Compare(r.callTime(a), r.callTime(b))
	})
	omitted := max(len(others)-maxShown, 0)
	var texts []string
	for _, i := range others[omitted:] {
		texts = append(texts, describe(i))
	}
	if omitted > 0 {
		texts = append(texts, fmt.Sprintf("and %d earlier", omitted))
	}
	text := "no valid order exists for this: " + describe(last)
	if len(texts) > 0 {
		text += "; with " + strings.Join(texts, "; ")
	}
	a := Anomaly{Kind: NoOrder, Key: key, At: r.callTime(last), Text: text}
	for _, i := range ops {
		a.Ops = append(a.Ops, r.id(i))
	}
	return []Anomaly{a}
}

// describeCall describes an operation with its client and times.
func describeCall(client int, what string, call, end time.Duration, outcome Outcome) string {
	if outcome == Unknown {
		return fmt.Sprintf("client %d: %s, from %s on", client, what, seconds(call))
	}
	return fmt.Sprintf("client %d: %s, %s to %s", client, what, seconds(call), seconds(end))
}

// findContradiction finds a small set of operations on a key that has no valid order.
func findContradiction(history []Op, ops []int, key string, limit time.Duration) []Anomaly {
	model := registerModel()
	p := reduction{
		ops:        ops,
		id:         func(i int) int { return history[i].ID },
		callTime:   func(i int) time.Duration { return history[i].Call },
		returnTime: func(i int) (time.Duration, bool) { return history[i].Return, history[i].Outcome == OK },
		check: func(ops []int, at, limit time.Duration) porcupine.CheckResult {
			return porcupine.CheckOperationsTimeout(model, operations(simplify(knownAt(history, ops, at))), limit)
		},
		removable: func(ops []int) []int { return removableOps(history, ops) },
	}
	return p.anomalies(key, limit, func(i int) string {
		o := history[i]
		return describeCall(o.Client, describe(o), o.Call, o.Return, o.Outcome)
	})
}

// removableOps returns the reads, each refused CAS or DeleteCAS, and the puts and deletes that no read can have
// observed and that cannot have caused a refusal. If a CAS or DeleteCAS may have taken effect, every write may
// matter, so no put or delete is removable.
func removableOps(history []Op, ops []int) []int {
	var removable []int
	seen := map[string]bool{}
	hasConditional := false
	sawNoEntry := false
	for _, i := range ops {
		o := history[i]
		switch {
		case o.Kind == Get && o.Found:
			seen[o.Seen] = true
		case o.Kind == Get:
			sawNoEntry = true
		case o.Kind != Put && o.Kind != Delete && !o.refused():
			hasConditional = true
		}
	}
	causes := causesOfRefusals(history, ops)
	for _, i := range ops {
		switch o := history[i]; {
		case o.Kind == Get, o.refused():
			removable = append(removable, i)
		case hasConditional, causes[i]:
		case o.Kind == Put && !seen[o.Value], o.Kind == Delete && !sawNoEntry:
			removable = append(removable, i)
		}
	}
	return removable
}

// causesOfRefusals returns the puts and deletes that may have been the latest write when a CAS or DeleteCAS
// was refused.
func causesOfRefusals(history []Op, ops []int) map[int]bool {
	writes := slices.DeleteFunc(slices.Clone(ops), func(i int) bool {
		return history[i].Kind != Put && history[i].Kind != Delete
	})
	causes := map[int]bool{}
	for _, r := range ops {
		refusal := history[r]
		if !refusal.refused() {
			continue
		}
		cutoff := time.Duration(math.MinInt64) // writes that returned earlier were replaced before the refusal
		for _, i := range writes {
			if w := history[i]; w.Outcome == OK && w.Return < refusal.Call {
				cutoff = max(cutoff, w.Call)
			}
		}
		for _, i := range writes {
			if w := history[i]; w.Call <= refusal.Return && (w.Outcome != OK || w.Return >= cutoff) {
				causes[i] = true
			}
		}
	}
	return causes
}

// ExplainTxns is Explain for transactions and the result of CheckTxns.
func ExplainTxns(history []Txn, r Result, limit time.Duration) []Anomaly {
	var all []Anomaly
	groups := groupTxns(history)
	for _, name := range r.Keys {
		ops := groups[name]
		var found []Anomaly
		for _, key := range keysOf(history, ops) {
			found = append(found, keyAnomalies(history, key)...)
		}
		if len(found) == 0 {
			found = txnReduction(history, ops).anomalies(name, limit, func(i int) string {
				t := history[i]
				return describeCall(t.Client, describeTxn(t), t.Call, t.Return, t.Outcome)
			})
		}
		all = append(all, found...)
	}
	return all
}

// keyAnomalies returns the anomalies among the transactions' steps on one key. They are anomalies of the whole
// history, because a linearizable history of transactions is also linearizable for each key.
func keyAnomalies(history []Txn, key string) []Anomaly {
	var ops []Op
	var all []int
	for _, t := range history {
		if t.Outcome == OK && !t.Done || t.Outcome == Failed {
			continue
		}
		written := false
		for _, s := range t.Steps {
			if s.Key != key {
				continue
			}
			o := Op{
				ID:      t.ID,
				Client:  t.Client,
				Key:     key,
				Outcome: t.Outcome,
				Call:    t.Call,
				Return:  t.Return,
				Value:   s.Value,
				Index:   s.Index,
				Found:   s.Found,
				Seen:    s.Seen,
				SeenAt:  s.SeenAt,
			}
			switch s.Verb {
			case StepGet, StepGetOrEmpty:
				o.Kind = Get
				o.Value = ""
			case StepSet:
				o.Kind = Put
			case StepCAS:
				o.Kind = CAS
				o.Done = t.Done
			case StepDelete, StepDeleteCAS:
				o.Kind = Delete
			default:
				continue
			}
			if o.Kind == Get && (written || t.Outcome != OK) {
				continue
			}
			written = written || o.Kind != Get
			all = append(all, len(ops))
			ops = append(ops, o)
		}
	}
	return simpleAnomalies(key, ops, all)
}

func txnReduction(history []Txn, ops []int) reduction {
	model := txnModel(keysOf(history, ops))
	return reduction{
		ops:        ops,
		id:         func(i int) int { return history[i].ID },
		callTime:   func(i int) time.Duration { return history[i].Call },
		returnTime: func(i int) (time.Duration, bool) { return history[i].Return, history[i].Outcome == OK },
		check: func(ops []int, at, limit time.Duration) porcupine.CheckResult {
			var known []Txn
			for _, i := range ops {
				t := history[i]
				if t.Return > at && t.Outcome == OK {
					t.Outcome = Unknown
					t.Done = false
				}
				if t.Outcome == OK || t.writes() {
					known = append(known, t)
				}
			}
			return porcupine.CheckOperationsTimeout(model, txnOperations(known), limit)
		},
		removable: func(ops []int) []int {
			return slices.DeleteFunc(slices.Clone(ops), func(i int) bool {
				t := history[i]
				return t.writes() && (t.Done || t.Outcome == Unknown)
			})
		},
	}
}

// ExplainLock is Explain for a lock and the result of CheckLock.
func ExplainLock(history []LockOp, r Result, limit time.Duration) []Anomaly {
	if len(r.Keys) == 0 {
		return nil
	}
	if found := lockAnomalies(history); len(found) > 0 {
		return truncate(found)
	}
	var ops []int
	for i, o := range history {
		if o.Outcome == OK || o.Outcome == Unknown && (o.Kind == LockAcquire || o.Kind == LockRelease) {
			ops = append(ops, i)
		}
	}
	p := reduction{
		ops:        ops,
		id:         func(i int) int { return history[i].ID },
		callTime:   func(i int) time.Duration { return history[i].Call },
		returnTime: func(i int) (time.Duration, bool) { return history[i].Return, history[i].Outcome == OK },
		check: func(ops []int, at, limit time.Duration) porcupine.CheckResult {
			var known []LockOp
			for _, i := range ops {
				o := history[i]
				if o.Return > at && o.Outcome == OK {
					o.Outcome = Unknown
					o.Done = false
					o.Gone = false
					o.Holder = ""
					o.Token = 0
				}
				known = append(known, o)
			}
			all, facts := lockCalls(known)
			return porcupine.CheckOperationsTimeout(lockModel(facts), withEndOfHistory(all), limit)
		},
		removable: func(ops []int) []int {
			return slices.DeleteFunc(slices.Clone(ops), func(i int) bool {
				o := history[i]
				return o.Kind != LockRead && o.Kind != LockRenew &&
					(o.Done || o.Gone || o.Outcome == Unknown || o.Kind == LockDestroy)
			})
		},
	}
	return p.anomalies("lock", limit, func(i int) string {
		o := history[i]
		return describeCall(o.Client, describeLockOp(o), o.Call, o.Return, o.Outcome)
	})
}

// lockAnomalies finds pairs of operations that contradict each other.
func lockAnomalies(history []LockOp) []Anomaly {
	var all []Anomaly
	add := func(kind AnomalyKind, i, j int, format string, args ...any) {
		if len(all) <= maxAnomalies {
			all = append(all, Anomaly{
				Kind: kind,
				Key:  "lock",
				At:   history[i].Call,
				Ops:  []int{history[i].ID, history[j].ID},
				Text: fmt.Sprintf(format, args...),
			})
		}
	}
	holderRead := map[uint64]int{} // by token: the first read that saw a holder
	endProof := map[string]int{}   // by session: the first operation that proves its end
	highest := -1                  // the completed read with the highest token
	order := make([]int, len(history))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return int(history[a].Return - history[b].Return) })
	for _, i := range order {
		o := history[i]
		if o.Outcome != OK {
			continue
		}
		session := o.Session
		if o.Kind == LockRead {
			session = o.Holder
			if h := highest; h >= 0 && history[h].Return < o.Call && history[h].Token > o.Token {
				add(TokenWentBack, i, h, "client %d saw the lock at %s with token %d; client %d had seen token %d by %s", o.Client,
					seconds(o.Call), o.Token, history[h].Client, history[h].Token, seconds(history[h].Return))
			}
			if highest < 0 || history[highest].Token < o.Token {
				highest = i
			}
			if j, ok := holderRead[o.Token]; o.Holder != "" && !ok {
				holderRead[o.Token] = i
			} else if o.Holder != "" && history[j].Holder != o.Holder {
				add(TwoHolders, i, j, "client %d saw at %s that session %s holds the lock with token %d, "+
					"and client %d had seen at %s that session %s does",
					o.Client, seconds(o.Call), shortID(o.Holder), o.Token,
					history[j].Client, seconds(history[j].Call), shortID(history[j].Holder))
			}
		}
		alive := o.Kind == LockRead && o.Holder != "" || o.Done && (o.Kind == LockRenew || o.Kind == LockAcquire)
		ended := o.Gone || o.Kind == LockDestroy || o.Kind == LockRenew && !o.Done
		if j, ok := endProof[session]; ok && alive && history[j].Return < o.Call {
			add(DeadSession, i, j, "client %d saw at %s that session %s is alive (%s); it had ended by %s, as client %d saw",
				o.Client, seconds(o.Call), shortID(session), o.Kind, seconds(history[j].Return), history[j].Client)
		} else if !ok && ended {
			endProof[session] = i
		}
	}
	return all
}

func shortID(session string) string { return session[:min(len(session), 8)] }

// Focus tries to shorten a history of more than maxVisualizedOps operations, but keeps its last visualizedWindow.
const (
	maxVisualizedOps = 600
	visualizedWindow = 2 * time.Second
)

// Focus returns a result for the first anomaly's key, with a smaller visualization. Its history ends where the
// anomalies prove the contradiction and, if it is still long, omits reads and unobserved writes from long before
// that. Focus checks the smaller history again, for up to limit of real time if it has no simple anomaly. It returns the
// original result if it finds no violation, if there are no anomalies, or if the first one names no operations.
func (r Result) Focus(history []Op, anomalies []Anomaly, limit time.Duration) Result {
	if len(anomalies) == 0 || len(anomalies[0].Ops) == 0 {
		return r
	}
	key := anomalies[0].Key
	returned := map[int]time.Duration{} // by ID
	for _, o := range history {
		if o.Outcome == OK {
			returned[o.ID] = o.Return
		}
	}
	named := map[int]bool{} // by ID
	cutoff := time.Duration(math.MaxInt64)
	for _, a := range anomalies {
		var provenAt time.Duration
		for _, id := range a.Ops {
			named[id] = true
			provenAt = max(provenAt, returned[id])
		}
		if a.Key == key && provenAt > 0 {
			cutoff = min(cutoff, provenAt)
		}
	}
	var ops []int
	for i, o := range history {
		if o.Key == key && o.Outcome != Failed && o.Call <= cutoff {
			ops = append(ops, i)
		}
	}
	// Two passes: once reads are removed, the writes that only they observed become removable.
	for pass := 0; pass < 2 && len(ops) > maxVisualizedOps; pass++ {
		removable := removableOps(history, ops)
		ops = slices.DeleteFunc(ops, func(i int) bool {
			_, isRemovable := slices.BinarySearch(removable, i)
			return isRemovable && !named[history[i].ID] && history[i].Return < cutoff-visualizedWindow
		})
	}
	known := knownAt(history, ops, cutoff)
	focused := Result{Verdict: Violated, Ops: len(ops), Keys: []string{key}}
	if isRefuted(key, known) {
		focused.refuted = map[string][]Op{key: known}
		return focused
	}
	model := registerModel()
	result, info := porcupine.CheckOperationsVerbose(model, operations(simplify(known)), limit)
	if result != porcupine.Illegal {
		return r
	}
	focused.checked = map[string]searchResult{key: {model, info}}
	return focused
}

// knownAt returns operations as known at a time: pending writes have an unknown outcome, and
// pending reads are left out.
func knownAt(history []Op, ops []int, at time.Duration) []Op {
	var known []Op
	for _, i := range ops {
		o := history[i]
		if o.Return > at && o.Outcome == OK {
			o.Outcome = Unknown
			o.Done = false
		}
		if o.Kind != Get || o.Outcome == OK {
			known = append(known, o)
		}
	}
	return known
}
