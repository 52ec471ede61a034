package nemesis

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"tribune/sim/shrink"
)

// Smaller lists reductions of faults: the results of FewerKinds, Fewer, Narrower and Simpler, in that order.
// Pass the seed of the run and the end of its fault phase.
func (c Topology) Smaller(faults []Fault, seed uint64, end time.Duration) []shrink.Candidate[[]Fault] {
	return slices.Concat(FewerKinds(faults), c.Fewer(faults, seed, end), c.Narrower(faults), Simpler(faults))
}

// FewerKinds lists variations with fewer kinds of faults. Most failures need only one or two kinds,
// so this reduces many faults quickly. It returns none for fewer than eight faults, or for a single kind.
func FewerKinds(faults []Fault) []shrink.Candidate[[]Fault] {
	const minFaults = 8
	var names []string
	for _, f := range faults {
		if !slices.Contains(names, f.Kind) {
			names = append(names, f.Kind)
		}
	}
	if len(faults) < minFaults || len(names) == 1 {
		return nil
	}
	s := reductions{faults: faults}
	for _, rest := range shrink.Without(names)[1:] { // the first one is empty
		kept := func(name string) bool { return slices.Contains(rest, name) }
		removed := func(f Fault) bool { return !kept(f.Kind) }
		what := "only " + strings.Join(rest, ", ")
		if len(rest) > len(names)/2 {
			what = "no " + strings.Join(slices.DeleteFunc(slices.Clone(names), kept), ", ")
		}
		s.add(what, slices.DeleteFunc(slices.Clone(faults), removed))
	}
	return s.all
}

// Fewer lists variations with fewer faults or targets, and variations that split a periodic fault into single
// ones, each of which can be removed later.
func (c Topology) Fewer(faults []Fault, seed uint64, end time.Duration) []shrink.Candidate[[]Fault] {
	s := reductions{faults: faults}
	for _, rest := range shrink.Without(faults) {
		s.add(fmt.Sprintf("%d of %d faults", len(rest), len(faults)), rest)
	}
	s.splitPeriodic(c.Draw(faults, seed, end))
	for i, f := range faults {
		for _, rest := range shrink.Without(c.entries(f.Target))[1:] { // the first one is empty
			f.Target = strings.Join(rest, ", ")
			s.change(i, f, "of "+f.Target)
		}
	}
	return s.all
}

// Simpler lists variations with the same number of faults, one of which has fewer details, is shorter,
// begins earlier or has rounder numbers. No number grows in magnitude, so a search cannot cycle.
func Simpler(faults []Fault) []shrink.Candidate[[]Fault] {
	s := reductions{faults: faults}
	s.withoutDetails()
	s.shorten()
	s.moveEarlier()
	s.roundDown()
	return s.all
}

// reductions collects smaller variations of a list of faults.
type reductions struct {
	faults []Fault
	all    []shrink.Candidate[[]Fault]
}

func (s *reductions) add(what string, faults []Fault) {
	s.all = append(s.all, shrink.Candidate[[]Fault]{Case: faults, What: what})
}

// change adds a variation with the i-th fault replaced.
func (s *reductions) change(i int, f Fault, what string) {
	faults := slices.Clone(s.faults)
	faults[i] = f
	s.add(f.Kind+" "+what, faults)
}

// splitPeriodic adds, for each periodic or staggered fault, a variation that has one fault per injection instead.
func (s *reductions) splitPeriodic(injections []Injection) {
	for i, id := range IDs(s.faults) {
		if s.faults[i].Every.Duration <= 0 && s.faults[i].Stagger.Duration <= 0 {
			continue
		}
		var single []Fault
		for _, injection := range injections {
			if injection.ID == id {
				single = append(single, injection.Once())
			}
		}
		s.add(fmt.Sprintf("%s: one fault per injection (%d)", s.faults[i].Kind, len(single)),
			slices.Concat(s.faults[:i], single, s.faults[i+1:]))
	}
}

// Once returns a fault that reproduces this timed injection alone: at the same time, with the same target, in the
// same direction. Other random choices may differ, such as the follower, the members of a majority or of a
// partition's halves, and the lost packets.
func (s Injection) Once() Fault {
	f := s.Fault
	f.At.Duration = s.Begin
	f.Every.Duration = 0
	f.Jitter.Duration = 0
	f.Stagger.Duration = 0
	if f.Shape == "one-way" {
		f.Cuts = s.blockedDirection()
	}
	switch {
	case f.With != "":
		f.Target = s.Hits[0]
		f.With = s.Hits[1]
	case f.To != "":
		f.Target = s.Hits[0]
		f.To = s.Hits[1]
	case len(s.Hits) == 1 && f.Target != "":
		f.Target = s.Hits[0]
	}
	return f
}

// minDuration is the minimum duration of a shortened fault.
const minDuration = 10 * time.Millisecond

// shorten reduces the durations of faults.
func (s *reductions) shorten() {
	for i, f := range s.faults {
		original := f.For.Duration
		for _, length := range []time.Duration{minDuration, original / 4, original / 2} {
			if length >= minDuration && length < original {
				f.For.Duration = length
				s.change(i, f, fmt.Sprintf("for %v", length))
			}
		}
	}
}

// withoutDetails adds variations in which a fault lacks one detail: Times, Nth, After, Retries, Interrupt, or the
// duplication and reordering of packets.
func (s *reductions) withoutDetails() {
	for i, f := range s.faults {
		simple := f
		if simple.Times = 0; f.Times > 1 {
			s.change(i, simple, "once")
		}
		simple = f
		if simple.Nth = 0; f.Nth > 1 {
			s.change(i, simple, "at the first hit")
		}
		simple = f
		if simple.After.Duration = 0; f.After.Duration > 0 {
			s.change(i, simple, "without a delay")
		}
		simple = f
		if simple.Retries = 0; f.Retries > 0 {
			s.change(i, simple, "without retries")
		}
		simple = f
		if simple.Interrupt.Duration = 0; f.Interrupt.Duration > 0 {
			s.change(i, simple, "without an interrupt")
		}
		simple = f
		if simple.Duplicate, simple.Reorder, simple.By.Duration = 0, 0, 0; f.Rate > 0 && f.Duplicate+f.Reorder > 0 {
			s.change(i, simple, "without duplicated and reordered packets")
		}
	}
}

// moveEarlier moves faults to earlier times, since a shorter run is easier to read.
func (s *reductions) moveEarlier() {
	for i, f := range s.faults {
		original := f.At.Duration
		for _, at := range []time.Duration{earliestFault, original / 2, original * 3 / 4} {
			if at >= earliestFault && at < original {
				f.At.Duration = at
				s.change(i, f, fmt.Sprintf("at %v", at))
			}
		}
	}
}

// roundDown adds variations in which At, For, By or Rate of a fault is rounded toward zero.
func (s *reductions) roundDown() {
	for i, f := range s.faults {
		for _, unit := range []time.Duration{
			time.Second, 100 * time.Millisecond, 10 * time.Millisecond, time.Millisecond,
		} {
			rounded := f
			if rounded.At.Duration = f.At.Truncate(unit); rounded.At != f.At {
				s.change(i, rounded, fmt.Sprintf("at %v", rounded.At))
			}
			rounded = f
			if rounded.For.Duration = f.For.Truncate(unit); rounded.For != f.For && rounded.For.Duration > 0 {
				s.change(i, rounded, fmt.Sprintf("for %v", rounded.For))
			}
			rounded = f
			if rounded.By.Duration = f.By.Truncate(unit); rounded.By != f.By && rounded.By.Duration != 0 {
				s.change(i, rounded, fmt.Sprintf("by %v", rounded.By))
			}
		}
		rounded := f
		if rounded.Rate = math.Floor(f.Rate*100+1e-6) / 100; f.Kind != "clock-drift" && rounded.Rate != f.Rate &&
			rounded.Rate > 0 {
			s.change(i, rounded, fmt.Sprintf("at a rate of %v", rounded.Rate))
		}
	}
}
