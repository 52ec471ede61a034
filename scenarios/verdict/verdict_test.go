package verdict

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/linearizability"
	"tribune/linearizability/versions"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/checks"
	"tribune/scenarios/suite/canary"
	"tribune/scenarios/verdict/levels"
	"tribune/scenarios/verdict/outage"
	"tribune/sim"
	"tribune/sim/nemesis"
)

const (
	second = time.Second
	minute = time.Minute
)

// canaries returns results that a check must reject, keyed by the check's name and an optional variant.
func canaries() map[string]Result {
	const ok = linearizability.OK
	put := func(value string, call, ret time.Duration) linearizability.Op {
		return linearizability.Op{Client: 1, Key: "x", Kind: linearizability.Put, Value: value, Outcome: ok,
			Call: call, Return: ret}
	}
	get := func(mode, value string, index uint64, call, ret time.Duration) linearizability.Op {
		return linearizability.Op{
			Client: 2, Key: "x", Kind: linearizability.Get, Mode: mode, Found: true, Seen: value, SeenAt: index,
			Outcome: ok, Call: call, Return: ret, ServedBy: "s1", Life: 1, KnownLeader: true,
		}
	}
	puts := []linearizability.Op{put("a", 0, 1), put("b", 2, 3)}
	set := []linearizability.Step{{Verb: linearizability.StepSet, Key: "x", Value: "a", SeenAt: 5}}
	read := []linearizability.Step{{Verb: linearizability.StepGetOrEmpty, Key: "x"}}
	start := map[string]levels.Level{levels.Server: {Goroutines: 80, Streams: 20}}
	end := map[string]levels.Level{levels.Server: {Goroutines: 80, Streams: 60}}
	held := map[string]uint64{levels.Server: levels.ServerMemory + 1}
	return map[string]Result{
		"linearizable": {History: append(puts, get("default", "a", 5, minute, 2*minute))},
		"outage":       {Facts: Facts{Healed: 3 * minute}, History: append(puts, put("c", 4, 2*minute))},
		"behind":       {History: append(puts, get("default", "a", 5, minute, 2*minute))},
		"staleness":    {History: append(puts, get("stale", "a", 5, minute, 2*minute))},
		"durable":      {History: append(puts, get("consistent", "a", 5, minute, 2*minute))},
		"sequential":   {History: append(puts, get("stale", "b", 6, 4, 5), get("stale", "a", 5, 6, 7))},
		"transactions": {Transactions: []linearizability.Txn{
			{Client: 1, Done: true, Outcome: ok, Call: 0, Return: 1, Steps: set},
			{Client: 2, Done: true, Outcome: ok, Call: 2, Return: 3, Steps: read},
		}},
		"locks": {Lock: &Locking{History: []linearizability.LockOp{
			{Client: 1, Kind: linearizability.LockAcquire, Session: "s", Done: true, Outcome: ok, Call: 0, Return: 1},
			{Client: 2, Kind: linearizability.LockAcquire, Session: "t", Done: true, Outcome: ok, Call: 2, Return: 3},
			{Client: 1, Kind: linearizability.LockRenew, Session: "s", Done: true, Outcome: ok, Call: 4, Return: 5},
		}}},
		"exercised":  {Missed: []nemesis.Miss{{Number: 1, Kind: "kill", Cause: nemesis.NoTrigger}}},
		"exclusive":  {Lock: &Locking{Late: []string{"a write"}}},
		"invariants": {Violations: []sim.Violation{{Invariant: "any"}}},
		"recovery": {Recovery: Recovered{Members: Reached{Asked: true,
			Text: "s2 is alive, but s1 sees it in state 4"}}},
		"recovery, unread": {Unread: "a key could not be read"},
		"leaks, memory":    {Figures: Figures{Levels: levels.Levels{Asked: true}, Memory: levels.Memory{Held: held}}},
		"leaks":            {Figures: Figures{Levels: levels.Levels{Asked: true, Text: levels.DescribeLeaks(start, end, 2, 0)}}},
	}
}

// checksWithLimits returns the default checks, plus limits on outages and on the age of default reads.
func checksWithLimits(maxOutage, maxReadAge time.Duration) spec.Checks {
	c := spec.Defaults().Checks
	c.Outage.Duration = maxOutage
	c.Behind.Duration = maxReadAge
	return c
}

func TestEachCheckRejectsItsCanary(t *testing.T) {
	calls, err := canary.Calls([]string{"."}, "verdict", "problems", "object", "within")
	if err != nil {
		t.Fatal(err)
	}
	names := canary.Checks(calls)
	if len(names) < 10 {
		t.Errorf("Calls() found %d checks, want at least 10: %q", len(names), names)
	}
	hasCanary := map[string]bool{}
	for name, r := range canaries() {
		r.Check(checksWithLimits(30*second, second))
		r.CheckExercised(spec.Defaults())
		check, _, _ := strings.Cut(name, ", ")
		i := slices.IndexFunc(r.Verdicts, func(v Verdict) bool { return v.Check == check })
		if i < 0 || r.Verdicts[i].Got != spec.Violated {
			t.Errorf("Check() of the canary %q: verdicts = %+v, want %s violated", name, r.Verdicts, check)
		}
		hasCanary[check] = true
	}
	for _, name := range names {
		if !hasCanary[name] {
			t.Errorf("the check %q has no canary; add one to canaries()", name)
		}
	}
	for _, name := range append([]string{Run, Limits, ProgressCheck}, names...) {
		if c, _ := checks.Lookup(name); c.Meaning == "" {
			t.Errorf("the check %q has no meaning; add a row to checks.Table", name)
		}
	}
	correct := passingRun()
	correct.Check(checksWithLimits(second, second))
	correct.CheckExercised(spec.Defaults())
	if len(correct.Verdicts) != len(names) {
		t.Errorf("Check() of a correct run added %d verdicts, want %d", len(correct.Verdicts), len(names))
	}
	for _, v := range correct.Verdicts {
		if !v.OK {
			t.Errorf("Check() of a correct run: %s = %s (%s), want %s", v.Check, v.Got, v.Text, v.Expected)
		}
	}
}

// passingRun returns a result to which every check applies, and which passes them all.
func passingRun() Result {
	op := linearizability.Op{Client: 1, Key: "x", Kind: linearizability.Put, Value: "a", Outcome: linearizability.OK,
		Return: 1}
	set := []linearizability.Step{{Verb: linearizability.StepSet, Key: "y", Value: "a"}}
	return Result{
		History: []linearizability.Op{op},
		Lock:    &Locking{},
		Transactions: []linearizability.Txn{{Client: 1, Done: true, Outcome: linearizability.OK, Return: 1,
			Steps: set}},
		Figures: Figures{Levels: levels.Levels{Asked: true}, Staleness: map[string]versions.Staleness{},
			Leaderless: []outage.Span{}},
	}
}

func TestRecoveryNeedsEachCondition(t *testing.T) {
	conditions := reflect.TypeFor[Recovered]()
	if n := conditions.NumField(); n != len(Recovered{}.Parts()) {
		t.Errorf("Parts() has %d entries, want %d, one per field", len(Recovered{}.Parts()), n)
	}
	for i := range conditions.NumField() {
		var r Result
		reflect.ValueOf(&r.Recovery).Elem().Field(i).Set(reflect.ValueOf(Reached{Asked: true, Text: "not there"}))
		r.recovery(spec.Holds)
		if v := r.Verdicts[0]; v.OK || !strings.Contains(v.Text, "not there") {
			t.Errorf("recovery() with %s not reached = %s (%s), want a violation with the reason",
				conditions.Field(i).Name, v.Got, v.Text)
		}
	}
}

func TestTransactionsAreCheckedUnlessNil(t *testing.T) {
	checked := func(r Result) bool {
		r.Check(spec.Defaults().Checks)
		return slices.ContainsFunc(r.Verdicts, func(v Verdict) bool { return v.Check == "transactions" })
	}
	if checked(Result{}) {
		t.Error("Check() with nil Transactions added a transactions verdict, want none")
	}
	if !checked(Result{Transactions: []linearizability.Txn{}}) {
		t.Error("Check() with empty, non-nil Transactions added no transactions verdict, want one")
	}
}

func TestViolatedVerdictHasOnlyItsFirstProblem(t *testing.T) {
	r := Result{Unread: "k1 could not be read", Violations: []sim.Violation{
		{At: time.Second, Invariant: "a", Text: "cause"}, {Invariant: "b", Text: "effect"}, {Invariant: "c"},
	}}
	r.Recovery.Leader = Reached{Asked: true, OK: true}
	r.invariants(spec.Holds)
	r.recovery(spec.Holds)
	r.problems("durable", spec.Holds, "70 acknowledged writes", []string{"k1 is lost"})
	for i, want := range []string{"at 1s a: cause; and 2 more", r.Unread, "k1 is lost"} {
		if v := r.Verdicts[i]; v.OK || v.Text != want {
			t.Errorf("%s = %s (%s), want violated (%s)", v.Check, v.Got, v.Text, want)
		}
	}
}

func TestOverdueRunFailsWhateverItsScenarioExpects(t *testing.T) {
	const overdue = "it has waited 20m for the final reads"
	for _, expected := range []string{spec.Holds, spec.Violated} {
		c := spec.Defaults().Checks
		c.Recovery = expected
		r := Result{Overdue: overdue}
		r.CheckOverdue(c)
		if r.OK() || !slices.ContainsFunc(r.Verdicts, func(v Verdict) bool { return v.Text == overdue }) {
			t.Errorf("CheckOverdue() with recovery: %s gave %+v, want a failure with the text %q", expected, r.Verdicts, overdue)
		}
	}
}
