package harness

import (
	"context"
	"fmt"
	"slices"
	"time"

	"tribune/harness/internal/hazard"
	"tribune/sim/nemesis"
	"tribune/sim/runs"
	"tribune/sim/shrink"
)

// prepare makes a case with a load easier to shrink, as far as it still fails. It ends a long run after its last fault, which makes
// all further attempts cheaper. And it replaces a series of crashes by one fault for each, so that each can be removed.
func (s *shrinker) prepare(ctx context.Context, c Case) Case {
	if !c.isStretched() && !slices.ContainsFunc(c.Faults, hazard.IsCrashSeries) {
		return c
	}
	r, _, err := s.all.run(ctx, c, runs.Options{Passages: maxHits})
	if err != nil {
		return c
	}
	try := func(smaller Case, what string) {
		fails, _ := s.fails(ctx, smaller) // it returns no error
		s.recordAttempt(smaller, what, fails)
		if fails {
			c, r = smaller, s.finding.Smallest
		}
	}
	if c.isStretched() {
		for _, end := range faultEnds(r.Faults) {
			if shorter, ok := c.endingAfter(end); ok {
				try(shorter, fmt.Sprint("faults for ", shorter.Duration))
			}
		}
	}
	if slices.ContainsFunc(c.Faults, hazard.IsCrashSeries) {
		spelled := c
		spelled.Faults = nemesis.SpellOut(c.Faults, r.Faults)
		try(spelled, "one fault for each crash")
	}
	return c
}

// faultEnds returns the times after which a run may have done its damage, the latest first: the end of its last fault, and that
// of the last crash of a series.
func faultEnds(faults []nemesis.FaultRecord) []time.Duration {
	var last, lastCrash time.Duration
	for _, f := range faults {
		last = max(last, f.Until)
		if f.Picked != nil {
			lastCrash = max(lastCrash, f.Until)
		}
	}
	return slices.Compact([]time.Duration{last, lastCrash})
}

// endingAfter returns c with a fault phase that ends soon after the given time, and reports whether that is much shorter. Until
// then the run stays the same.
func (c Case) endingAfter(last time.Duration) (shorter Case, ok bool) {
	end := (last + time.Second).Round(time.Second)
	if c.Writes > 0 { // the burst keeps its times
		end = max(end, burstEnd)
	}
	if end > c.Duration.Duration/2 || len(c.Branches) > 0 {
		return c, false
	}
	if c.Once > 1 { // and so do the old keys, which are spread over the fault phase
		interval := c.Duration.Duration / time.Duration(c.Once)
		c.Once = int(end/interval) + 1
		end = (time.Duration(c.Once) * interval).Round(time.Millisecond)
	}
	c.Duration.Duration = end
	c.Faults = slices.DeleteFunc(slices.Clone(c.Faults), func(f nemesis.Fault) bool { return f.At.Duration >= end })
	return c, true
}

// addSmallerLoads adds the reductions of a case's load. They come before those of its faults, since they make all later attempts
// cheaper.
func addSmallerLoads(l *shrink.List[Case], s System, stage stage) {
	if l.From.isStretched() && len(l.From.Branches) == 0 {
		l.Add("a run of the usual length", func(c *Case) {
			if c.Duration.Duration > s.Duration {
				*c = c.scaled(float64(s.Duration) / float64(c.Duration.Duration))
			}
			c.Stretch = 0
		})
	}
	l.Defaults(Case{}, []shrink.Part[Case]{
		{What: "no further writes", Of: func(c *Case) any { return &c.Writes }},
		{What: "small values", Of: func(c *Case) any { return &c.Size }},
	})
	if stage < simplifyRun {
		return
	}
	l.Defaults(Case{}, []shrink.Part[Case]{{What: "no old data", Of: func(c *Case) any { return &c.Once }}})
	// Unlike shrink.List.Halves, this does not go on in steps of one.
	halve := func(what string, field func(*Case) *int) {
		if half := *field(&l.From) / 2; half > 0 {
			l.Add(fmt.Sprintf("%s reduced to %d", what, half), func(c *Case) { *field(c) = half })
		}
	}
	halve("further writes", func(c *Case) *int { return &c.Writes })
	halve("size of values", func(c *Case) *int { return &c.Size })
	halve("old data", func(c *Case) *int { return &c.Once })
}
