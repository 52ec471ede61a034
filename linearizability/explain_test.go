package linearizability_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/linearizability"
)

const ms = time.Millisecond

func put(client int, value string, call, ret time.Duration) op {
	return op{
		Client: client, Key: "x", Kind: linearizability.Put, Value: value, Outcome: ok, Call: call * ms, Return: ret * ms,
	}
}

func read(client int, value string, index uint64, call, ret time.Duration) op {
	return op{
		Client: client, Key: "x", Kind: linearizability.Get, Found: value != "", Seen: value, SeenAt: index, Outcome: ok,
		Call: call * ms, Return: ret * ms, ServedBy: "s2",
	}
}

func cas(client int, value string, index uint64, done bool, call, ret time.Duration) op {
	return op{
		Client: client, Key: "x", Kind: linearizability.CAS, Value: value, Index: index, Done: done, Outcome: ok,
		Call: call * ms, Return: ret * ms,
	}
}

func remove(client int, call, ret time.Duration) op {
	return op{Client: client, Key: "x", Kind: linearizability.Delete, Outcome: ok, Call: call * ms, Return: ret * ms}
}

// loseResponse returns o with an unknown outcome, as if its response had been lost.
func loseResponse(o op) op {
	o.Outcome = unknown
	return o
}

// explainCase is a history that is not linearizable, and its explanation.
type explainCase struct {
	name    string
	history []op
	kind    linearizability.AnomalyKind
	ops     []int // indexes in the history
	text    string
}

// firstID is the ID of the first operation in a history of these tests, so that IDs differ from
// indexes.
const firstID = 100

// ids returns the IDs of the operations at indexes in a history.
func ids(indexes []int) []int {
	var all []int
	for _, i := range indexes {
		all = append(all, firstID+i)
	}
	return all
}

// assignIDs sets the IDs of a history, and returns it.
func assignIDs(history []op) []op {
	for i := range history {
		history[i].ID = firstID + i
	}
	return history
}

func TestExplainWrongReads(t *testing.T) {
	checkExplained(t, []explainCase{
		{
			"a value that was overwritten",
			[]op{put(1, "4", 0, 10), put(1, "7", 20, 30), read(2, "7", 0, 31, 32), read(3, "4", 0, 40, 50)},
			linearizability.StaleRead, []int{3, 1},
			"client 3 read x=4 at 0.040 s from s2; 4 was overwritten by 7 of client 1, acknowledged at 0.030 s",
		},
		{
			"a value that was deleted", []op{put(1, "4", 0, 10), remove(2, 20, 30), read(3, "4", 0, 40, 50)},
			linearizability.StaleRead, []int{2, 1},
			"client 3 read x=4 at 0.040 s from s2; 4 was deleted by client 2, acknowledged at 0.030 s",
		},
		{
			"a write that was never read",
			[]op{put(1, "4", 0, 10), put(1, "7", 20, 30), read(3, "4", 0, 40, 50), read(3, "4", 0, 60, 70)},
			linearizability.LostWrite, []int{2, 1},
			"client 3 read x=4 at 0.040 s from s2; 4 was overwritten by 7 of client 1, acknowledged at 0.030 s but never read",
		},
		{
			"a lost first write", []op{put(1, "4", 0, 10), read(3, "", 0, 40, 50)},
			linearizability.LostWrite, []int{1, 0},
			"client 3 read x at 0.040 s from s2 and found nothing; client 1 had written 4, acknowledged at 0.010 s, and no " +
				"client deleted it since",
		},
		{
			"a value that disappears",
			[]op{loseResponse(put(1, "4", 0, 10)), read(2, "4", 5, 20, 30), read(3, "", 0, 40, 50)},
			linearizability.StaleRead, []int{2, 1},
			"client 3 read x at 0.040 s from s2 and found nothing; by 0.030 s client 2 had read 4 from s2, and no client " +
				"deleted it since",
		},
		{
			"two reads in the wrong order",
			[]op{put(1, "4", 0, 10), loseResponse(put(1, "7", 20, 90)), read(2, "7", 0, 30, 40), read(3, "4", 0, 50, 60)},
			linearizability.StaleRead, []int{3, 2},
			"client 3 read x=4 at 0.050 s from s2; 4 was gone by then: client 2 had read 7 from s2 by 0.040 s",
		},
		{
			"a value without a write", []op{put(1, "4", 0, 10), read(3, "9", 0, 40, 50)},
			linearizability.NeverWritten, []int{1}, "client 3 read x=9 at 0.040 s from s2; no client ever wrote that value",
		},
		{
			"a value of a refused write", []op{put(1, "4", 0, 10), cas(2, "9", 77, false, 20, 30), read(3, "9", 0, 40, 50)},
			linearizability.NeverWritten, []int{2, 1},
			"client 3 read x=9 at 0.040 s from s2, though the cas of that value failed",
		},
		{
			"a value before its write", []op{read(3, "4", 0, 10, 20), put(1, "4", 30, 40)},
			linearizability.TooEarly, []int{0, 1},
			"client 3 read x=4 at 0.010 s from s2; client 1 began to write it only at 0.030 s",
		},
	})
}

func TestExplainTellsLossFromLag(t *testing.T) {
	const lost, stale = linearizability.LostWrite, linearizability.StaleRead
	for _, c := range []struct {
		name    string
		history string // one operation after the other: NODE=VALUE writes, NODE?VALUE reads; no value: deleted or not found
		kind    linearizability.AnomalyKind
		cites   int // the index of the last acknowledged write
	}{
		{"the only node loses its file", "a=1 a?1 a=2 a?2 a? a?", lost, 2},
		{"and is written again", "a=1 a?1 a=2 a?2 a? a=3 a?3", lost, 2},
		{"it goes back to an old version", "a=1 a=2 a=3 a?3 a?1 a=4", lost, 2},
		{"it loses a deletion", "a=1 a= a? a?1 a=2 a= a?", lost, 1},
		{"it loses what followed a deletion", "a=1 a= a=2 a=3 a?", lost, 3},
		{"a new leader lacks a write", "a=1 a=2 b?1 b=3 b?3", lost, 1},
		{"a follower notices the loss first", "a=1 a=2 b?1 a?1", lost, 1},
		{"a follower lags, and the leader is written again", "a=1 a=2 b?1 a=3 b?3", stale, 1},
		{"a follower lags until the end", "a=1 a=2 a=3 b?1 b?1", stale, 2},
		{"a follower has nothing yet", "a=1 a=2 b? a=3", stale, 1},
		{"a follower replays its log", "a=1 a=2 b?2 b? a=3", stale, 1},
		{"a follower forwards writes", "a=1 b=2 b?1 a=3 b=4", stale, 1},
		{"the only node has a cache", "a=1 a=2 a?1 a?2", stale, 1},
		{"the only node applies writes late", "a=1 a=2 a=3 a?1 a?2", stale, 2},
	} {
		var history []op
		for i, word := range strings.Fields(c.history) {
			at := time.Duration(10 * i)
			o := read(1, word[2:], 0, at, at+1)
			if word[1:] == "=" {
				o = remove(1, at, at+1)
			} else if word[1] == '=' {
				o = put(1, word[2:], at, at+1)
			}
			o.ID, o.ServedBy = i, word[:1]
			history = append(history, o)
		}
		all := linearizability.Explain(history, linearizability.Check(history, linearizability.DefaultBudget), time.Minute)
		if len(all) == 0 || all[0].Kind != c.kind || !slices.Contains(all[0].Ops, c.cites) {
			t.Errorf("%s: Explain(%s) = %+v, want a %s that cites operation %d", c.name, c.history, all, c.kind, c.cites)
		}
	}
}

func TestExplainWrongIndexes(t *testing.T) {
	checkExplained(t, []explainCase{
		{
			"two successful CAS from one index",
			[]op{put(1, "4", 0, 10), read(1, "4", 5, 20, 30), cas(1, "a", 5, true, 40, 90), cas(2, "b", 5, true, 41, 90)},
			linearizability.TwoSuccesses, []int{3, 2},
			"both client 1, at 0.040 s, and client 2, at 0.041 s, changed x on the condition that its index is 5",
		},
		{
			"created twice", []op{cas(1, "a", 0, true, 0, 10), cas(2, "b", 0, true, 20, 30)},
			linearizability.TwoSuccesses, []int{1, 0},
			"both client 1, at 0.000 s, and client 2, at 0.020 s, created x on the condition that it does not exist, and no " +
				"client deleted it",
		},
		{
			"an index that was replaced",
			[]op{put(1, "4", 0, 10), put(2, "7", 20, 30), read(1, "7", 6, 40, 50), cas(1, "a", 5, true, 60, 70)},
			linearizability.StaleCAS, []int{3, 2},
			"client 1 changed x at 0.060 s on the condition that its index is 5; before that, by 0.050 s, client 1 had read 7 " +
				"from s2 with index 6",
		},
		{
			"an index that decreases",
			[]op{put(1, "4", 0, 10), read(1, "4", 5, 11, 12), put(2, "7", 13, 14), read(1, "7", 4, 20, 30)},
			linearizability.IndexWentBack, []int{3, 1},
			"client 1 read x=7 at 0.020 s from s2 with index 4; before that, by 0.012 s, client 1 had read 4 from s2 with " +
				"index 5",
		},
		{
			"one index for two values",
			[]op{put(1, "4", 0, 10), put(2, "7", 0, 40), read(1, "4", 5, 11, 12), read(2, "7", 5, 20, 30)},
			linearizability.IndexShared, []int{3, 2},
			"client 2 read x=7 at 0.020 s from s2 with index 5; with that index client 1 had read 4 from s2",
		},
		{
			"a refused CAS though the index matches",
			[]op{
				put(9, "z", 0, 1), remove(9, 2, 3), put(1, "a", 10, 20), read(1, "a", 5, 30, 40), read(7, "a", 5, 30, 40),
				cas(2, "b", 5, false, 50, 60),
			},
			linearizability.NoOrder, []int{5, 2, 4},
			"no valid order exists for this: client 2: cas b if at index 5 → false, 0.050 s to 0.060 s; " +
				"with client 1: put a, 0.010 s to 0.020 s; " +
				"client 7: get → a at 5, 0.030 s to 0.040 s",
		},
	})
}

func checkExplained(t *testing.T, cases []explainCase) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			r := linearizability.Check(assignIDs(c.history), linearizability.DefaultBudget)
			if r.Verdict != linearizability.Violated {
				t.Fatalf("Check() = %s, want violated", r.Verdict)
			}
			all := linearizability.Explain(c.history, r, time.Minute)
			if len(all) == 0 {
				t.Fatalf("Explain() found no anomaly, want %s", c.kind)
			}
			a := all[0]
			if a.Kind != c.kind || a.Text != c.text || !slices.Equal(a.Ops, ids(c.ops)) || a.Key != "x" ||
				a.At != c.history[c.ops[0]].Call {
				t.Errorf("Explain() = %s on %s, operations %v, at %v:\n%s\nwant %s on x, operations %v, at %v:\n%s",
					a.Kind, a.Key, a.Ops, a.At, a.Text, c.kind, ids(c.ops), c.history[c.ops[0]].Call, c.text)
			}
		})
	}
}

// TestAnomaliesAreContradictions checks every anomaly with Check: the history is still not
// linearizable after all reads that the anomaly does not name are removed.
func TestAnomaliesAreContradictions(t *testing.T) {
	found := 0
	rapid.Check(t, func(t *rapid.T) {
		h := assignIDs(history(t))
		for range rapid.IntRange(1, 3).Draw(t, "corruptions") {
			i := rapid.IntRange(0, len(h)-1).Draw(t, "index")
			o := &h[i]
			switch {
			case o.Kind == linearizability.Get:
				from := h[rapid.IntRange(0, len(h)-1).Draw(t, "from")]
				o.Found = from.Value != ""
				o.Seen = from.Value
				o.SeenAt = 0
			case o.Kind == linearizability.CAS && o.Outcome == ok:
				o.Done = !o.Done
			}
		}
		r := linearizability.Check(h, linearizability.DefaultBudget)
		all := linearizability.Explain(h, r, time.Minute)
		if (r.Verdict == linearizability.Violated) != (len(all) > 0) {
			t.Fatalf("Check() = %s and Explain() found %d anomalies, want anomalies if and only if violated", r.Verdict, len(all))
		}
		for _, a := range all {
			found++
			var reduced []op
			for _, o := range h {
				if o.Kind != linearizability.Get || slices.Contains(a.Ops, o.ID) {
					reduced = append(reduced, o)
				}
			}
			if linearizability.Check(reduced, linearizability.DefaultBudget).Verdict != linearizability.Violated {
				t.Fatalf("Check(%+v) is not violated, want violated as Explain() reported %s: %s", reduced, a.Kind, a.Text)
			}
		}
	})
	if found < 20 {
		t.Errorf("Explain() found %d anomalies in all runs, want at least 20", found)
	}
}

func TestFocusEndsAtContradiction(t *testing.T) {
	var h []op
	for i := range time.Duration(2000) {
		value := fmt.Sprint(int64(i))
		h = append(h, put(1, value, 20*i, 20*i+5), read(2, value, 0, 20*i+6, 20*i+7))
	}
	h = append(h, read(3, "1500", 0, 38000, 38001), read(3, "1500", 0, 39000, 39001))
	r := linearizability.Check(assignIDs(h), linearizability.DefaultBudget)
	all := linearizability.Explain(h, r, time.Minute)
	f := r.Focus(h, all, time.Minute)
	// Focus keeps the 2 s before the first stale read, at 38 s, and the operations that the anomaly names.
	if f.Verdict != linearizability.Violated || f.Ops < 200 || f.Ops > 220 {
		t.Errorf("Focus() = %s with %d operations, want violated with 200 to 220", f.Verdict, f.Ops)
	}
	if !strings.Contains(f.Visualization(), "1500") {
		t.Error("Focus().Visualization() does not contain \"1500\", want it to show the read of that value")
	}
}

func TestExplainFindsNothingInValidHistory(t *testing.T) {
	h := []op{put(1, "4", 0, 10), read(2, "4", 5, 20, 30)}
	r := linearizability.Check(h, linearizability.DefaultBudget)
	if all := linearizability.Explain(h, r, time.Minute); len(all) > 0 {
		t.Errorf("Explain(valid history) = %v, want none", all)
	}
}

func TestExplainTxns(t *testing.T) {
	type step = linearizability.Step
	txn := func(client int, call, ret time.Duration, steps ...step) linearizability.Txn {
		return linearizability.Txn{Client: client, Steps: steps, Done: true, Outcome: ok, Call: call * ms, Return: ret * ms}
	}
	set := func(key, value string) step { return step{Verb: linearizability.StepSet, Key: key, Value: value} }
	get := func(key, value string) step {
		return step{Verb: linearizability.StepGet, Key: key, Found: true, Seen: value}
	}
	for _, c := range []struct {
		name    string
		history []linearizability.Txn
		text    string
		ops     []int
	}{
		{
			"a stale read",
			[]linearizability.Txn{
				txn(1, 0, 10, set("a", "1"), set("b", "1")), txn(2, 20, 30, set("a", "2")), txn(3, 31, 32, get("a", "2")),
				txn(3, 40, 50, get("a", "1"), get("b", "1")),
			},
			"client 3 read a=1 at 0.040 s; 1 was overwritten by 2 of client 2, acknowledged at 0.030 s", []int{3, 1},
		},
		{
			"a key with a plus sign",
			[]linearizability.Txn{
				txn(1, 0, 10, set("z+a", "1")), txn(2, 20, 30, set("z+a", "2")), txn(3, 40, 50, get("z+a", "1")),
			},
			"client 3 read z+a=1 at 0.040 s; 1 was overwritten by 2 of client 2, acknowledged at 0.030 s but never read",
			[]int{2, 1},
		},
		{
			"half of a transaction",
			[]linearizability.Txn{
				txn(1, 0, 10, set("a", "1"), set("b", "1")), txn(2, 20, 90, set("a", "2"), set("b", "2")),
				txn(4, 22, 25, get("a", "1")), txn(3, 40, 50, get("a", "2"), get("b", "1")),
			},
			"no valid order exists for this: client 3: get a → 2 at 0, get b → 1 at 0 → committed, " +
				"0.040 s to 0.050 s; with client 1: set a=1, set b=1 → committed, 0.000 s to 0.010 s; " +
				"client 2: set a=2, set b=2 → committed, 0.020 s to 0.090 s",
			[]int{3, 0, 1},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			for i := range c.history {
				c.history[i].ID = firstID + i
			}
			r := linearizability.CheckTxns(c.history, linearizability.DefaultBudget)
			all := linearizability.ExplainTxns(c.history, r, time.Minute)
			if len(all) == 0 || all[0].Text != c.text || !slices.Equal(all[0].Ops, ids(c.ops)) {
				t.Errorf("ExplainTxns() = %+v (verdict %s); want operations %v and the text\n%s", all, r.Verdict, ids(c.ops), c.text)
			}
		})
	}
}

func TestExplainLock(t *testing.T) {
	completed := func(o lockOp, client int, call, ret time.Duration) lockOp {
		o.Client = client
		o.Outcome = ok
		o.Call = call * ms
		o.Return = ret * ms
		return o
	}
	acquire := func(s string) lockOp { return lockOp{Kind: linearizability.LockAcquire, Session: s, Done: true} }
	readLock := func(s string, token uint64) lockOp {
		return lockOp{Kind: linearizability.LockRead, Holder: s, Token: token}
	}
	for _, c := range []struct {
		name    string
		history []lockOp
		text    string
		ops     []int
	}{
		{
			"two holders",
			[]lockOp{completed(acquire("one"), 1, 0, 10), completed(readLock("one", 1), 1, 20, 30),
				completed(readLock("two", 1), 2, 40, 50)},
			"client 2 saw at 0.040 s that session two holds the lock with token 1, and client 1 had seen at 0.020 s that " +
				"session one does",
			[]int{2, 1},
		},
		{
			"a token that decreases",
			[]lockOp{completed(acquire("one"), 1, 0, 10), completed(readLock("one", 2), 1, 20, 30),
				completed(readLock("", 1), 2, 40, 50)},
			"client 2 saw the lock at 0.040 s with token 1; client 1 had seen token 2 by 0.030 s", []int{2, 1},
		},
		{
			"an ended session that is alive", []lockOp{
				completed(lockOp{Kind: linearizability.LockDestroy, Session: "one", Done: true}, 1, 0, 10),
				completed(lockOp{Kind: linearizability.LockRenew, Session: "one", Done: true}, 2, 20, 30),
			},
			"client 2 saw at 0.020 s that session one is alive (renew); it had ended by 0.010 s, as client 1 saw", []int{1, 0},
		},
		{
			"a refused acquisition of a free lock",
			[]lockOp{
				completed(acquire("one"), 1, 0, 10), completed(lockOp{Kind: linearizability.LockRelease, Session: "one",
					Done: true}, 1, 20, 30),
				completed(lockOp{Kind: linearizability.LockAcquire, Session: "two"}, 2, 40, 50),
			},
			"no valid order exists for this: client 2: acquire two → false, 0.040 s to 0.050 s; with client 1: acquire one " +
				"→ true, 0.000 " +
				"s to 0.010 s; client 1: release one → true, 0.020 s to 0.030 s",
			[]int{2, 0, 1},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			for i := range c.history {
				c.history[i].ID = firstID + i
			}
			r := linearizability.CheckLock(c.history, linearizability.DefaultBudget)
			all := linearizability.ExplainLock(c.history, r, time.Minute)
			if len(all) == 0 || all[0].Text != c.text || !slices.Equal(all[0].Ops, ids(c.ops)) {
				t.Errorf("ExplainLock() = %+v (verdict %s); want operations %v and the text\n%s", all, r.Verdict, ids(c.ops), c.text)
			}
		})
	}
}

func TestExplainWrongDeleteByLatestWrites(t *testing.T) {
	var history []op
	for i := range 20 {
		at := time.Duration(10 * i)
		history = append(history, put(1, fmt.Sprint("v", i), at, at+5))
	}
	wrong := op{Client: 2, Key: "x", Kind: linearizability.DeleteCAS, Index: 99, Done: true, Outcome: ok,
		Call: 300 * ms, Return: 310 * ms}
	history = assignIDs(append(history, read(1, "v19", 30, 200, 210), wrong))
	got := linearizability.Explain(history, linearizability.Check(history, linearizability.DefaultBudget), time.Hour)
	const want = "no valid order exists for this: client 2: delete if at index 99 → true, 0.300 s to 0.310 s; " +
		"with client 1: put v17, 0.170 s to 0.175 s; client 1: put v18, 0.180 s to 0.185 s; " +
		"client 1: put v19, 0.190 s to 0.195 s; client 1: get → v19 at 30, 0.200 s to 0.210 s; and 17 earlier"
	if len(got) != 1 || got[0].Text != want {
		t.Errorf("Explain() = %v, want %q", got, want)
	}
}

func TestTruncationIsDescribed(t *testing.T) {
	for staleReads, want := range map[time.Duration]string{
		200: "",
		201: "findings end at 200 for a key, and omit those of x after 200.0 s",
	} {
		history := []op{
			{Key: "x", Kind: linearizability.Put, Value: "old", Outcome: ok, Call: 1, Return: 2},
			{Key: "x", Kind: linearizability.Put, Value: "new", Outcome: ok, Call: 3, Return: 4},
		}
		for i := range staleReads {
			at := (i + 1) * time.Second
			history = append(history, op{Key: "x", Kind: linearizability.Get, Found: true, Seen: "old", Outcome: ok, Call: at, Return: at + 1})
		}
		anomalies := linearizability.Explain(assignIDs(history), linearizability.Result{Keys: []string{"x"}}, time.Minute)
		if got := linearizability.DescribeTruncation(anomalies); got != want {
			t.Errorf("DescribeTruncation() for %d stale reads = %q, want %q", staleReads, got, want)
		}
	}
}

func TestRepeatedValuesBlameNoCorrectRead(t *testing.T) {
	var history []op
	var txns []linearizability.Txn
	for i, word := range strings.Fields("put=1 get=1 put=2 get=2 put=1 get=1 put=3 get=2") {
		kind, value, _ := strings.Cut(word, "=")
		o := op{ID: i, Key: "x", Kind: linearizability.Kind(kind), Outcome: ok, Call: time.Duration(10 * i)}
		o.Return = o.Call + 5
		step := linearizability.Step{Verb: linearizability.StepSet, Key: "x", Value: value}
		if o.Kind == linearizability.Get {
			o.Found, o.Seen = true, value
			step = linearizability.Step{Verb: linearizability.StepGet, Key: "x", Found: true, Seen: value}
		} else {
			o.Value = value
		}
		history = append(history, o)
		txns = append(txns, linearizability.Txn{
			ID: i, Steps: []linearizability.Step{step}, Done: true, Outcome: ok, Call: o.Call, Return: o.Return,
		})
	}
	const budget = linearizability.DefaultBudget
	for name, all := range map[string][]linearizability.Anomaly{
		"Explain":     linearizability.Explain(history, linearizability.Check(history, budget), time.Hour),
		"ExplainTxns": linearizability.ExplainTxns(txns, linearizability.CheckTxns(txns, budget), time.Hour),
	} {
		if last := len(history) - 1; len(all) != 1 || all[0].Ops[0] != last {
			t.Errorf("%s() = %+v, want one anomaly, which blames operation %d", name, all, last)
		}
	}
}
