package search_test

import (
	"context"
	"errors"
	"slices"
	"testing"

	"tribune/internal/testenv"
	"tribune/internal/testsim"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/runner"
	"tribune/scenarios/search"
	"tribune/scenarios/spec"
	"tribune/sim/explore"
	"tribune/sim/launch"
)

// lateWrite can violate the check "exclusive": with a short lock-delay, a lock holder still writes to the protected
// resource after its session was destroyed.
const lateWrite = `
topology: {servers: 3, clients: 2}
workload: {rate: 10, contenders: 2, lock_delay: 1s}
duration: 20s
faults:
  - {kind: loss, at: 3s, for: 5s, rate: 0.02}
  - {kind: disk-slow, target: random, at: 4s, for: 4s, by: 5ms}
  - {kind: expel, at: 8s}
  - {kind: slow-link, target: random, at: 9s, for: 4s, by: 5ms}
  - {kind: clock-jump, target: random, at: 11s, by: 1m}
explore:
  {servers: [3, 3], clients: [2, 2], rate: [10, 10], contenders: [2, 2], faults: [5, 8],
    kinds: [expel, loss, disk-slow, slow-link]}
`

// TestLongExtraFoundFailureShrinksToAFileThatFails is an end-to-end test: it finds a failure, writes it to a file, shrinks
// it, and runs the new file.
func TestLongExtraFoundFailureShrinksToAFileThatFails(t *testing.T) {
	testenv.Long(t)
	ctx := t.Context()
	from, err := format.Parse("late-write", []byte(lateWrite))
	if err != nil {
		t.Fatal(err)
	}
	var found *spec.Scenario
	e := explore.New(search.Subject{From: *from, Binary: testsim.Binary(t)}, explore.Options{First: 1, Last: 20, Parallel: 2},
		func(r explore.Run[spec.Scenario]) {
			if r.Outcome.Failure != "" && found == nil {
				found = &r.Case
			}
		})
	if err := e.Explore(ctx); err != nil || found == nil {
		t.Fatalf("Explore() = %v, want a failure within 20 cases", err)
	}
	roundTrip := func(s spec.Scenario, summary string) spec.Scenario {
		t.Helper()
		text := format.Write(s, summary)
		parsed, err := format.Parse("late-write", text)
		if err != nil {
			t.Fatalf("Parse() failed: %v\n%s", err, text)
		}
		return *parsed
	}
	original := roundTrip(*found, "")
	candidates := 0
	smallest, r, err := search.Shrinking{Binary: testsim.Binary(t), Parallel: 2,
		Tried: func(string, bool) { candidates++ }}.Shrink(ctx, original)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d faults became %d after %d candidates", len(original.Faults), len(smallest.Faults), candidates)
	if !slices.ContainsFunc(smallest.Faults, func(f spec.Fault) bool { return f.Kind == "expel" }) {
		t.Errorf("Shrink() =\n%swant it to keep the expel fault", format.Write(smallest, ""))
	}
	if smallest.Duration.Duration > original.Duration.Duration || smallest.Workload.Rate > original.Workload.Rate {
		t.Errorf("Shrink() =\n%swant at most the original duration and rate", format.Write(smallest, ""))
	}
	reloaded := roundTrip(smallest, search.Describe(r))
	rerun, err := runner.Run(ctx, testsim.Binary(t), runner.Order{Scenario: reloaded, Seed: reloaded.Seed}, launch.Perturb{},
		runner.Listener{})
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"exclusive violated"}
	if !slices.Equal(search.Signature(rerun), want) || rerun.Fingerprint != r.Fingerprint {
		t.Errorf("signature of the shrunk file = %q, want %q; same fingerprint = %t, want true",
			search.Signature(rerun), want, rerun.Fingerprint == r.Fingerprint)
	}
	checkEachFaultIsNeeded(t, reloaded, want)
}

func TestShrinkingTracksARunThatEndsWithAnError(t *testing.T) {
	s, err := format.Parse("late-write", []byte(lateWrite))
	if err != nil {
		t.Fatal(err)
	}
	ended := 0
	track := func(context.Context, spec.Scenario) func() { return func() { ended++ } }
	_, _, err = search.Shrinking{Binary: "/no/such/binary", Track: track}.Shrink(t.Context(), *s)
	if err == nil || ended != 1 {
		t.Errorf("Shrink() without a binary = %v after %d tracked runs, want an error after 1", err, ended)
	}
}

// checkEachFaultIsNeeded checks that removing any one fault of a scenario changes or removes its failure.
func checkEachFaultIsNeeded(t *testing.T, s spec.Scenario, signature []string) {
	t.Helper()
	for i, f := range s.Faults {
		reduced := s
		reduced.Faults = slices.Delete(slices.Clone(s.Faults), i, i+1)
		result, err := runner.Run(t.Context(), testsim.Binary(t), runner.Order{Scenario: reduced, Seed: reduced.Seed}, launch.Perturb{},
			runner.Listener{})
		if err != nil {
			t.Fatal(err)
		}
		if slices.Equal(search.Signature(result), signature) {
			t.Errorf("the shrunk scenario also fails without its %s fault, want every fault to be necessary:\n%s",
				f.Kind, format.Write(s, ""))
		}
	}
}

func TestLongExtraShrinkingStopsWhenItsContextEnds(t *testing.T) {
	testenv.Long(t)
	s, err := format.Parse("late-write", []byte(lateWrite))
	if err != nil {
		t.Fatal(err)
	}
	cancelledCtx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, _, err := (search.Shrinking{Binary: testsim.Binary(t)}).Shrink(cancelledCtx, *s); !errors.Is(err, context.Canceled) ||
		errors.Is(err, search.ErrPasses) {
		t.Errorf("Shrink() with a cancelled context = %v, want context.Canceled and not ErrPasses", err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	for s.Seed = 1; s.Seed <= 20; s.Seed++ {
		smallest, r, err := search.Shrinking{Binary: testsim.Binary(t)}.Shrink(ctx, *s)
		if errors.Is(err, search.ErrPasses) {
			continue
		}
		if !errors.Is(err, search.ErrStopped) || len(smallest.Faults) != len(s.Faults) || r.OK() {
			t.Errorf("Shrink() past its deadline = %v with %d faults, want ErrStopped and a failing run with all %d",
				err, len(smallest.Faults), len(s.Faults))
		}
		return
	}
	t.Error("none of 20 seeds fails, want at least one")
}
