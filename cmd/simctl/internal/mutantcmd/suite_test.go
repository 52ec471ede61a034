package mutantcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"testing"

	"tribune/scenarios/format"
	"tribune/scenarios/mutants"
	"tribune/scenarios/spec"
	"tribune/sim/explore"
)

func TestMutantResultOK(t *testing.T) {
	caught := mutants.Rate{Seeds: 3, Caught: 1}
	for _, c := range []struct {
		name string
		mutantResult
		ok bool
	}{
		{"caught", mutantResult{rate: caught}, true},
		{"not caught", mutantResult{rate: mutants.Rate{Seeds: 3}}, false},
		{"a known escape", mutantResult{mutant: mutants.Mutant{Escapes: "it is rare"},
			rate: mutants.Rate{Seeds: 3}}, true},
		{"the agent without the bug fails too", mutantResult{rate: caught, falseAlarms: []uint64{2}}, false},
		{"caught half as often as before", mutantResult{rate: caught, halved: true}, false},
		{"a run that failed to start", mutantResult{rate: caught, err: errors.New("no memory")}, false},
	} {
		if got := c.mutantResult.ok(); got != c.ok {
			t.Errorf("%s: ok() = %v, want %v", c.name, got, c.ok)
		}
	}
}

func TestCrashCatchesAMutant(t *testing.T) {
	s, err := format.Parse("tiny.yaml", []byte("duration: 1s\n"))
	if err != nil {
		t.Fatal(err)
	}
	suite := mutantSuite{files: map[string]spec.Scenario{"tiny.yaml": *s},
		table: newSuiteTable(&console{err: io.Discard}, suiteOptions{}, mutants.Rates{}, 1)}
	got, err := suite.trial(t.Context(), "/bin/false", "tiny.yaml", 1)
	if err != nil || !slices.Equal(got.Checks, []string{"the run"}) {
		t.Errorf("trial(/bin/false) = %+v, %v; want the failed check \"the run\"", got, err)
	}
}

// nondeterministic is a fake explore.Subject that returns a different fingerprint for every run.
type nondeterministic struct{ runs atomic.Int64 }

func (*nondeterministic) Fresh(number uint64) stormCase {
	return stormCase{number, spec.Scenario{Seed: number + 4}}
}

func (r *nondeterministic) Vary(number uint64, _, _ stormCase) stormCase { return r.Fresh(number) }

func (r *nondeterministic) Run(context.Context, stormCase) (explore.Outcome, error) {
	return explore.Outcome{Features: []string{"started"}, Fingerprint: fmt.Sprint(r.runs.Add(1))}, nil
}

func TestNondeterministicCorpusIsAnError(t *testing.T) {
	s := storms{bound: 3, parallel: 1}
	err := s.explore(t.Context(), &nondeterministic{})
	if want := "a bug in the simulator: one case gave two different runs, seed 5"; err == nil ||
		err.Error() != want || len(s.corpusRuns) > 0 {
		t.Errorf("explore() = %v with %d cases, want %q and none", err, len(s.corpusRuns), want)
	}
}
