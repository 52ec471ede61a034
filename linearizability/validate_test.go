package linearizability_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"tribune/linearizability"
)

func TestMalformedHistoryGetsNoVerdict(t *testing.T) {
	const budget = linearizability.DefaultBudget
	check := func(o op) linearizability.Result {
		first := op{Kind: linearizability.Put, Value: "a", Outcome: ok, Call: 1, Return: 2}
		return linearizability.Check([]op{first, o}, budget)
	}
	checkTxn := func(verb linearizability.Verb, outcome linearizability.Outcome) linearizability.Result {
		txn := linearizability.Txn{Steps: []linearizability.Step{{Verb: verb, Key: "x"}}, Outcome: outcome}
		return linearizability.CheckTxns([]linearizability.Txn{txn}, budget)
	}
	checkLock := func(o linearizability.LockOp) linearizability.Result {
		return linearizability.CheckLock([]linearizability.LockOp{o}, budget)
	}
	for want, r := range map[string]linearizability.Result{
		`operation 1 of the history: the outcome is ""`:          check(op{Kind: linearizability.Get, Call: 3, Return: 4}),
		`operation 1 of the history: the outcome is "info"`:      check(op{Kind: linearizability.Delete, Outcome: "info"}),
		`operation 1 of the history: the kind is "write"`:        check(op{Kind: "write", Outcome: ok}),
		`it returns at 0s, before its call at 3s`:                check(op{Kind: linearizability.Get, Outcome: ok, Call: 3 * time.Second}),
		`operation 0 of the history: the verb of a step is "rm"`: checkTxn("rm", ok),
		`operation 0 of the history: the outcome is "fail"`:      checkTxn(linearizability.StepGet, "fail"),
		`operation 0 of the history: the kind is "lock"`:         checkLock(linearizability.LockOp{Kind: "lock", Outcome: ok}),
		`operation 0 of the history: the outcome is ""`:          checkLock(linearizability.LockOp{Kind: linearizability.LockRead}),
	} {
		if r.Verdict != linearizability.Undecided || !strings.Contains(fmt.Sprint(r.Err), want) {
			t.Errorf("the verdict is %s with the error %v, want undecided with %q", r.Verdict, r.Err, want)
		}
		if page := r.Visualization(); page != "" {
			t.Errorf("Visualization() after %q has %d bytes, want none", want, len(page))
		}
	}

	for _, outcome := range []linearizability.Outcome{unknown, linearizability.Failed} {
		if r := check(op{Kind: linearizability.Delete, Outcome: outcome, Call: 3}); r.Verdict != holds || r.Err != nil {
			t.Errorf("Check() with the outcome %s and no Return = %s, %v; want holds", outcome, r.Verdict, r.Err)
		}
	}
}
