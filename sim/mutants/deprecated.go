// Package mutants forwards to tribune/scenarios/mutants, so that code written for release 0.1.0 still compiles.
//
// Deprecated: Use [tribune/scenarios/mutants].
package mutants

import (
	"time"

	"tribune/scenarios/mutants"
)

// Deprecated: Use the types of [tribune/scenarios/mutants].
type (
	First  = mutants.First
	Found  = mutants.Found
	Mutant = mutants.Mutant
	Rate   = mutants.Rate
	Rates  = mutants.Rates
	Trial  = mutants.Trial
)

// Deprecated: Use [mutants.All].
func All() []Mutant { return mutants.All() }

// Deprecated: Use [mutants.Escaped].
func Escaped() []Mutant { return mutants.Escaped() }

// Deprecated: Use [mutants.Halved].
func Halved(baseline, current Rate) bool { return mutants.Halved(baseline, current) }

// Deprecated: Use [mutants.Median].
func Median(caught []time.Duration, total int) (time.Duration, bool) {
	return mutants.Median(caught, total)
}

// Deprecated: Use [mutants.NewFirst].
func NewFirst(m Mutant, trials []Trial) (First, bool) { return mutants.NewFirst(m, trials) }

// Deprecated: Use [mutants.NewRate].
func NewRate(m Mutant, trials []Trial) Rate { return mutants.NewRate(m, trials) }

// Deprecated: Use [mutants.ReadRates].
func ReadRates(file string) (Rates, error) { return mutants.ReadRates(file) }

// Deprecated: Use [mutants.Rows].
func Rows(measured Rates, list []Mutant) string { return mutants.Rows(measured, list) }

// Deprecated: Use [mutants.Table].
func Table(measured Rates) string { return mutants.Table(measured) }

// Deprecated: Use [mutants.TimeToCatch].
func TimeToCatch(trials []Trial) (time.Duration, bool) { return mutants.TimeToCatch(trials) }

// Deprecated: Use [mutants.Wilson].
func Wilson(caught, runs int) (low, high float64) { return mutants.Wilson(caught, runs) }
