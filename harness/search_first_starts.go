package harness

import (
	"context"
	"slices"
	"time"

	"tribune/harness/internal/checker"
	"tribune/harness/internal/hazard"
	"tribune/sim"
	"tribune/sim/explore"
	"tribune/sim/nemesis"
)

// The cases with FirstStarts follow all others of a search. A program that fails one of them is often beyond repair after that
// crash, which must not hide its other bugs.

// firstStarts is the explore.Subject of those cases. Their numbers begin at 1.
type firstStarts struct {
	search subject
	// run runs a case like any other of the search.
	run   func(context.Context, Case) (explore.Outcome, error)
	cases []Case
	// soonAfter has, by oneLine of a case, a Duration that ends soon after its crash.
	soonAfter map[string]time.Duration
}

// exploreFirstStarts runs the cases with FirstStarts, and reports them as supplements.
func (s subject) exploreFirstStarts(ctx context.Context, o Search, runner explore.Subject[Case], after afterFinding,
	report func(explore.Run[Case])) error {
	f := s.planFirstStarts(ctx, o.First)
	if len(f.cases) == 0 {
		return nil
	}
	f.run = runner.Run
	options := explore.Options{
		First: 1, Last: uint64(len(f.cases)), Parallel: o.Parallel, Unguided: true, KeepGoing: after == keepGoing,
	}
	return explore.New(f, options, func(r explore.Run[Case]) {
		r.Supplement = true
		report(r)
	}).Explore(ctx)
}

// planFirstStarts runs the case with a seed without faults, and returns cases that crash it at the steps of its start.
func (s subject) planFirstStarts(ctx context.Context, seed uint64) firstStarts {
	f := firstStarts{search: s, soonAfter: map[string]time.Duration{}}
	calm := s.withoutFaults(seed)
	g := s.faults(calm)
	if !s.bounds.includes(FirstStarts) || !g.AllowsFirstStarts() {
		return f
	}
	r, err := s.run(ctx, calm)
	if err != nil {
		f.cases = []Case{calm} // its next run reports the error
		return f
	}
	end := r.endOfFirstStart()
	calls := slices.DeleteFunc(r.observed.FileCalls, func(c hazard.FileCall) bool { return c.At >= end })
	for _, call := range g.SampleCalls(sim.Stream(seed, string(FirstStarts)), calls) {
		for _, crash := range g.CrashesAfter(call) {
			c := calm
			c.Faults = []nemesis.Fault{crash}
			f.cases = append(f.cases, c)
			f.soonAfter[oneLine(c)] = call.At + time.Second
		}
	}
	return f
}

// endOfFirstStart returns a time by which the nodes have started, and have had the first write of each usual key.
func (r *Result) endOfFirstStart() time.Duration {
	var firstWrite time.Duration
	for _, o := range r.History {
		if succeeded(o) && !checker.IsRead(o) {
			firstWrite = o.Return
			break
		}
	}
	return min(firstWrite+nemesis.Earliest(r.Healed), r.Healed)
}

// Fresh implements explore.Subject.
func (f firstStarts) Fresh(number uint64) Case { return f.cases[number-1] }

// Vary implements explore.Subject. An unguided search does not call it.
func (f firstStarts) Vary(number uint64, _, _ Case) Case { return f.Fresh(number) }

// Run implements explore.Subject. A short run is enough to pass. Only one of full length can fail, since a check of the user's or
// a slow start may need that.
func (f firstStarts) Run(ctx context.Context, c Case) (explore.Outcome, error) {
	duration, hasCrash := f.soonAfter[oneLine(c)]
	if !hasCrash {
		return f.run(ctx, c)
	}
	short := c
	short.Duration.Duration = min(duration, c.Duration.Duration)
	r, err := f.search.run(ctx, short)
	if err != nil || r.fails() {
		return f.run(ctx, c)
	}
	f.search.progress.countShortRun(r)
	return explore.Outcome{Features: r.features()}, nil
}

// crashesFirstStart reports whether a case has the hazard FirstStarts.
func (c Case) crashesFirstStart() bool {
	return slices.ContainsFunc(c.Faults, hazard.IsFirstStartCrash)
}

// firstStartHint returns the note that follows the finding or the error of a case with FirstStarts, or "".
func firstStartHint(c Case, b Bounds) string {
	if !c.crashesFirstStart() || !b.includes(FirstStarts) {
		return ""
	}
	return "note: this case crashes a node in its first start.\n" +
		"  If the program need not survive that, since an operator would set the node up again,\n" +
		"  add to the Search: " + b.excludeLine(FirstStarts) + "\n"
}
