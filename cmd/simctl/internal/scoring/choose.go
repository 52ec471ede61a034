package scoring

import (
	"cmp"
	"math"
	"slices"

	"tribune/cmd/simctl/internal/mutate"
)

// choose returns at most m.MaxRuns of the runs in which mutant n could make a difference, the most promising first.
//
// Nearly every run executes some code of a feature of the agent, but only a few check that feature. Those few tend to
// reach nearby code that others do not, so a run's [rank] includes the rare code that it reaches in the mutant's file.
// Each chosen run halves the weight of the code that it reaches, so that the next ones differ from it.
// Written mutants are too sparse to show what else a run reaches, so for them m.Affinity takes the place of that code.
func (m *Measurement) choose(n int, candidates []baseline) []baseline {
	candidates = slices.Clone(candidates)
	rarities := m.rarities(m.All[n].File)
	weight := func(b baseline) float64 { return reachedWeight(b, rarities) }
	if m.Affinity != nil {
		weight = func(b baseline) float64 { return m.Affinity(n, b.Run) }
	}
	var chosen []baseline
	for len(chosen) < m.MaxRuns && len(candidates) > 0 {
		ranks := make([]rank, len(candidates))
		for i, b := range candidates {
			ranks[i] = rank{
				clockJump: b.ClockJump && m.All[n].Operator == mutate.Clock,
				otherKind: len(chosen) > 0 && b.Order.Scenario.Storm != chosen[len(chosen)-1].Order.Scenario.Storm,
				relevance: weight(b) * math.Log1p(float64(b.Changed[n])),
				density:   float64(b.Changed[n]) / float64(max(b.Events, 1)),
			}
		}
		best := slices.Index(ranks, slices.MaxFunc(ranks, rank.compare))
		for i, r := range rarities {
			if candidates[best].Reached[r.mutant] > 0 {
				rarities[i].weight /= 2
			}
		}
		chosen = append(chosen, candidates[best])
		candidates = slices.Delete(candidates, best, best+1)
	}
	return chosen
}

// A rank orders the runs for a mutant. Earlier fields take precedence.
type rank struct {
	clockJump bool    // the mutant is a clock mutant, and a wall clock jumps in the run, which can expose it
	otherKind bool    // either this run or the last chosen one is a storm, but not both, so the kinds alternate
	relevance float64 // grows with the rare code reached, and slowly with the mutant's count in Trial.Changed
	density   float64 // that count per simulated event
}

func (a rank) compare(b rank) int {
	return cmp.Or(compareBool(a.clockJump, b.clockJump), compareBool(a.otherKind, b.otherKind),
		cmp.Compare(a.relevance, b.relevance), cmp.Compare(a.density, b.density))
}

// compareBool orders false before true.
func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// A rarity is the weight of the code of a mutant: zero if all passing runs reach it, and higher if fewer do.
type rarity struct {
	mutant int
	weight float64
}

// rarities returns the rarity of each mutant in file whose code some passing run reaches.
func (m *Measurement) rarities(file string) []rarity {
	var all []rarity
	for n, mutant := range m.All {
		if mutant.File != file {
			continue
		}
		if runs := m.reaching(n); runs > 0 {
			all = append(all, rarity{n, math.Log(float64(len(m.passed)) / float64(runs))})
		}
	}
	return all
}

// reaching returns the number of passing runs that reach the code of mutant n.
func (m *Measurement) reaching(n int) int {
	runs := 0
	for _, b := range m.passed {
		if b.Reached[n] > 0 {
			runs++
		}
	}
	return runs
}

// reachedWeight returns the sum of the weights of the code that a run reaches.
func reachedWeight(b baseline, rarities []rarity) float64 {
	sum := 0.0
	for _, r := range rarities {
		if b.Reached[r.mutant] > 0 {
			sum += r.weight
		}
	}
	return sum
}
