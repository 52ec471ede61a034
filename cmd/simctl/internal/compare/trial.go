package compare

import (
	"fmt"
	"slices"

	"tribune/internal/signtest"
	"tribune/scenarios/measure"
)

// A comparison of releases looks at some thousand values, and must raise no false alarm. So the first seeds only make a
// measure a suspect. Fresh seeds, which had no part in that choice, then have to confirm it at a strict level. They are
// added in rounds, and a suspect that they do not support is dropped at once, so that equal releases cost little.
const (
	// RoundSeeds is the number of fresh seeds to add while a trial is Open.
	RoundSeeds = 3

	maxFreshSeeds = 30
	strictLevel   = 0.001 // 11 seeds reach it if all agree
	releaseEffect = 0.2   // the share of a margin
)

// releaseMargin returns the margin of a measure. Its amount keeps out what no application would notice, such as an outage
// of 30 ms instead of 20 ms.
func releaseMargin(d measure.Definition) margin {
	m := margin{share: releaseEffect}
	switch {
	case d.Name == measure.WriteLatency || d.Name == measure.ReadLatency:
		m.amount = 0.005
	case d.Unit == measure.Seconds:
		m.amount = 0.5
	case d.Unit == measure.Fraction:
		m.amount = 0.01
	}
	return m
}

// A Trial holds the runs of one variant on two releases.
type Trial struct {
	Variant
	Earlier, Current Column
	FirstSeeds       []uint64 // in ascending order; all others are fresh
}

// A suspect is a row that differed with the first seeds, and that the fresh seeds have not refuted.
type suspect struct {
	row
	verdict   verdict
	fresh     tally
	confirmed bool
}

// A tally counts the pairs of runs that differ by more than the margin, in the direction of a verdict and against it.
type tally struct{ pairs, agree, disagree int }

func (t tally) lead() int { return t.agree - t.disagree }

func (t tally) reaches(level float64) bool {
	return t.lead() > 0 && signtest.P(t.agree, t.disagree) <= level
}

func tallyOf(r row, v verdict, omit func(observation) bool) tally {
	current := slices.DeleteFunc(slices.Clone(r.samples[1]), omit)
	d := differenceBy(releaseMargin(r.Definition), r.samples[0], current)
	if v == better {
		return tally{d.pairs, d.muchLower, d.muchHigher}
	}
	return tally{d.pairs, d.muchHigher, d.muchLower}
}

func (t Trial) columns() []Column { return []Column{t.Earlier, t.Current} }

func (t Trial) freshSeeds() int { return len(t.Current.Runs) - len(t.FirstSeeds) }

// suspects returns at most one suspect for each measure and direction, since a zone mostly repeats what the site shows.
func (t Trial) suspects() []suspect {
	var all []suspect
	for _, r := range rowsOf(t.columns()) {
		for _, v := range []verdict{worse, better} {
			s, ok := t.suspect(r, v)
			twin := slices.IndexFunc(all, func(other suspect) bool { return other.Name == r.Name && other.verdict == v })
			switch {
			case !ok:
			case twin < 0:
				all = append(all, s)
			case s.confirmed && !all[twin].confirmed:
				all[twin] = s
			}
		}
	}
	return all
}

func (t Trial) suspect(r row, v verdict) (s suspect, ok bool) {
	isFirst := func(o observation) bool {
		_, found := slices.BinarySearch(t.FirstSeeds, o.seed)
		return found
	}
	first := tallyOf(r, v, func(o observation) bool { return !isFirst(o) })
	fresh := tallyOf(r, v, isFirst)
	s = suspect{row: r, verdict: v, fresh: fresh, confirmed: fresh.reaches(strictLevel)}

	isSuspected := first.lead() > 0 && 2*first.lead() >= first.pairs || first.reaches(level)
	isSupported := 3*fresh.lead() >= t.freshSeeds() // a rarer effect cannot reach the level within maxFreshSeeds
	return s, isSuspected && (isSupported || s.confirmed)
}

// Open reports whether the trial needs another round of fresh seeds. A doubtful gain is not worth one beside a
// confirmed gain.
func (t Trial) Open() bool {
	suspects := t.suspects()
	hasGain := slices.ContainsFunc(suspects, func(s suspect) bool { return s.confirmed && s.verdict == better })
	isOpen := func(s suspect) bool { return !s.confirmed && (s.verdict == worse || !hasGain) }
	return t.freshSeeds() < maxFreshSeeds && slices.ContainsFunc(suspects, isOpen)
}

// isComparable reports whether at least half of the seeds have given a pair of runs.
func (t Trial) isComparable() bool {
	return slices.ContainsFunc(rowsOf(t.columns()), func(r row) bool {
		pairs := r.difference(1).pairs
		return pairs > 0 && 2*pairs >= len(t.Current.Runs)
	})
}

// comparison returns the table of the trial, which marks only what is confirmed.
func (t Trial) comparison() Comparison {
	c, _ := New(t.columns())
	c.verdict = func(r row, column int) verdict {
		for _, v := range []verdict{worse, better} {
			if s, ok := t.suspect(r, v); ok && s.confirmed && column == 1 {
				return v
			}
		}
		return noEvidence
	}
	return c
}

func (s suspect) String() string {
	return fmt.Sprintf("%s: %s (%s in %d of %d fresh seeds)", s.Name.In(s.zone), describeMedians(s.samples[0], s.samples[1]),
		s.verdict, s.fresh.agree, s.fresh.pairs)
}
