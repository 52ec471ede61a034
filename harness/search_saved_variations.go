package harness

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"tribune/harness/internal/hazard"
	"tribune/sim"
	"tribune/sim/explore"
	"tribune/sim/nemesis"
)

// A shrunk case meets its bug in one narrow window, which an unrelated edit of the program can move. And a correct mend can
// remove the call that its trigger waits for. So a saved case is no test by itself, but the center of a small search.
//
// No variation has a new kind of fault or a new target, and only crashes repeat: the system need not survive anything else.

// A neighborhood is the explore.Subject whose first case is a saved one, and whose others are variations of it.
type neighborhood struct {
	search subject
	center Case
}

// The numbers of the cases of a neighborhood. From each on, the variations go further.
const (
	centerNumber    = 1  // the saved case; the next one only has another seed
	firstLaterHit   = 3  // triggers wait for a later hit
	firstLaterFault = 5  // all faults begin later
	lastVariation   = 16 // it and those just before it move a crash to each kind of operation on a file
)

// size returns the number of the last case.
func (n neighborhood) size() uint64 {
	if n.center.hasCostlyLoad() { // such a failure is seldom luck
		return firstLaterFault - 1
	}
	return lastVariation
}

// Vary implements explore.Subject. An unguided search does not call it.
func (n neighborhood) Vary(number uint64, _, _ Case) Case { return n.Fresh(number) }

// Run implements explore.Subject.
func (n neighborhood) Run(ctx context.Context, c Case) (explore.Outcome, error) {
	s := n.search
	r, err := s.runLongEnough(ctx, c)
	if err != nil {
		return explore.Outcome{}, s.withAdvice(ctx, c, err)
	}
	if r, err = s.testExcuses(ctx, c, r); err != nil {
		return explore.Outcome{}, err
	}
	isCenter := c.origin.file != ""
	for _, m := range r.missed {
		if isCenter && !m.Optional && !r.fails() {
			s.progress.logf("%s: %s: fault %d was not injected, so its variations matter: %s", s.name, c.origin.file, m.Number, m.Reason)
		}
	}
	return explore.Outcome{Failure: r.reported.Kind}, nil
}

// Fresh implements explore.Subject.
func (n neighborhood) Fresh(number uint64) Case {
	c := n.center
	c.generated = true // a trigger may never fire
	if number == centerNumber {
		return c
	}
	if len(c.Branches) > 0 { // they suit only their own seed
		c.Faults = nemesis.Unbranched(c.injections(n.search.system), c.end())
		c.Duration.Duration = c.end()
		c.Branches = nil
	}
	c.origin = origin{}
	c.Seed += number
	if varied := n.withOtherFaults(c, number); n.search.system.validateCase(varied) == nil {
		return varied
	}
	return c
}

// withOtherFaults returns c with the faults of the variation that has the given number.
func (n neighborhood) withOtherFaults(c Case, number uint64) Case {
	r := sim.Stream(c.Seed, "neighborhood")
	if number >= firstLaterFault {
		c = n.withLaterFaults(r, c)
	}
	var faults []nemesis.Fault
	for _, f := range c.Faults {
		if f.On != "" && number >= firstLaterHit { // an earlier hit may be in the first start, which only FirstStarts crashes
			const leastChoices = 3
			f.Nth = max(f.Nth, 1) + r.IntN(max(f.Nth, leastChoices))
		}
		if hazard.IsCrash(f) && hazard.IsFileCrash(f) && !c.hasCostlyLoad() {
			faults = append(faults, n.atGrowingGaps(n.withOtherOperation(f, number))...)
		} else {
			faults = append(faults, f)
		}
	}
	c.Faults = faults
	return c
}

// withLaterFaults delays the faults of a case, within the time that shrinking has removed from it.
func (n neighborhood) withLaterFaults(r *rand.Rand, c Case) Case {
	room := max(n.search.system.Duration-c.Duration.Duration, time.Second)
	delay := time.Duration(r.Int64N(int64(room / 2))).Round(time.Millisecond)
	if c.hasBursts() { // the faults must go on hitting them
		delay = delay.Truncate(hazard.BurstPeriod)
	}
	c.Faults = slices.Clone(c.Faults)
	for i := range c.Faults {
		c.Faults[i].At.Duration += delay
	}
	if slices.ContainsFunc(c.Faults, func(f nemesis.Fault) bool { return f.On != "" }) {
		c.Duration.Duration += room // a trigger may now have to wait for long
	} else {
		c.Duration.Duration += delay // a bug may need its fault just before the end
	}
	return c
}

// withOtherOperation moves a crash to the end of another kind of operation on any file, in the last variations. The program
// may now write its files in another way.
func (n neighborhood) withOtherOperation(crash nemesis.Fault, number uint64) nemesis.Fault {
	triggers := slices.DeleteFunc(slices.Clone(n.search.system.Faults.Triggers), func(t nemesis.Trigger) bool {
		return !hazard.IsFileTrigger(t) || !t.Disk.After
	})
	turn := lastVariation - number
	if turn >= uint64(len(triggers)) {
		return crash
	}
	crash.On, crash.File, crash.Nth = triggers[turn].Name, "*", 1
	crash.At.Duration = max(crash.At.Duration, nemesis.Earliest(n.center.Duration.Duration))
	return crash
}

// atGrowingGaps turns a crash with a trigger into a series, in which each crash lets one more hit pass than the one before.
func (n neighborhood) atGrowingGaps(crash nemesis.Fault) (series []nemesis.Fault) {
	const crashes = 6
	if b := n.search.bounds; b.Faults[1] > 0 || b.FileCrashes[1] > 0 { // the system may survive only so many
		return []nemesis.Fault{crash}
	}
	for gap := range crashes {
		crash.Nth = max(crash.Nth, 1) + gap
		series = append(series, crash)
	}
	return series
}
