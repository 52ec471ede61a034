package isolation

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"tribune/linearizability"
)

const (
	ok      = linearizability.OK
	failed  = linearizability.Failed
	unknown = linearizability.Unknown
)

// parse returns a history with a transaction for each line. A line has the call and the return in seconds, then perhaps the words
// failed, unknown, final or sN for a session, and after a colon the steps, as in "1 4 s2: get a=, put a=1, scan a c a=1".
func parse(lines ...string) (history []Txn) {
	seconds := func(text string) time.Duration {
		n, _ := strconv.Atoi(text)
		return time.Duration(n) * time.Second
	}
	for id, line := range lines {
		head, steps, _ := strings.Cut(line, ": ")
		words := strings.Fields(head)
		t := Txn{ID: id, Client: id + 1, Session: -id - 1, Call: seconds(words[0]), Return: seconds(words[1]), Outcome: ok}
		for _, word := range words[2:] {
			switch word {
			case "failed", "unknown":
				t.Outcome = linearizability.Outcome(word)
			case "final":
				t.Settled = t.Call
			default:
				t.Session, _ = strconv.Atoi(word[1:])
			}
		}
		for step := range strings.SplitSeq(steps, ", ") {
			t.Steps = append(t.Steps, parseStep(strings.Fields(step)))
		}
		history = append(history, t)
	}
	return history
}

func parseStep(words []string) Step {
	s := Step{Action: Action(words[0])}
	s.Key, s.Value, _ = strings.Cut(words[1], "=")
	switch {
	case s.Action == Scan:
		s.To = words[2]
		for _, entry := range words[3:] {
			key, value, _ := strings.Cut(entry, "=")
			s.Entries = append(s.Entries, Entry{key, value})
		}
	case len(words) > 2: // as in "put a=2 replaces 1"
		s.Replaces = &words[3]
	}
	return s
}

// fataler is a *testing.T or a *rapid.T.
type fataler interface {
	Fatalf(format string, args ...any)
}

func mustCheck(t fataler, history []Txn, rules Rules) Result {
	r, err := Check(history, rules)
	if err != nil || r.Verdict == linearizability.Undecided {
		t.Fatalf("Check(%+v) = %s (%s), %v; want a verdict for%s", rules, r.Verdict, r.Limit, err, show(history))
	}
	return r
}

func firstText(r Result) string {
	if len(r.Anomalies) == 0 {
		return ""
	}
	return fmt.Sprintf("%s: %s", r.Anomalies[0].Kind, r.Anomalies[0].Text)
}

func show(history []Txn) (text string) {
	for _, t := range history {
		text += fmt.Sprintf("\n  session %d, %d to %d, settled %d: %s; %s", t.Session, t.Call, t.Return, t.Settled, Describe(t.Steps), t.Outcome)
	}
	return text
}

func allRules() (all []Rules) {
	for level := ReadCommitted; level <= Serializable; level++ {
		for order := RealTime; order <= AnyOrder; order++ {
			all = append(all, Rules{level, order})
		}
	}
	return all
}

// implies reports whether a promise includes another.
func (r Rules) implies(weaker Rules) bool { return r.Level >= weaker.Level && r.Order <= weaker.Order }

func TestAnomalies(t *testing.T) {
	var (
		anyRules      = Rules{ReadCommitted, AnyOrder}
		inRealTime    = Rules{ReadCommitted, RealTime}
		inSessions    = Rules{ReadCommitted, SessionOrder}
		withSnapshots = Rules{SnapshotIsolation, AnyOrder}
		serializable  = Rules{Serializable, AnyOrder}
	)
	for _, tt := range []struct {
		kind    linearizability.AnomalyKind
		weakest Rules // that forbid it
		ops     []int
		history []string
	}{
		{NeverWritten, anyRules, []int{0}, []string{"1 2: get a=1"}},
		{NeverWritten, anyRules, []int{0}, []string{"1 2: get a=1, put a=1"}},
		{AbortedRead, anyRules, []int{1, 0}, []string{"1 4 failed: put a=1", "2 3: get a=1"}},
		{IntermediateRead, anyRules, []int{1, 0}, []string{"1 4: put a=1, put a=2", "2 3: get a=1"}},
		{OwnWrite, anyRules, []int{0}, []string{"1 2: put a=1, scan a c"}},
		{WrongScan, anyRules, []int{1}, []string{"1 2: put a=1", "3 4: scan a c a=1 a=1"}},
		{WrongScan, anyRules, []int{1}, []string{"1 2: put c=1", "3 4: scan a c c=1"}},
		{CircularReads, anyRules, []int{0, 1}, []string{"1 3: put a=1, get b=2", "2 4: put b=2, get a=1"}},
		{MixedWrites, anyRules, []int{0, 1, 2}, []string{"1 3: put a=1, put b=1", "2 4: put a=2, put b=2", "5 6 final: get a=1, get b=2"}},
		{LostTransaction, anyRules, []int{1, 0}, []string{"1 2: put a=1", "3 4 final: get a="}},
		{LostTransaction, anyRules, []int{2, 0}, []string{"1 2: put a=1, put b=1", "3 4: get a=1, delete a", "5 6 final: get a=, get b="}},
		{HalfApplied, anyRules, []int{1, 0}, []string{"1 2: put a=1, put b=1", "3 4 final: get a=1, get b="}},
		{HalfApplied, anyRules, []int{2, 0, 1}, []string{"1 2 unknown: put a=1, put b=1", "3 4: get a=1, get b=", "5 6 final: get a=1, get b="}},
		{SeenAndLost, anyRules, []int{2, 0, 1}, []string{"1 2 unknown: put a=1", "3 4: get a=1", "5 6 final: get a="}},
		{DeletedKey, anyRules, []int{2, 1}, []string{"1 2: put a=1", "3 4: get a=1, delete a", "5 6 final: get a=1"}},

		{StaleRead, inRealTime, []int{1, 0}, []string{"1 2: put a=1", "3 4: get a=", "5 6: get a=1"}},
		{StaleRead, inRealTime, []int{2, 1, 0}, []string{"1 2: put a=1", "3 4: put a=2", "5 6: get a=1", "7 8: get a=2"}},
		{StaleRead, inRealTime, []int{2, 0, 1}, []string{"1 9: put a=1", "2 3: get a=1", "4 5: get a=", "10 11: get a=1"}},

		{UnrepeatableRead, withSnapshots, []int{1}, []string{"2 3: put a=1", "1 4: get a=, get a=1"}},
		{Phantom, withSnapshots, []int{1}, []string{"2 3: put a=1", "1 4: scan a c, scan a c a=1"}},
		{LostUpdate, withSnapshots, []int{2, 1}, []string{"1 2: put a=1", "3 5: get a=1, put a=2", "4 6: get a=1, put a=3"}},
		{LostUpdate, withSnapshots, []int{2, 1}, []string{"1 2: put a=1", "3 5: put a=2 replaces 1", "4 6: put a=3 replaces 1"}},
		{ReadSkew, withSnapshots, []int{1, 0}, []string{"2 3: put a=1, put b=1", "1 4: get a=, get b=1"}},
		{LongFork, withSnapshots, []int{3, 0, 2, 1}, []string{"1 9: put a=1", "1 9: put b=1", "2 8: get a=1, get b=", "2 8: get a=, get b=1"}},

		{WriteSkew, serializable, []int{0, 1}, []string{"1 3: get a=, put b=1", "2 4: get b=, put a=1"}},
		{Phantom, serializable, []int{0, 1}, []string{"1 3: scan a c, put b=1", "2 4: get b=, put a=1"}},
	} {
		history := parse(tt.history...)
		for _, rules := range allRules() {
			r := mustCheck(t, history, rules)
			isForbidden := rules.implies(tt.weakest)
			switch {
			case isForbidden != (r.Verdict == linearizability.Violated) && rules.Order != SessionOrder:
				t.Errorf("Check(%q, %+v) = %s, want violated = %v\n%s", tt.history, rules, r.Verdict, isForbidden, firstText(r))
			case rules != tt.weakest:
			case r.Anomalies[0].Kind != tt.kind || !sameOps(r.Anomalies[0].Ops, tt.ops):
				t.Errorf("Check(%q, %+v) has the transactions %v in\n%s\nwant %q with %v", tt.history, rules, r.Anomalies[0].Ops, firstText(r), tt.kind, tt.ops)
			}
		}
	}

	for name, history := range map[string][]string{
		"its own creation":       {"1 2 s1: put a=1", "3 4 s1: get a="},
		"its own change":         {"1 2: put a=1", "3 4 s1: get a=1, put a=2", "5 6 s1: get a=1"},
		"its own deletion":       {"1 2: put a=1", "3 4 s1: get a=1, delete a", "5 6 s1: get a=1"},
		"its own blind write":    {"1 2 s1: put a=1", "3 4 s1: put a=2", "5 6 s1: get a=1"},
		"two changes of its own": {"1 2: put a=1", "3 4 s1: get a=1, put a=2", "5 6 s1: get a=2, put a=3", "7 8 s1: get a=1"},
		"what it has read":       {"1 2: put a=1", "3 4: get a=1, put a=2", "5 6 s1: get a=2", "7 8 s1: get a=1"},
	} {
		if r := mustCheck(t, parse(history...), inSessions); r.Verdict != linearizability.Violated || r.Anomalies[0].Kind != StaleRead {
			t.Errorf("a session misses %s: Check() = %s %s, want a stale read", name, r.Verdict, firstText(r))
		}
		if r := mustCheck(t, parse(history...), serializable); r.Verdict != linearizability.Holds {
			t.Errorf("a session misses %s: Check() in any order = %s, want that it holds", name, firstText(r))
		}
	}
}

func sameOps(a, b []int) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

func TestTextOfAnAnomaly(t *testing.T) {
	history := parse("1 2: put a=1", "3 5: get a=1, put b=2", "4 6: get b=, get a=1, delete a")
	const want = `write skew: no order of these 2 transactions explains what the clients saw.
  A must come before B, since A read a=1, and B deleted it.
  B must come before A, since B read that b did not exist, and A created it.
  Adya calls this G2-item. Snapshot isolation allows such a cycle.
  A: client 2, 3.000000 s to 5.000000 s: get a=1; put b=2; committed
  B: client 3, 4.000000 s to 6.000000 s: get b=(nothing); get a=1; delete a; committed`
	r := mustCheck(t, history, Rules{Level: Serializable})
	if got := firstText(r); got != want || len(r.Anomalies) != 1 || len(r.Anomalies[0].Cycle) != 2 {
		t.Errorf("Check() = %d anomalies, the first:\n%s\nwant one with a cycle of 2:\n%s", len(r.Anomalies), got, want)
	}
}

func TestLossHidesItsCycles(t *testing.T) {
	history := parse("1 2 unknown: put a=1, put b=1", "3 4: get a=1, get b=", "5 6: get a=1, get b=")
	if r := mustCheck(t, history, Rules{Level: Serializable}); len(r.Anomalies) != 1 || r.Anomalies[0].Kind != HalfApplied {
		t.Errorf("Check() = %d anomalies, the first:\n%s\nwant only a half-applied transaction", len(r.Anomalies), firstText(r))
	}
}

func TestSmallestAnomalyComesFirst(t *testing.T) {
	history := parse(
		"1 4: get a=, put b=1", "2 5: get b=, put c=1", "3 6: get c=, put a=1",
		"7 9: get d=, put e=1", "8 10: get e=, put d=1")
	r := mustCheck(t, history, Rules{Level: Serializable})
	if len(r.Anomalies) != 2 || !slices.Equal(r.Anomalies[0].Ops, []int{3, 4}) {
		t.Errorf("Check() = %+v, want two anomalies, first that of the transactions 3 and 4", r.Anomalies)
	}
}

// A user may accept phantoms, so any number of them must leave other cycles in view.
func TestPhantomsHideNoOtherCycle(t *testing.T) {
	var lines []string
	for i := range 500 {
		lines = append(lines,
			fmt.Sprintf("%d %d: scan k%03[1]d k%03[1]dz, put k%03[1]da=1", i, i+1),
			fmt.Sprintf("%d %d: scan k%03[1]d k%03[1]dz, put k%03[1]db=1", i, i+1))
	}
	lines = append(lines, "600 602: get a=, put b=1", "601 603: get b=, put a=1")
	r := mustCheck(t, parse(lines...), Rules{Level: Serializable})
	if len(r.Anomalies) != 21 || r.Anomalies[0].Kind != WriteSkew {
		t.Errorf("Check() = %d anomalies, the first:\n%s\nwant a write skew and 20 phantoms", len(r.Anomalies), firstText(r))
	}
}

// These histories are impossible by the textbook, but real databases have them.
func TestWhatRowsAllow(t *testing.T) {
	for name, tt := range map[string]struct {
		level   Level
		history []string
	}{
		"PostgreSQL, a key that is created and deleted at once": {SnapshotIsolation, []string{
			"1 4: get a=, put a=1, put b=2, delete a", "2 5: get b=, put a=3", "6 7: get a=3"}},
		"PostgreSQL, a key that comes and goes": {SnapshotIsolation, []string{
			"1 3: get a=, put a=1, put b=2", "4 5: get a=1, delete a", "2 6: get b=, get a=, put a=3", "7 8: get a=3"}},
		"MariaDB, a deletion that finds nothing": {ReadCommitted, []string{
			"1 2: put a=1", "3 5: get a=1, delete a", "4 6: get a=1, delete a, get a=1"}},
	} {
		history, rules := parse(tt.history...), Rules{Level: tt.level}
		if r := mustCheck(t, history, rules); r.Verdict != linearizability.Holds {
			t.Errorf("%s: Check() = %s, want that it holds", name, firstText(r))
		}
		withRows, byTextbook := isPossible(history, rules, true), isPossible(history, rules, false)
		if !withRows || byTextbook {
			t.Errorf("%s: isPossible() = %v with rows and %v without, want true and false", name, withRows, byTextbook)
		}
	}
}

func TestMalformedHistories(t *testing.T) {
	changed := func(change func(*Txn)) []Txn {
		history := parse("1 2: put a=1")
		change(&history[0])
		return history
	}
	for want, history := range map[string][]Txn{
		`transaction 0 of the history: the outcome is ""`:     changed(func(t *Txn) { t.Outcome = "" }),
		"its field Settled is 9s, after its call":             changed(func(t *Txn) { t.Settled = 9 * time.Second }),
		"a put has To or Entries":                             changed(func(t *Txn) { t.Steps[0].To = "b" }),
		"transaction 1 of the history: it returns at 3s":      parse("1 2: put a=1", "4 3: get a=1"),
		`step 1: the action is "append"`:                      parse("1 2: get a=, append a=1"),
		"a get has no key":                                    parse("1 2: get =1"),
		"a get has Replaces":                                  parse("1 2: get a=2 replaces 1"),
		"a put has no value":                                  parse("1 2: put a="),
		"a delete has a value":                                parse("1 2: put a=1, delete a=1"),
		`a scan from "c" to "a" covers no key`:                parse("1 2: scan c a"),
		`a scan found the key "b" without a value`:            parse("1 2: scan a c b="),
		`it writes "1" to the key "a", as transaction 0 has`:  parse("1 2 failed: put a=1", "3 4: put a=1"),
		`it deletes the key "a", which it has neither found`:  parse("1 2: get a=, delete a"),
		"it begins before transaction 0 of its session 1 has": parse("1 3 s1: get a=", "2 4 s1: get a="),
	} {
		r, err := Check(history, Rules{Serializable, SessionOrder})
		if err == nil || !strings.Contains(err.Error(), want) || r.Verdict != linearizability.Undecided {
			t.Errorf("Check(%s) = %s, %v; want undecided, and an error containing %q", show(history), r.Verdict, err, want)
		}
	}
	for _, rules := range []Rules{{}, {Level: Serializable + 1}, {Serializable, AnyOrder + 1}} {
		if r, err := Check(nil, rules); err == nil || r.Verdict != linearizability.Undecided {
			t.Errorf("Check(%+v) = %s, %v; want undecided, and an error", rules, r.Verdict, err)
		}
	}
}

func TestTooManyScannedKeysAreUndecided(t *testing.T) {
	var lines []string
	for i := range 2100 {
		lines = append(lines, fmt.Sprintf("%d %d: scan a z, get k%[1]d=", i, i+1))
	}
	r, err := Check(parse(lines...), Rules{Level: Serializable})
	if err != nil || r.Verdict != linearizability.Undecided || !strings.Contains(r.Limit, "4410000 keys") {
		t.Errorf("Check() = %+v, %v; want undecided, with a limit that names 4410000 keys", r, err)
	}
}
