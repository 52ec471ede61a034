package main

import (
	"testing"

	"tribune/sim/explore/worker"
)

func TestTruncatedReplacesCaseOfFailure(t *testing.T) {
	want := worker.Failure{Cause: "runs differ", Case: "seed: 1", Command: "simctl run", Diverged: true}
	got := *result{Result: worker.Result{Failure: &want}}.truncated().Failure
	if got.Case == want.Case {
		t.Errorf("truncated() kept the case %q, want a note in its place", got.Case)
	}
	if got.Case = want.Case; got != want {
		t.Errorf("truncated().Failure = %+v apart from its case, want %+v", got, want)
	}
}
