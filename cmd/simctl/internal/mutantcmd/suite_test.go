package mutantcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"tribune/scenarios/mutants"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
	"tribune/sim/explore"
)

func TestSummaryEndsWithItsVerdict(t *testing.T) {
	caught := mutants.Rate{Seeds: 3, Caught: 1}
	for _, c := range []struct {
		name string
		mutantResult
		want string
	}{
		{"caught", mutantResult{rate: caught}, "PASS"},
		{"not caught", mutantResult{rate: mutants.Rate{Seeds: 3}}, "FAIL: m (not caught)"},
		{"a known escape", mutantResult{mutant: mutants.Mutant{Escapes: "it is rare"}, rate: mutants.Rate{Seeds: 3}}, "PASS"},
		{"the agent without the bug fails too", mutantResult{rate: caught, falseAlarms: []uint64{2}}, "FAIL: m (false alarm)"},
		{"caught half as often as before", mutantResult{rate: caught, halved: true}, "FAIL: m (rate halved)"},
		{"a run that failed to start", mutantResult{rate: caught, err: errors.New("no memory")}, "FAIL: m (error)"},
	} {
		c.mutant.Name = "m"
		var out strings.Builder
		table := newSuiteTable(&console{out: &out, err: io.Discard}, suiteOptions{}, mutants.Rates{}, 1)
		ok := table.summary([]mutantResult{c.mutantResult})
		if ok != (c.want == "PASS") || !strings.HasSuffix(out.String(), "\n"+c.want+"\n") {
			t.Errorf("%s: summary() = %t, and printed\n%swant the last line %q, and a result that agrees", c.name, ok, &out, c.want)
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
