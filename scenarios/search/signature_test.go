package search_test

import (
	"errors"
	"io/fs"
	"slices"
	"testing"

	"tribune/linearizability"
	"tribune/scenarios/runner"
	"tribune/scenarios/search"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim/explore"
)

var _ explore.Subject[spec.Scenario] = search.Subject{}

func TestSignature(t *testing.T) {
	failed := func(check string) verdict.Verdict {
		return verdict.Verdict{Check: check, Expected: "holds", Got: "violated", Text: "at 3 s"}
	}
	missed := verdict.Reached{Asked: true, Text: "s1 lags"}
	for _, c := range []struct {
		description string
		r           verdict.Result
		want        []string
	}{
		{"an expected violation", verdict.Result{Verdicts: []verdict.Verdict{{Check: "durable", Expected: "violated",
			Got: "violated", OK: true}}}, nil},
		{"failed checks", verdict.Result{Verdicts: []verdict.Verdict{failed("durable"), failed("linearizable")}},
			[]string{"durable violated", "linearizable violated"}},
		{"anomalies, once per kind",
			verdict.Result{Verdicts: []verdict.Verdict{{Check: "linearizable", Anomalies: []linearizability.Anomaly{
				{Kind: linearizability.StaleRead, Key: "k1"}, {Kind: linearizability.LostWrite,
					Key: "k1"}, {Kind: linearizability.StaleRead, Key: "k2"},
			}}}}, []string{"linearizable: lost write", "linearizable: stale read"}},
		{"invariants, once per name", verdict.Result{
			Verdicts: []verdict.Verdict{failed("invariants")},
			Violations: []verdict.Violation{{Invariant: "wake-up", Text: "c1"}, {Invariant: "election safety"},
				{Invariant: "wake-up", Text: "c2"}},
		}, []string{"election safety", "wake-up"}},
		{"missing recovery conditions", verdict.Result{
			Verdicts: []verdict.Verdict{failed("recovery")},
			Recovery: verdict.Recovered{Leader: verdict.Reached{Asked: true, OK: true}, Write: missed,
				Converge: missed},
		}, []string{"no equal state of all servers", "no write"}},
	} {
		if got := search.Signature(c.r); !slices.Equal(got, c.want) {
			t.Errorf("%s: Signature() = %q, want %q", c.description, got, c.want)
		}
	}
	for output, want := range map[string]string{
		"panic: index 7 of 3\n\ngoroutine 12:": "no result: panic: index N of N",
		"":                                     "no result: exit status N",
	} {
		exitErr := &runner.ExitError{Name: "x", Seed: 5, Err: errors.New("exit status 2"), Output: output}
		if got, err := search.SignatureOf(verdict.Result{}, exitErr); err != nil || !slices.Equal(got, []string{want}) {
			t.Errorf("signatureOf(output %q) = %q, %v; want %q", output, got, err, want)
		}
	}
}

// A machine that cannot start another process must not look like a bug of the agent.
func TestRunThatCannotStartIsAnError(t *testing.T) {
	s := defaultScenario(t)
	const missingBinary = "/does/not/exist"
	subject := search.Subject{From: s, Binary: missingBinary}
	if got, err := subject.Run(t.Context(), s); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Run() with a missing binary = %q, %v; want fs.ErrNotExist", got.Failure, err)
	}
	if _, _, err := (search.Shrinking{Binary: missingBinary}).Shrink(t.Context(), s); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Shrink() with a missing binary = %v, want fs.ErrNotExist", err)
	}
}
