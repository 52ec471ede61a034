package mutants_test

import (
	"errors"
	"io/fs"
	"math"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/scenarios/mutants"
)

// The values are from Newcombe, Two-sided confidence intervals for the single
// proportion (Statistics in Medicine 17, 1998), table I, method 3, and from the
// formula, solved by hand for the extreme cases.
func TestWilson(t *testing.T) {
	for _, c := range []struct {
		caught, runs int
		low, high    float64
	}{
		{81, 263, 0.2553, 0.3662},
		{15, 148, 0.0624, 0.1605},
		{0, 20, 0, 0.1611},
		{1, 29, 0.0061, 0.1718},
		{29, 29, 0.8830, 1},
		{0, 1, 0, 0.7935},
		{1, 1, 0.2065, 1},
		{0, 0, 0, 1},
	} {
		low, high := mutants.Wilson(c.caught, c.runs)
		if math.Abs(low-c.low) > 5e-5 || math.Abs(high-c.high) > 5e-5 {
			t.Errorf("Wilson(%d, %d) = %.4f to %.4f, want %.4f to %.4f", c.caught, c.runs, low, high, c.low, c.high)
		}
	}
}

// rate returns the rate of a mutant from the number of catches and the number of seeds tried.
func rate(caught, seeds int) mutants.Rate {
	trials := make([]mutants.Trial, seeds)
	for i := range caught {
		trials[i].Checks = []string{"linearizable"}
	}
	return mutants.NewRate(mutants.Mutant{Name: "m"}, trials)
}

func TestHalvedNeedsSignificance(t *testing.T) {
	for _, c := range []struct {
		name                   string
		baseline, baselineRuns int
		current, currentRuns   int
		halved                 bool
	}{
		{name: "the same", baseline: 15, baselineRuns: 15, current: 15, currentRuns: 15},
		{name: "all, then none", baseline: 15, baselineRuns: 15, current: 0, currentRuns: 15, halved: true},
		{name: "all, then half", baseline: 10, baselineRuns: 10, current: 5, currentRuns: 10, halved: true},
		{name: "all, then more than half", baseline: 10, baselineRuns: 10, current: 6, currentRuns: 10},
		{name: "half of 8, not significant (p = 0.085)", baseline: 8, baselineRuns: 10, current: 4, currentRuns: 10},
		{name: "less than half of 8", baseline: 8, baselineRuns: 10, current: 3, currentRuns: 10, halved: true},
		{name: "half, then none", baseline: 5, baselineRuns: 10, current: 0, currentRuns: 10, halved: true},
		{name: "half, then few", baseline: 5, baselineRuns: 10, current: 2, currentRuns: 10},
		{name: "half, then few, in 40 runs", baseline: 20, baselineRuns: 40, current: 8, currentRuns: 40, halved: true},
		{name: "lower, but more than half", baseline: 100, baselineRuns: 100, current: 60, currentRuns: 100},
		{name: "one seed is not significant", baseline: 15, baselineRuns: 15, current: 0, currentRuns: 1},
		{name: "rare, then none in 15 runs", baseline: 3, baselineRuns: 15, current: 0, currentRuns: 15},
		{name: "rare, then none in 50 runs", baseline: 3, baselineRuns: 15, current: 0, currentRuns: 50, halved: true},
		{name: "never caught", baseline: 0, baselineRuns: 15, current: 0, currentRuns: 1000},
		{name: "no baseline", current: 0, currentRuns: 15},
		{name: "increased", baseline: 3, baselineRuns: 15, current: 15, currentRuns: 15},
	} {
		if got := mutants.Halved(rate(c.baseline, c.baselineRuns), rate(c.current, c.currentRuns)); got != c.halved {
			t.Errorf("%s: Halved() = %v, want %v", c.name, got, c.halved)
		}
	}
}

func TestTimeToCatch(t *testing.T) {
	caught := func(d time.Duration) mutants.Trial {
		return mutants.Trial{Checks: []string{"recovery"}, Virtual: d}
	}
	missed := func(d time.Duration) mutants.Trial { return mutants.Trial{Virtual: d} }
	for _, c := range []struct {
		trials []mutants.Trial
		want   time.Duration
		ok     bool
	}{
		{nil, 0, false},
		{[]mutants.Trial{missed(5), missed(7)}, 0, false},
		{[]mutants.Trial{caught(5)}, 5, true},
		{[]mutants.Trial{caught(5), caught(7), caught(6)}, 6, true},
		{[]mutants.Trial{caught(5), caught(7)}, 6, true},
		// From trial 1: 10+20; from trial 2: 20; from trial 3, wrapping around: 30+10+20.
		{[]mutants.Trial{missed(10), caught(20), missed(30)}, 30, true},
	} {
		if got, ok := mutants.TimeToCatch(c.trials); got != c.want || ok != c.ok {
			t.Errorf("TimeToCatch(%+v) = %d, %v; want %d, %v", c.trials, got, ok, c.want, c.ok)
		}
	}
}

func TestMedianCountsMissedMutantsAsInfinite(t *testing.T) {
	for _, c := range []struct {
		caught []time.Duration
		total  int
		want   time.Duration
		ok     bool
	}{
		{nil, 0, 0, false},
		{[]time.Duration{3, 1, 2}, 3, 2, true},
		{[]time.Duration{3, 1, 2}, 5, 3, true},
		{[]time.Duration{30, 10, 20}, 4, 25, true},
		{[]time.Duration{3, 1, 2}, 6, 0, false},
		{[]time.Duration{3, 1, 2}, 7, 0, false},
	} {
		if got, ok := mutants.Median(c.caught, c.total); got != c.want || ok != c.ok {
			t.Errorf("Median(%v, %d) = %d, %v; want %d, %v", c.caught, c.total, got, ok, c.want, c.ok)
		}
	}
}

func TestNewRateNamesMostFrequentCheck(t *testing.T) {
	r := mutants.NewRate(mutants.Mutant{Name: "m", Scenario: "s.yaml"}, []mutants.Trial{
		{Checks: []string{"recovery", "invariants"}, Virtual: time.Minute},
		{Virtual: time.Minute},
		{Checks: []string{"recovery"}, Virtual: time.Minute},
	})
	want := mutants.Rate{
		Mutant: "m", Scenario: "s.yaml", Seeds: 3, Caught: 2, Rate: 0.667, Interval: [2]float64{0.208, 0.939},
		Check: "recovery", ToCatch: "1m0s",
	}
	if r != want {
		t.Errorf("NewRate() = %+v, want %+v", r, want)
	}
	tie := mutants.NewRate(mutants.Mutant{}, []mutants.Trial{{Checks: []string{"sequential", "linearizable"}}})
	if tie.Check != "linearizable" {
		t.Errorf("NewRate(two checks that fail equally often).Check = %s, want linearizable", tie.Check)
	}
}

func TestRatesFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "rates.json")
	baseline, err := mutants.ReadRates(file)
	if !errors.Is(err, fs.ErrNotExist) {
		t.Fatalf("ReadRates(missing file) = %+v, %v; want fs.ErrNotExist", baseline, err)
	}
	a, b := rate(3, 15), rate(5, 15)
	a.Mutant, b.Mutant = "a", "b"
	b.Plain = &mutants.Found{Runs: 15}
	baseline.Command, baseline.Machine = "simctl", "a machine"
	if err := baseline.With(b, a).WriteFile(file); err != nil {
		t.Fatal(err)
	}
	got, err := mutants.ReadRates(file)
	if want := (mutants.Rates{Command: "simctl", Machine: "a machine", Rates: []mutants.Rate{a, b}}); err != nil ||
		!reflect.DeepEqual(got, want) {
		t.Fatalf("ReadRates() = %+v, %v; want %+v", got, err, want)
	}
	for _, seed := range []int{4, 2} {
		trials := make([]mutants.Trial, 5)
		trials[seed-1].Checks = []string{"recovery"}
		trials[4].Checks = []string{"leaks"}
		got = got.WithFirst(mutants.Mutant{Name: "c"}, trials[4:]).WithFirst(mutants.Mutant{Name: "b"}, trials)
	}
	if first, _ := got.FirstOf("b"); first.Seed != 2 || !slices.Equal(first.Checks, []string{"recovery"}) ||
		len(got.First) != 2 || got.First[0].Mutant != "b" {
		t.Errorf("First = %+v, want two entries, the first for b at seed 2 with the check recovery", got.First)
	}
	if _, ok := got.WithFirst(mutants.Mutant{Name: "b"}, make([]mutants.Trial, 1)).FirstOf("b"); !ok {
		t.Error("WithFirst(b, a miss at seed 1) removed the catch at seed 2, want it kept")
	}
	if first, ok := got.WithFirst(mutants.Mutant{Name: "b"}, make([]mutants.Trial, 2)).FirstOf("b"); ok {
		t.Errorf("WithFirst(b, misses at seeds 1 and 2) kept %+v, want it removed", first)
	}
	remeasured := rate(6, 15)
	remeasured.Mutant = "b"
	got = got.With(remeasured)
	if r, _ := got.Of("b"); r.Caught != 6 || r.Plain == nil || len(got.Rates) != 2 {
		t.Errorf("rates = %+v, want two, with b caught 6 times and its Plain kept", got)
	}
}

// TestStoredRatesAreConsistent checks rates.json against the mutants and the formulas.
func TestStoredRatesAreConsistent(t *testing.T) {
	baseline, err := mutants.ReadRates("rates.json")
	if err != nil {
		t.Fatal(err)
	}
	if len(baseline.Rates) == 0 || baseline.Command == "" || baseline.Machine == "" {
		t.Errorf("rates.json has %d rates, command %q and machine %q; want none of them empty",
			len(baseline.Rates), baseline.Command, baseline.Machine)
	}
	if !slices.IsSortedFunc(baseline.Rates, func(a, b mutants.Rate) int { return strings.Compare(a.Mutant, b.Mutant) }) {
		t.Error("the rates in rates.json are not sorted by mutant")
	}
	all := append(mutants.All(), mutants.Escaped()...)
	for _, m := range mutants.All() {
		if first, caught := baseline.FirstOf(m.Name); !caught || first.Scenario != m.Scenario || first.Seed < 1 ||
			first.Seed > m.MaxSeeds || len(first.Checks) == 0 {
			t.Errorf("FirstOf(%s) = %+v, want a catch within %d seeds of %s", m.Name, first, m.MaxSeeds, m.Scenario)
		}
	}
	if len(baseline.First) > len(mutants.All()) {
		t.Errorf("rates.json has %d first catches, want at most one for each of the %d mutants", len(baseline.First),
			len(mutants.All()))
	}
	for _, r := range baseline.Rates {
		i := slices.IndexFunc(all, func(m mutants.Mutant) bool { return m.Name == r.Mutant })
		if i < 0 || all[i].Scenario != r.Scenario {
			t.Errorf("%s in %s: unknown mutant, or not its current scenario; remove the rate or measure it again",
				r.Mutant, r.Scenario)
		}
		if want := rate(r.Caught, r.Seeds); r.Rate != want.Rate || r.Interval != want.Interval {
			t.Errorf("%s: stored rate for %d of %d = %v, %v; want %v, %v",
				r.Mutant, r.Caught, r.Seeds, r.Rate, r.Interval, want.Rate, want.Interval)
		}
		if r.Caught > 0 != (r.Check != "") || r.Caught > 0 != (r.ToCatch != "") {
			t.Errorf("%s: %d catches, by %q after %q; want a check and a time if and only if there is a catch",
				r.Mutant, r.Caught, r.Check, r.ToCatch)
		}
	}
}
