package compare

import (
	"fmt"
	"slices"

	"tribune/internal/signtest"
	"tribune/scenarios/spec/measure"
)

// A comparison of releases looks at some thousand values, and must raise no false alarm. So the first seeds only make a
// measure a suspect. Fresh seeds, which had no part in that choice, then have to confirm it at a strict level. They are
// added in rounds, and a suspect that they do not support is dropped at once, so that equal releases cost little.
const (
	// RoundSeeds is the number of fresh seeds to add while a trial is Open.
	RoundSeeds = 3

	maxFreshSeeds = 60
	// strictLevel allows for the number of tests: the table of conditions has about 90 suspects, and each is tested after
	// every round. 19 seeds reach it if all agree.
	strictLevel = 0.00001

	releaseEffect = 0.2 // the share of a margin
	trafficEffect = 0.1 // that of traffic, which is a mean and so varies less than a worst case
)

// releaseMargin returns the margin of a measure. Its amount keeps out what no application would notice, such as an outage
// of 30 ms instead of 20 ms.
func releaseMargin(d measure.Definition) margin {
	m := margin{share: releaseEffect}
	switch {
	case d.Name == measure.Traffic:
		m.share = trafficEffect
	case isLatency(d):
		m.amount = 0.005
	case d.Unit == measure.Seconds:
		m.amount = 0.5
	case d.Unit == measure.Fraction:
		m.amount = 0.01
	}
	return m
}

// graveMargin returns the margin beyond which a single seed raises a suspicion, since a loss need not show with each.
func graveMargin(d measure.Definition) margin {
	m := margin{share: 0.75}
	switch d.Unit {
	case measure.Seconds:
		m.amount = 5
	case measure.Fraction:
		m.amount = 0.05
	}
	return m
}

// beyondScatter widens a margin for the measures that differ between most runs of equal releases. A few seeds must exceed it
// to raise a suspicion, or nearly every trial would need fresh ones.
func beyondScatter(m margin, name measure.Name) margin {
	switch name {
	case measure.DNSDead, measure.DNSMissing:
		m.amount = max(m.amount, 1.5) // more than one lookup, which is the resolution
	case measure.CoordinateError:
		m.amount = max(m.amount, 0.2) // coordinates swing by that much until they have settled
	}
	return m
}

func isLatency(d measure.Definition) bool {
	return d.Name == measure.WriteLatency || d.Name == measure.ReadLatency
}

// A Trial holds the runs of one variant on two releases.
type Trial struct {
	Variant
	Earlier, Current Column
	FirstSeeds       []uint64 // in ascending order; all others are fresh
	Failures         []string // sentences on the failed runs of this build
	// OnlyLosses spends no fresh seeds on a gain. In a table of failures it shows without them.
	OnlyLosses bool

	shared []sharedLoss // see ShareLosses
}

// A suspect is a row that differed with the first seeds, and that the fresh seeds have not refuted.
type suspect struct {
	row
	verdict   verdict
	fresh     tally
	confirmed bool
}

// A tally counts the pairs of runs that differ by more than the margin, in the direction of a verdict and against it.
type tally struct {
	pairs, agree, disagree int
	ranks                  signtest.Ranks // of the gaps in those pairs; positive ones agree
}

func (t tally) lead() int { return t.agree - t.disagree }

func (t tally) reaches(level float64) bool {
	return t.lead() > 0 && signtest.P(t.agree, t.disagree) <= level
}

// confirms reports whether one of two tests reaches its half of strictLevel. The signed-rank test finds large losses among
// small gains, and the sign test finds a steady loss beside a few outliers.
func (t tally) confirms() bool {
	const half = strictLevel / 2
	byRanks := t.ranks.Lead() > 0 && t.ranks.P() <= half
	return byRanks || t.reaches(half)
}

// supports reports whether the lead is a third of the pairs. A rarer effect cannot be confirmed within maxFreshSeeds.
func (t tally) supports() bool {
	lead := max(float64(t.lead()), t.ranks.Lead())
	return 3*lead >= float64(t.pairs)
}

func tallyOf(r row, v verdict, m margin, omit func(observation) bool) tally {
	earlier := slices.Clone(r.samples[0])
	current := slices.DeleteFunc(slices.Clone(r.samples[1]), omit)
	if isLatency(r.Definition) {
		// A few failed requests make a latency a lower bound on both sides. The times until a response still compare.
		for _, s := range []sample{earlier, current} {
			for i := range s {
				s[i].AtLeast = false
			}
		}
	}
	lower, higher := earlier, current
	if v == better {
		lower, higher = current, earlier
	}
	d := differenceBy(m, lower, higher)
	return tally{d.pairs, d.muchHigher, d.muchLower, signtest.Rank(d.gaps)}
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
	return slices.DeleteFunc(all, func(s suspect) bool { return t.sharing(s).isLeftToAnother() })
}

// unacceptedSuspects returns the suspects without the losses that are accepted.
func (t Trial) unacceptedSuspects(accepted []AcceptedLoss) []suspect {
	return slices.DeleteFunc(t.suspects(), func(s suspect) bool {
		covers := func(l AcceptedLoss) bool { return l.covers(t.Variant, s.Name) }
		return s.verdict == worse && slices.ContainsFunc(accepted, covers)
	})
}

func (t Trial) suspect(r row, v verdict) (s suspect, ok bool) {
	isFirst := func(o observation) bool {
		_, found := slices.BinarySearch(t.FirstSeeds, o.seed)
		return found
	}
	isFresh := func(o observation) bool { return !isFirst(o) }
	first := tallyOf(r, v, releaseMargin(r.Definition), isFresh)
	fresh := tallyOf(r, v, releaseMargin(r.Definition), isFirst)
	s = suspect{row: r, verdict: v, fresh: fresh, confirmed: fresh.confirms()}
	if first.confirms() {
		return s, true // so many first seeds can show an effect that a few fresh ones miss
	}

	distinct := tallyOf(r, v, beyondScatter(releaseMargin(r.Definition), r.Name), isFresh)
	grave := tallyOf(r, v, beyondScatter(graveMargin(r.Definition), r.Name), isFresh)
	isUsual := distinct.lead() > 0 && 2*distinct.lead() >= distinct.pairs
	isGrave := v == worse && grave.lead() > 0
	isSuspected := isUsual || isGrave || first.reaches(level)
	isSupported := fresh.supports() || s.confirmed
	isMeasured := fresh.pairs > 0 || t.freshSeeds() <= RoundSeeds
	return s, isSuspected && isMeasured && isSupported
}

// Open reports whether the trial needs another round of fresh seeds. A doubtful gain is not worth one beside a
// confirmed gain, and neither is a loss that is accepted anyway.
func (t Trial) Open(accepted ...AcceptedLoss) bool {
	suspects := t.unacceptedSuspects(accepted)
	hasGain := slices.ContainsFunc(suspects, func(s suspect) bool { return s.confirmed && s.verdict == better })
	seeksGain := !hasGain && !t.OnlyLosses
	isOpen := func(s suspect) bool { return !s.confirmed && (s.verdict == worse || seeksGain) }
	if !t.isComparable() && t.freshSeeds() < 2*RoundSeeds {
		return true // faults may have missed their targets by chance
	}
	return t.hasSeedsLeft() && slices.ContainsFunc(suspects, isOpen)
}

func (t Trial) hasSeedsLeft() bool { return t.freshSeeds() < max(maxFreshSeeds, len(t.FirstSeeds)) }

// isComparable reports whether at least half of the seeds have given a pair of runs.
func (t Trial) isComparable() bool {
	return slices.ContainsFunc(rowsOf(t.columns()), func(r row) bool {
		pairs := r.difference(1).pairs
		return pairs > 0 && 2*pairs >= max(len(t.Current.Runs), len(t.FirstSeeds))
	})
}

// comparison returns the table of the trial, which marks only what is confirmed.
func (t Trial) comparison() Comparison {
	c, _ := New(t.columns())
	c.verdict = func(r row, column int) verdict {
		if column == 0 {
			return noEvidence
		}
		return t.verdict(r)
	}
	return c
}

// verdict returns what is confirmed about a row of the trial's columns.
func (t Trial) verdict(r row) verdict {
	for _, v := range []verdict{worse, better} {
		if s, ok := t.suspect(r, v); ok && s.confirmed {
			return v
		}
	}
	return noEvidence
}

func (s suspect) String() string {
	return fmt.Sprintf("%s: %s (%s in %d of %d fresh seeds)", s.Name.In(s.zone), describeMedians(s.row, 1),
		s.verdict, s.fresh.agree, s.fresh.pairs)
}
