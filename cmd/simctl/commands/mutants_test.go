package commands

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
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
		table: newSuiteTable(&Console{Err: io.Discard}, mutantsOptions{}, mutants.Rates{}, 1)}
	got, err := suite.trial(t.Context(), "/bin/false", "tiny.yaml", 1)
	if err != nil || !slices.Equal(got.Checks, []string{"the run"}) {
		t.Errorf("trial(/bin/false) = %+v, %v; want the failed check \"the run\"", got, err)
	}
}

func TestCheckSelectsMutantsByName(t *testing.T) {
	o := mutantsOptions{parallel: 1, bound: 1}
	if all, err := o.check(nil); err != nil || len(all) != len(mutants.All()) {
		t.Errorf("check(nil) = %d mutants, %v; want %d", len(all), err, len(mutants.All()))
	}
	escaped := mutants.Escaped()[0].Name
	named, err := o.check([]string{escaped, "blind-cas"})
	if err != nil || len(named) != 2 || named[0].Name != "blind-cas" || named[1].Name != escaped {
		t.Errorf("check() = %+v, %v; want blind-cas and %s", named, err, escaped)
	}
}

func TestListOfNamedMutants(t *testing.T) {
	escaped := mutants.Escaped()[0].Name
	for _, c := range []struct {
		names []string
		lines int
	}{
		{[]string{"blind-cas"}, 3},
		{[]string{"lost-fsync", "blind-cas"}, 4},
		{[]string{escaped}, 3},
		{[]string{escaped, "blind-cas"}, 7},
	} {
		text := mustRun(t, append([]string{"mutants", "-list"}, c.names...))
		if strings.Count(text, "\n") != c.lines {
			t.Errorf("simctl mutants -list %q printed:\n%s\nwant %d lines", c.names, text, c.lines)
		}
		for _, name := range c.names {
			if !strings.Contains(text, "\n| `"+name+"` |") {
				t.Errorf("simctl mutants -list %q printed:\n%s\nwant a row for %s", c.names, text, name)
			}
		}
	}
}

func TestMissingRatesFile(t *testing.T) {
	const none = "none.json"
	for _, c := range []struct {
		name string
		mutantsOptions
		ok bool
	}{
		{"no -rates", mutantsOptions{rate: 10}, true},
		{"the first update", mutantsOptions{rates: none, update: true}, true},
		{"an update in a missing directory", mutantsOptions{rates: "none/rates.json", update: true}, false},
		{"a comparison with a missing file", mutantsOptions{rates: none, rate: 10}, false},
		{"a list with a missing file", mutantsOptions{rates: none, list: true}, false},
	} {
		baseline, err := c.mutantsOptions.loadBaseline()
		if c.ok != (err == nil) || !c.ok && !errors.Is(err, errInput) || len(baseline.Rates) > 0 {
			t.Errorf("%s: loadBaseline() = %+v, %v; want no rates, success %t (else errInput)",
				c.name, baseline.Rates, err, c.ok)
		}
	}
	if _, _, got := simctl("mutants", "-list", "-rates", none); got != exitInput {
		t.Errorf("simctl mutants -list -rates = status %d, want %d", got, exitInput)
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
