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

// Verb is the kind of a transaction's step.
type Verb string

// The verbs, named as in Consul's transaction API. An entry's index is its ModifyIndex.
const (
	StepSet            Verb = "set"
	StepCAS            Verb = "cas" // set if the entry's index equals Step.Index, or if that is 0 and there is no entry
	StepGet            Verb = "get" // fails if there is no entry
	StepGetOrEmpty     Verb = "get-or-empty"
	StepDelete         Verb = "delete"
	StepDeleteCAS      Verb = "delete-cas"       // delete if the entry's index equals Step.Index, or there is no entry
	StepCheckIndex     Verb = "check-index"      // fails unless the entry's index equals Step.Index
	StepCheckNotExists Verb = "check-not-exists" // fails if there is an entry
)

// Step is one operation of a transaction on one key.
type Step struct {
	Verb  Verb   `json:"verb"`
	Key   string `json:"key"`
	Value string `json:"value,omitempty"`
	Index uint64 `json:"index,omitempty"` // the index that a condition requires

	// The result, if the transaction committed.
	Found  bool   `json:"found,omitempty"`   // the get found an entry
	Seen   string `json:"seen,omitempty"`    // the value that the get returned
	SeenAt uint64 `json:"seen_at,omitempty"` // the entry's index in the step's result; 0 if unknown
}

// Txn is a transaction as its client saw it: all of its steps took effect, or none. All values
// written to a key must differ.
type Txn struct {
	ID      int           `json:"id"` // see Op.ID
	Client  int           `json:"client"`
	Steps   []Step        `json:"steps"`
	Done    bool          `json:"done,omitempty"` // it committed; if Outcome is OK, false means that a step failed
	Outcome Outcome       `json:"outcome"`
	Call    time.Duration `json:"call"`
	Return  time.Duration `json:"return"`
	Error   string        `json:"error,omitempty"`
}

// CheckTxns checks a history of transactions over several keys. Keys that are connected by
// transactions, directly or through other keys, form one object and are checked together, so
// groups should be small. Result.Keys names a group by its keys, joined by "+". The budget is
// for each group. A malformed history is Undecided, as for [Check].
func CheckTxns(history []Txn, budget Budget) Result {
	if err := validateTxns(history); err != nil {
		return Result{Verdict: Undecided, Err: err}
	}
	r := Result{Verdict: Holds, checked: map[string]searchResult{}}
	groups := groupTxns(history)
	for _, name := range sortedKeys(groups) {
		var txns []Txn
		for _, i := range groups[name] {
			txns = append(txns, history[i])
		}
		r.Ops += len(txns)
		r.check(name, txnModel(keysOf(history, groups[name])), txnOperations(txns), budget)
	}
	return r
}

// groupTxns groups transactions by connected keys, and returns their positions in history by group name. It skips
// empty and Failed transactions, and read-only ones with an unknown outcome, since they constrain nothing.
func groupTxns(history []Txn) map[string][]int {
	root := map[string]string{} // union-find over keys
	var find func(string) string
	find = func(key string) string {
		if p, ok := root[key]; ok && p != key {
			root[key] = find(p)
		} else {
			root[key] = key
		}
		return root[key]
	}
	var relevant []int
	for i, t := range history {
		if len(t.Steps) == 0 || t.Outcome == Failed || t.Outcome == Unknown && !t.writes() {
			continue
		}
		relevant = append(relevant, i)
		for _, s := range t.Steps {
			root[find(s.Key)] = find(t.Steps[0].Key)
		}
	}
	members := map[string][]string{}
	for _, key := range sortedKeys(root) {
		members[find(key)] = append(members[find(key)], key)
	}
	groups := map[string][]int{}
	for _, i := range relevant {
		name := strings.Join(members[find(history[i].Steps[0].Key)], "+")
		groups[name] = append(groups[name], i)
	}
	return groups
}

// keysOf returns the sorted keys of a group. Splitting its name would not do, since a key may contain "+".
func keysOf(history []Txn, group []int) []string {
	keys := map[string]bool{}
	for _, i := range group {
		for _, s := range history[i].Steps {
			keys[s.Key] = true
		}
	}
	return sortedKeys(keys)
}

func (t Txn) writes() bool {
	return slices.ContainsFunc(t.Steps, func(s Step) bool {
		return s.Verb == StepSet || s.Verb == StepCAS || s.Verb == StepDelete || s.Verb == StepDeleteCAS
	})
}

// endOfHistory is a sentinel operation after all operations that returned. An operation with an
// unknown outcome that is ordered before the sentinel took effect; one ordered after it did not. This spares
// the search from trying every position for operations that had no effect.
type endOfHistory struct{}

// txnOperations converts a group's history to porcupine's form, followed by endOfHistory.
func txnOperations(history []Txn) []porcupine.Operation {
	var all []call
	for _, t := range history {
		all = append(all, call{t.Client, t.Call, t.Return, t.Outcome, t})
	}
	return withEndOfHistory(all)
}

// call is a transaction or a lock operation, as withEndOfHistory takes it.
type call struct {
	client     int
	start, end time.Duration
	outcome    Outcome
	input      any
}

// withEndOfHistory converts a history to porcupine's form and appends endOfHistory. Each operation with an unknown
// outcome gets its own client, so that a client's operations do not overlap in porcupine's visualization.
func withEndOfHistory(history []call) []porcupine.Operation {
	next := 0
	last := time.Duration(0)
	for _, c := range history {
		next = max(next, c.client+1)
		last = max(last, c.start, c.end)
	}
	var all []porcupine.Operation
	for _, c := range history {
		p := porcupine.Operation{
			ClientId: c.client, Input: c.input, Output: c.input, Call: int64(c.start), Return: int64(c.end),
		}
		if c.outcome == Unknown {
			p.ClientId = next
			p.Return = math.MaxInt64
			next++
		}
		all = append(all, p)
	}
	return append(all, porcupine.Operation{
		ClientId: next,
		Input:    endOfHistory{},
		Output:   endOfHistory{},
		Call:     int64(last) + 1,
		Return:   math.MaxInt64,
	})
}

// txnState is the state of a group of keys.
type txnState struct {
	keys    []string   // sorted
	entries []keyState // indexed like keys
	latest  uint64     // the highest index known in the group so far
	pastEnd bool       // endOfHistory was applied
}

// keyState is the state of a key in a txnState. An unknown index is greater than entry.latest and,
// unless upperBound is 0, less than upperBound. All writes of a transaction have the same index.
type keyState struct {
	entry
	upperBound uint64
	writer     int // while the index is unknown: identifies the transaction that wrote the entry; later ones are higher
}

func txnModel(keys []string) porcupine.Model {
	m := porcupine.NondeterministicModel{
		Init: func() []any { return []any{txnState{keys: keys, entries: make([]keyState, len(keys))}} },
		Step: func(state, input, _ any) []any {
			ts := state.(txnState)
			t, ok := input.(Txn)
			if !ok {
				ts.pastEnd = true
				return []any{ts}
			}
			var next []any
			for _, n := range ts.step(t) {
				next = append(next, n)
			}
			return next
		},
		Equal:             func(a, b any) bool { return a.(txnState).equal(b.(txnState)) },
		DescribeOperation: func(input, _ any) string { return describeTxn(input) },
		DescribeState:     func(state any) string { return state.(txnState).String() },
	}
	return m.ToModel()
}

func (ts txnState) equal(o txnState) bool {
	return ts.pastEnd == o.pastEnd && ts.latest == o.latest && slices.Equal(ts.entries, o.entries)
}

func (ts txnState) String() string {
	var b strings.Builder
	for i, key := range ts.keys {
		if e := ts.entries[i]; e.exists {
			fmt.Fprintf(&b, "%s=%s@%d ", key, e.value, e.index)
		}
	}
	return b.String()
}

// step returns the possible states after a transaction; none if its result is impossible.
func (ts txnState) step(t Txn) []txnState {
	if t.Outcome == Unknown && ts.pastEnd {
		return []txnState{ts}
	}
	committed, canAbort := ts.attempt(t)
	switch {
	case t.Outcome == Unknown || t.Done:
		return committed
	case canAbort:
		return []txnState{ts}
	}
	return nil
}

// attempt runs the steps of t. It returns the possible states if no step fails, and reports whether a step
// can fail. While an entry's index is unknown, a condition on it can both hold and fail.
func (ts txnState) attempt(t Txn) (committed []txnState, canAbort bool) {
	next := ts
	next.entries = slices.Clone(ts.entries)
	written := map[int]uint64{} // for each key that was set, the index in the response; 0 if unknown
	for _, s := range t.Steps {
		i, _ := slices.BinarySearch(ts.keys, s.Key)
		_, ownWrite := written[i]
		canSucceed, canFail := next.apply(i, s, t, ownWrite)
		canAbort = canAbort || canFail
		if !canSucceed {
			return nil, canAbort
		}
		if s.Verb == StepSet || s.Verb == StepCAS {
			written[i] = s.SeenAt
		}
	}
	// All writes of a transaction have one index, above all earlier ones.
	var index uint64
	for _, seenAt := range written {
		if seenAt != 0 && (seenAt <= next.latest || index != 0 && seenAt != index) {
			return nil, canAbort
		}
		index = cmp.Or(index, seenAt)
	}
	next.stampWrites(written, index)
	return []txnState{next}, canAbort
}

// stampWrites marks the entries that a transaction wrote with its index if that is known, and
// otherwise with a common writer number, so that learning the index of one entry resolves all of them.
func (ts *txnState) stampWrites(written map[int]uint64, index uint64) {
	writer := 1
	for _, e := range ts.entries {
		writer = max(writer, e.writer+1)
	}
	for i := range written {
		if e := &ts.entries[i]; e.exists {
			e.latest = ts.latest
			e.writer = writer
		}
	}
	ts.resolveIndex(writer, index)
}

// resolveIndex sets the index of a writer's entries, and the bounds that follow for other writers'
// entries. Index 0 changes nothing.
func (ts *txnState) resolveIndex(writer int, index uint64) {
	if index == 0 {
		return
	}
	for i := range ts.entries {
		switch e := &ts.entries[i]; {
		case e.writer == 0: // no entry, its index is known, or the current transaction wrote it
		case e.writer == writer:
			*e = keyState{entry: entry{exists: true, value: e.value, index: index, latest: index}}
		case e.writer > writer:
			e.latest = max(e.latest, index)
		case e.upperBound == 0 || e.upperBound > index:
			e.upperBound = index
		}
	}
	ts.latest = max(ts.latest, index)
}

// apply runs one step on the i-th key, and reports whether it can succeed and whether it can fail.
// ownWrite indicates that the transaction already set the key.
func (ts *txnState) apply(i int, s Step, t Txn, ownWrite bool) (canSucceed, canFail bool) {
	e := &ts.entries[i]
	switch s.Verb {
	case StepSet:
		*e = keyState{entry: entry{exists: true, value: s.Value}}
		return true, false
	case StepDelete:
		*e = keyState{}
		return true, false
	case StepGet, StepGetOrEmpty:
		if !e.exists {
			empty := s.Verb == StepGetOrEmpty
			return empty && (!t.Done || !s.Found), !empty
		}
		return !t.Done || s.Found && s.Seen == e.value && (ownWrite || ts.observeIndex(i, s.SeenAt)), false
	case StepCheckNotExists:
		return !e.exists, e.exists
	}
	canSucceed, canFail = ts.matches(i, s, ownWrite)
	if canSucceed && s.Verb == StepCAS {
		*e = keyState{entry: entry{exists: true, value: s.Value}}
	} else if canSucceed && s.Verb == StepDeleteCAS {
		*e = keyState{}
	}
	return canSucceed, canFail
}

// matches reports whether a step's condition on an index can hold, in which case it records the
// index, and whether it can fail.
func (ts *txnState) matches(i int, s Step, ownWrite bool) (canHold, canFail bool) {
	e := &ts.entries[i]
	switch {
	case s.Verb == StepDeleteCAS && !e.exists: // a missing entry counts as deleted
		return true, false
	case s.Verb == StepCAS && s.Index == 0:
		return !e.exists, e.exists
	case !e.exists || ownWrite: // a client cannot know the index of its own pending transaction
		return false, true
	case s.Index == 0: // no entry has this index, but observeIndex would take it for an unknown one
		return false, true
	}
	known := e.index != 0
	return ts.observeIndex(i, s.Index), !known || e.index != s.Index
}

// observeIndex records an entry's index, and reports whether that index is possible. Index 0 means unknown.
func (ts *txnState) observeIndex(i int, index uint64) bool {
	e := ts.entries[i]
	switch {
	case e.index != 0 || index == 0:
		return index == 0 || index == e.index
	case index <= e.latest || e.upperBound != 0 && index >= e.upperBound:
		return false
	}
	ts.resolveIndex(e.writer, index)
	return true
}

func describeTxn(input any) string {
	t, ok := input.(Txn)
	if !ok {
		return "end of history"
	}
	var steps []string
	for _, s := range t.Steps {
		text := fmt.Sprintf("%s %s", s.Verb, s.Key)
		if s.Value != "" {
			text += "=" + s.Value
		}
		if s.Index != 0 {
			text += fmt.Sprintf(" if at index %d", s.Index)
		}
		if s.Found {
			text += fmt.Sprintf(" → %s at %d", s.Seen, s.SeenAt)
		}
		steps = append(steps, text)
	}
	result := map[bool]string{true: "committed", false: "rolled back"}[t.Done]
	if t.Outcome == Unknown {
		result = "?"
	}
	return strings.Join(steps, ", ") + " → " + result
}
