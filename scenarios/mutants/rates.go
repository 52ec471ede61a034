package mutants

import (
	"bytes"
	"cmp"
	_ "embed"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"gonum.org/v1/gonum/stat/combin"

	"tribune/internal/quantile"
	"tribune/internal/userfile"
	"tribune/linearizability/spread"
)

// Trial is the result of a mutant's run with one seed.
type Trial struct {
	// Checks are the failed checks; none if the mutant was missed, or if the run also fails without it.
	Checks []string
	// Virtual is the run's virtual time.
	Virtual time.Duration
}

// Rate is the detection rate of a mutant in its scenario.
type Rate struct {
	Mutant   string `json:"mutant"`
	Scenario string `json:"scenario"`
	Seeds    int    `json:"seeds"`  // number of runs, with seeds from 1 on
	Caught   int    `json:"caught"` // number of runs that fail with the mutant and pass without it
	// Rate is Caught divided by Seeds, and Interval its 95 % confidence interval (Wilson), both
	// rounded to thousandths.
	Rate     float64    `json:"rate"`
	Interval [2]float64 `json:"interval"`
	// Check is the check that failed most often; the first by name if there are several.
	Check string `json:"check,omitempty"`
	// ToCatch is the median virtual time until the first catch (TimeToCatch), formatted like a
	// time.Duration; empty if there was none.
	ToCatch string `json:"to_catch,omitempty"`
	// Plain and Guided are the results of an unguided and of a guided search with storms, instead
	// of the mutant's scenario; nil if not measured.
	Plain  *Found `json:"plain,omitempty"`
	Guided *Found `json:"guided,omitempty"`
}

// Found is the result of searching for a mutant with storms instead of its own scenario.
type Found struct {
	Runs    int    `json:"runs"`              // maximum number of runs
	Run     int    `json:"run"`               // number of the run that caught the mutant, from 1; 0: none
	Virtual string `json:"virtual,omitempty"` // virtual time of all runs up to that one, like a time.Duration
	Check   string `json:"check,omitempty"`   // the first failed check of that run, or why it has no result
}

// String implements fmt.Stringer.
func (f *Found) String() string {
	switch {
	case f == nil:
		return ""
	case f.Run == 0:
		return fmt.Sprintf("not in %d", f.Runs)
	}
	return fmt.Sprintf("run %d, %s", f.Run, f.Virtual)
}

// NewRate computes the rate from a mutant's trials, in the order of their seeds.
func NewRate(m Mutant, trials []Trial) Rate {
	r := Rate{Mutant: m.Name, Scenario: m.Scenario, Seeds: len(trials)}
	failed := map[string]int{}
	for _, t := range trials {
		if len(t.Checks) > 0 {
			r.Caught++
		}
		for _, c := range t.Checks {
			failed[c]++
		}
	}
	for c, n := range failed {
		if r.Check == "" || n > failed[r.Check] || n == failed[r.Check] && c < r.Check {
			r.Check = c
		}
	}
	if d, caught := TimeToCatch(trials); caught {
		r.ToCatch = d.Round(time.Second).String()
	}
	low, high := Wilson(r.Caught, r.Seeds)
	r.Rate = thousandths(float64(r.Caught) / float64(max(r.Seeds, 1)))
	r.Interval = [2]float64{thousandths(low), thousandths(high)}
	return r
}

func thousandths(x float64) float64 { return math.Round(x*1000) / 1000 }

// Wilson returns the 95 % interval for the probability of a catch; see [spread.Wilson].
func Wilson(caught, runs int) (low, high float64) { return spread.Wilson(caught, runs) }

// TimeToCatch measures the virtual time until the first catch with each trial as the starting point,
// wrapping around after the last trial, and returns the median of these times. It returns false if
// there was no catch.
func TimeToCatch(trials []Trial) (time.Duration, bool) {
	var all []time.Duration
	for begin := range trials {
		var elapsed time.Duration
		for i := range trials {
			t := trials[(begin+i)%len(trials)]
			elapsed += t.Virtual
			if len(t.Checks) > 0 {
				all = append(all, elapsed)
				break
			}
		}
	}
	return Median(all, len(all))
}

// Median returns the median of the virtual times to the first catch of total mutants. caught holds
// the times of the caught mutants; the rest count as infinitely late. Median returns false if that makes the
// median infinite.
func Median(caught []time.Duration, total int) (time.Duration, bool) {
	low, high := quantile.Middle(total)
	if high >= len(caught) || total < 1 {
		return 0, false
	}
	sorted := slices.Sorted(slices.Values(caught))
	return quantile.Median(sorted[low : high+1]), true
}

// Halved reports whether a rate is at most half of an earlier one, and significantly lower: with
// equal rates, such a difference would occur in fewer than one in twenty cases.
func Halved(baseline, current Rate) bool {
	if baseline.Seeds == 0 || current.Seeds == 0 {
		return false
	}
	baselineRate := float64(baseline.Caught) / float64(baseline.Seeds)
	currentRate := float64(current.Caught) / float64(current.Seeds)
	return currentRate <= baselineRate/2 && lowerTail(current, baseline) < 0.05
}

// lowerTail returns the probability that at most first.Caught of all catches are in the first
// measurement if both have the same rate: Fisher's exact test, one-sided.
func lowerTail(first, second Rate) float64 {
	a := float64(first.Seeds)
	b := float64(second.Seeds)
	caught := float64(first.Caught + second.Caught)
	logTotal := combin.LogGeneralizedBinomial(a+b, caught)
	var p float64
	for n := max(0, caught-b); n <= float64(first.Caught); n++ {
		p += math.Exp(combin.LogGeneralizedBinomial(a, n) + combin.LogGeneralizedBinomial(b, caught-n) - logTotal)
	}
	return p
}

// First describes the first catch of a mutant when seeds are tried in order, starting at 1.
type First struct {
	Mutant   string   `json:"mutant"`
	Scenario string   `json:"scenario"`
	Seed     int      `json:"seed"`
	Checks   []string `json:"checks"`  // the failed checks
	Virtual  string   `json:"virtual"` // total time of all seeds up to this one, like a time.Duration
}

// NewFirst returns the first catch among trials in the order of their seeds, or false.
func NewFirst(m Mutant, trials []Trial) (First, bool) {
	var virtual time.Duration
	for i, t := range trials {
		if virtual += t.Virtual; len(t.Checks) > 0 {
			return First{
				Mutant:   m.Name,
				Scenario: m.Scenario,
				Seed:     i + 1,
				Checks:   t.Checks,
				Virtual:  virtual.Round(time.Second).String(),
			}, true
		}
	}
	return First{}, false
}

// Rates are the stored measurements.
type Rates struct {
	Command string  `json:"command"` // the last command that measured rates
	Machine string  `json:"machine"`
	Rates   []Rate  `json:"rates"` // sorted by mutant
	First   []First `json:"first"` // sorted by mutant
	// Storms is the score of the written mutants in storms; nil if none was measured.
	Storms *StormScore `json:"storms,omitempty"`
	// Generated is the score of generated mutants; nil if none was measured.
	Generated *Score `json:"generated,omitempty"`
}

// ReadRates reads a file written by WriteFile. If it does not exist, the error wraps
// fs.ErrNotExist.
func ReadRates(file string) (Rates, error) {
	b, err := userfile.ReadFile(file)
	if err != nil {
		return Rates{}, err
	}
	return decode(file, b)
}

//go:embed rates.json
var released []byte

// Released returns the rates in rates.json, which is embedded in the program.
func Released() (Rates, error) { return decode("rates.json", released) }

func decode(file string, b []byte) (Rates, error) {
	var r Rates
	decoder := json.NewDecoder(bytes.NewReader(b))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&r); err != nil {
		return r, fmt.Errorf("%s: %w", file, err)
	}
	return r, nil
}

// Of returns the rate of a mutant, or false.
func (r Rates) Of(mutant string) (Rate, bool) {
	i := slices.IndexFunc(r.Rates, func(rate Rate) bool { return rate.Mutant == mutant })
	if i < 0 {
		return Rate{}, false
	}
	return r.Rates[i], true
}

// With returns the rates with new ones added or replaced. A replacement whose Plain or Guided is nil
// keeps the old value.
func (r Rates) With(updates ...Rate) Rates {
	var all []Rate
	replaced := map[string]bool{}
	for _, update := range updates {
		replaced[update.Mutant] = true
		if old, known := r.Of(update.Mutant); known {
			update.Plain, update.Guided = cmp.Or(update.Plain, old.Plain), cmp.Or(update.Guided, old.Guided)
		}
		all = append(all, update)
	}
	for _, rate := range r.Rates {
		if !replaced[rate.Mutant] {
			all = append(all, rate)
		}
	}
	slices.SortFunc(all, func(a, b Rate) int { return strings.Compare(a.Mutant, b.Mutant) })
	r.Rates = all
	return r
}

// FirstOf returns the first catch of a mutant, or false.
func (r Rates) FirstOf(mutant string) (First, bool) {
	i := slices.IndexFunc(r.First, func(f First) bool { return f.Mutant == mutant })
	if i < 0 {
		return First{}, false
	}
	return r.First[i], true
}

// WithFirst returns the rates with the first catch of a mutant in these trials added or replaced.
// If the trials have no catch, it removes the stored catch, unless that is in the same scenario and at a seed
// that the trials did not reach.
func (r Rates) WithFirst(m Mutant, trials []Trial) Rates {
	first, caught := NewFirst(m, trials)
	if old, known := r.FirstOf(m.Name); known && !caught && old.Scenario == m.Scenario && old.Seed > len(trials) {
		return r
	}
	r.First = slices.DeleteFunc(slices.Clone(r.First), func(f First) bool { return f.Mutant == m.Name })
	if caught {
		r.First = append(r.First, first)
	}
	slices.SortFunc(r.First, func(a, b First) int { return strings.Compare(a.Mutant, b.Mutant) })
	return r
}

// WriteFile writes the rates with one field per line, for readable diffs.
func (r Rates) WriteFile(file string) error {
	b, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(file, append(b, '\n'), 0o644)
}
