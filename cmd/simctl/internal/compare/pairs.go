package compare

import (
	"fmt"
	"maps"
	"slices"

	"tribune/internal/text"
)

// Two runs of a seed are a pair only if the same faults struck. Otherwise a variant could win by escaping one, for
// example by having no leader to cut off. Since variants may plan different faults on purpose, it is the missed ones
// that must be equal.

// partners returns, by seed, the observations of s that form a pair with one of other.
func (s sample) partners(other sample) map[uint64]observation {
	bySeed := map[uint64]observation{}
	for _, o := range s {
		bySeed[o.seed] = o
	}
	partners := map[uint64]observation{}
	for _, o := range other {
		if own, ok := bySeed[o.seed]; ok && maps.Equal(own.missedFaults, o.missedFaults) {
			partners[o.seed] = own
		}
	}
	return partners
}

// pairedWith returns the part of s that has a partner in other.
func (s sample) pairedWith(other sample) sample {
	partners := s.partners(other)
	return slices.DeleteFunc(slices.Clone(s), func(o observation) bool {
		_, isPaired := partners[o.seed]
		return !isPaired
	})
}

// describeMissedFaults returns a sentence on the seeds whose runs are no pair, and one for each variant that missed faults.
func describeMissedFaults(base, other Column) []string {
	baseRuns := base.results()
	var seeds, unpaired int
	for seed, run := range other.results() {
		if baseRun, ok := baseRuns[seed]; ok {
			seeds++
			if !maps.Equal(baseRun.MissedFaults, run.MissedFaults) {
				unpaired++
			}
		}
	}
	var sentences []string
	if unpaired > 0 {
		sentences = append(sentences,
			fmt.Sprintf("%d of %s cannot be compared, since different faults struck.", unpaired, text.Count(seeds, "seed")))
	}
	for _, c := range []Column{base, other} {
		if kinds := c.missedKinds(); len(kinds) > 0 {
			sentences = append(sentences, fmt.Sprintf("Planned faults did not strike with %s: %s.", c.Name, enumerate(kinds)))
		}
	}
	return sentences
}

// results returns the runs that have a result, by seed.
func (c Column) results() map[uint64]Run {
	runs := map[uint64]Run{}
	for _, run := range c.Runs {
		if len(run.Values) > 0 {
			runs[run.Seed] = run
		}
	}
	return runs
}

// missedKinds returns a phrase such as "kill in 2 seeds" for each kind of fault that some run missed.
func (c Column) missedKinds() []string {
	seeds := map[string]int{} // by kind
	for _, run := range c.results() {
		for kind := range run.MissedFaults {
			seeds[kind]++
		}
	}
	var phrases []string
	for _, kind := range slices.Sorted(maps.Keys(seeds)) {
		phrases = append(phrases, kind+" in "+text.Count(seeds[kind], "seed"))
	}
	return phrases
}
