package linearizability_test

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/linearizability"
)

type (
	txn  = linearizability.Txn
	step = linearizability.Step
)

// committed returns a committed transaction.
func committed(client int, call, ret time.Duration, steps ...step) txn {
	return txn{Client: client, Steps: steps, Done: true, Outcome: ok, Call: call, Return: ret}
}

// rolledBack returns a transaction that was rolled back because a step failed.
func rolledBack(client int, call, ret time.Duration, steps ...step) txn {
	t := committed(client, call, ret, steps...)
	t.Done = false
	return t
}

func set(key, value string, seenAt uint64) step {
	return step{Verb: linearizability.StepSet, Key: key, Value: value, SeenAt: seenAt}
}

func get(key, value string, seenAt uint64) step {
	return step{Verb: linearizability.StepGetOrEmpty, Key: key, Found: value != "", Seen: value, SeenAt: seenAt}
}

func casStep(key, value string, index, seenAt uint64) step {
	return step{Verb: linearizability.StepCAS, Key: key, Value: value, Index: index, SeenAt: seenAt}
}

func checkIndex(key string, index uint64) step {
	return step{Verb: linearizability.StepCheckIndex, Key: key, Index: index}
}

type txnCase struct {
	name    string
	want    linearizability.Verdict
	history []txn
}

func checkTxns(t *testing.T, cases []txnCase) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			if got := linearizability.CheckTxns(c.history, linearizability.DefaultBudget).Verdict; got != c.want {
				t.Errorf("CheckTxns() = %s, want %s", got, c.want)
			}
		})
	}
}

func TestTxnVerdicts(t *testing.T) {
	absent := func(key string) step { return step{Verb: linearizability.StepCheckNotExists, Key: key} }
	remove := func(key string) step { return step{Verb: linearizability.StepDelete, Key: key} }
	deleteCASZero := func(key string) step { return step{Verb: linearizability.StepDeleteCAS, Key: key} }
	setXY := committed(1, 0, 1, set("x", "x1", 5), set("y", "y1", 5))
	checkTxns(t, []txnCase{
		{"both writes are read", holds, []txn{setXY, committed(2, 2, 3, get("x", "x1", 5), get("y", "y1", 5))}},
		{"only one of two writes is read", violated,
			[]txn{committed(1, 0, 9, set("x", "x1", 5), set("y", "y1", 5)),
				committed(2, 2, 3, get("x", "x1", 5), get("y", "", 0))}},
		{"one write is read and later the other is missing", violated,
			[]txn{setXY, committed(2, 2, 3, get("x", "x1", 5)), committed(2, 4, 5, get("y", "", 0))}},
		{"a read mixes the writes of two transactions", violated, []txn{
			committed(1, 0, 9, set("x", "x1", 5), set("y", "y1", 5)),
			committed(2, 0, 9, set("x", "x2", 6), set("y", "y2", 6)),
			committed(3, 10, 11, get("x", "x1", 5), get("y", "y2", 6)),
		}},
		{"rolled-back transaction has no effect", holds,
			[]txn{setXY, rolledBack(2, 2, 3, set("x", "x2", 0), checkIndex("y", 4)),
				committed(2, 4, 5, get("x", "x1", 5))}},
		{"first step of a rolled-back transaction takes effect", violated,
			[]txn{setXY, rolledBack(2, 2, 3, set("x", "x2", 0), checkIndex("y", 4)),
				committed(2, 4, 5, get("x", "x2", 6))}},
		{"rolled back though its conditions hold", violated,
			[]txn{setXY, rolledBack(2, 2, 3, checkIndex("x", 5), casStep("y", "y2", 5, 0))}},
		{"committed though a condition fails", violated, []txn{setXY,
			committed(2, 2, 3, checkIndex("x", 4), set("y", "y2", 6))}},
		{"two successful CAS from one index", violated, []txn{
			setXY, committed(1, 2, 9, casStep("x", "x2", 5, 6), set("y", "y2", 6)),
			committed(2, 2, 9, casStep("x", "x3", 5, 7), set("y", "y3", 7)),
		}},
		{"key is deleted and created again", holds, []txn{
			setXY, committed(1, 2, 3, remove("x"), casStep("y", "y2", 5, 6)),
			committed(1, 4, 5, absent("x"), set("x", "x2", 7)),
		}},
		{"deleted key still exists", violated,
			[]txn{setXY, committed(1, 2, 3, remove("x"), set("y", "y2", 6)), rolledBack(1, 4, 5, absent("x"))}},
		{"key with a plus sign", holds,
			[]txn{committed(1, 0, 1, set("z+a", "1", 5)), committed(2, 2, 3, get("z+a", "1", 5))}},
		{"check-index 0 of an existing key", violated, []txn{setXY, committed(2, 2, 3, checkIndex("x", 0))}},
		{"rolled back by check-index 0", holds, []txn{setXY, rolledBack(2, 2, 3, checkIndex("x", 0))}},
		{"delete-cas 0 of an existing key", violated, []txn{setXY, committed(2, 2, 3, deleteCASZero("x"))}},
		{"delete-cas 0 of a missing key", holds, []txn{setXY, committed(2, 2, 3, deleteCASZero("z"))}},
		{"index that decreases", violated, []txn{setXY, committed(1, 2, 3, set("x", "x2", 4))}},
	})
}

func TestTxnVerdictsWithUnknownOutcomes(t *testing.T) {
	// unknownOutcome returns t with an unknown outcome, as if its response had been lost.
	unknownOutcome := func(t txn) txn {
		t.Outcome, t.Done = unknown, false
		return t
	}
	setXY := unknownOutcome(committed(1, 0, 1, set("x", "x1", 0), set("y", "y1", 0)))
	checkTxns(t, []txnCase{
		{"takes effect late", holds,
			[]txn{setXY, committed(2, 2, 3, get("x", "", 0)),
				committed(2, 4, 5, get("x", "x1", 5), get("y", "y1", 5))}},
		{"never takes effect", holds, []txn{setXY, committed(2, 2, 3, get("x", "", 0))}},
		{"takes effect in part", violated, []txn{setXY, committed(2, 4, 5, get("x", "x1", 5), get("y", "", 0))}},
		{"two indexes in one transaction", violated,
			[]txn{setXY, committed(2, 2, 3, get("x", "x1", 5)), committed(2, 4, 5, get("y", "y1", 6))}},
		{"one index in one transaction", holds, []txn{setXY, committed(2, 2, 3, get("x", "x1", 5)),
			committed(2, 4, 5, checkIndex("y", 5))}},
		{"CAS gets an index below the required one", violated,
			[]txn{setXY, committed(2, 2, 3, casStep("x", "x2", 9, 8))}},
		{"CAS gets the next index", holds, []txn{setXY, committed(2, 2, 3, casStep("x", "x2", 8, 9))}},
		{"earlier write has the higher index", violated, []txn{
			setXY, committed(2, 2, 3, get("x", "x1", 0)), committed(2, 4, 5, set("y", "y2", 7)),
			committed(2, 6, 7, get("x", "x1", 8)),
		}},
		{"later write has the lower index", violated, []txn{
			unknownOutcome(committed(1, 0, 1, set("x", "x1", 0))), committed(2, 2, 3, get("x", "x1", 0)),
			unknownOutcome(committed(3, 4, 5, set("y", "y2", 0), checkIndex("x", 7))),
			committed(2, 6, 7, get("y", "y2", 6)),
		}},
		{"write index below an index that was read", violated,
			[]txn{setXY, committed(2, 2, 3, get("x", "x1", 5)),
				committed(2, 4, 5, get("x", "x1", 5), set("z", "z1", 4))}},
	})
}

// serialStore is a store that runs one transaction after the other.
type serialStore map[string]struct {
	value string
	index uint64
}

// apply runs a transaction atomically, and fills in the result.
func (store serialStore) apply(t *txn, index uint64) {
	staged := serialStore{}
	for k, v := range store {
		staged[k] = v
	}
	t.Done = true
	for i := range t.Steps {
		s := &t.Steps[i]
		e, exists := staged[s.Key]
		switch s.Verb {
		case linearizability.StepGet, linearizability.StepGetOrEmpty:
			s.Found = exists
			s.Seen = e.value
			s.SeenAt = e.index
			t.Done = t.Done && (exists || s.Verb == linearizability.StepGetOrEmpty)
		case linearizability.StepCheckIndex:
			t.Done = t.Done && exists && e.index == s.Index
		case linearizability.StepCheckNotExists:
			t.Done = t.Done && !exists
		case linearizability.StepDelete:
			delete(staged, s.Key)
		case linearizability.StepCAS:
			t.Done = t.Done && exists == (s.Index != 0) && e.index == s.Index
			fallthrough
		case linearizability.StepSet:
			s.SeenAt, e.value, e.index = index, s.Value, index
			staged[s.Key] = e
		}
	}
	if !t.Done {
		return
	}
	clear(store)
	for k, v := range staged {
		store[k] = v
	}
}

// txnHistory generates a history of a correct store: each transaction takes effect at a random moment
// between its call and its return.
func txnHistory(t *rapid.T) []txn {
	store := serialStore{}
	var all []txn
	var now time.Duration
	verbs := []linearizability.Verb{
		linearizability.StepSet, linearizability.StepCAS, linearizability.StepGet, linearizability.StepGetOrEmpty,
		linearizability.StepDelete, linearizability.StepCheckIndex, linearizability.StepCheckNotExists,
	}
	for i := range rapid.IntRange(1, 40).Draw(t, "transactions") {
		now += time.Duration(rapid.IntRange(1, 5).Draw(t, "gap"))
		o := txn{
			Client: i, Outcome: ok,
			Call:   now - time.Duration(rapid.IntRange(0, 8).Draw(t, "before")),
			Return: now + time.Duration(rapid.IntRange(0, 8).Draw(t, "after")),
		}
		keys := rapid.SliceOfNDistinct(rapid.SampledFrom([]string{"x", "y", "z"}), 1, 3, rapid.ID[string])
		for _, key := range keys.Draw(t, "keys") {
			s := step{Verb: rapid.SampledFrom(verbs).Draw(t, "verb"), Key: key}
			switch s.Verb {
			case linearizability.StepSet, linearizability.StepCAS:
				s.Value = fmt.Sprint("v", i)
			}
			if s.Verb == linearizability.StepCAS || s.Verb == linearizability.StepCheckIndex {
				if s.Index = store[key].index; rapid.IntRange(0, 4).Draw(t, "wrong") == 0 {
					s.Index += 1000
				}
			}
			o.Steps = append(o.Steps, s)
		}
		store.apply(&o, uint64(i+10))
		if rapid.IntRange(0, 9).Draw(t, "lost") == 0 {
			o.Outcome, o.Done = unknown, false
		}
		if !o.Done {
			for i := range o.Steps {
				o.Steps[i].Found = false
				o.Steps[i].Seen = ""
				o.Steps[i].SeenAt = 0
			}
		}
		all = append(all, o)
	}
	return all
}

func TestTxnStoreIsLinearizable(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := txnHistory(t)
		if r := linearizability.CheckTxns(h, linearizability.DefaultBudget); r.Verdict != linearizability.Holds {
			t.Fatalf("CheckTxns() of a correct history = %s (violated groups: %v), want holds\n%+v", r.Verdict, r.Keys, h)
		}
	})
}
