package gotest

import (
	"cmp"
	"context"
	"slices"
)

// This file runs the tests of a package in one process, where they can disturb each other.

func (o Options) shuffles() bool { return o.Shuffle != "" && o.Shuffle != "off" }

// orderedSeeds returns the seeds under which the tests of a package also run together, as with go test: the first of
// several, and those under which a test leaves something behind that may end the process.
func (s *Suite) orderedSeeds(b *batch) (seeds []uint64) {
	if len(b.verdicts) < 2 || s.o.With != "" {
		return nil
	}
	if len(s.o.Seeds) > 1 {
		seeds = append(seeds, s.o.Seeds[0])
	}
	for _, v := range b.verdicts {
		if v.disturbing != 0 {
			seeds = append(seeds, v.disturbing)
		}
	}
	slices.Sort(seeds)
	return slices.Compact(seeds)
}

// shuffledSeeds returns the seeds under which the tests of a package also run together, in random order.
func (s *Suite) shuffledSeeds(p *pkg) []uint64 {
	const oneIn = 3 // with Stress; coprime to the periods in which seeds take their schedules
	if len(p.tests) < 2 || s.o.With != "" {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.o.Seeds), func(seed uint64) bool {
		return !s.o.shuffles() && (!s.o.Stress || seed%oneIn != 0)
	})
}

// group returns a test without a name that stands for the tests that have passed, and their verdicts.
func (s *Suite) group(b *batch, shuffle string) (all test, members []*verdict) {
	skip := s.o.Skip
	for _, v := range b.verdicts {
		fits := v.shown.result.Virtual <= s.o.Timeout // the tickers of other tests would use up its overtime
		if shuffle != "" {
			fits = v.needs == nil || s.o.Shuffle != "" // only the user's own flag separates it from those that it needs
		}
		if v.shown.status <= passed && fits {
			members = append(members, v)
		} else {
			skip = either(skip, "^"+v.test.name+"$")
		}
	}
	return test{}.joined(cmp.Or(s.o.Run, "."), skip, shuffle), members
}

// runTogether runs a group under a seed, and records its first failure.
func (s *Suite) runTogether(ctx context.Context, b *batch, all test, members []*verdict, seed uint64) {
	if len(members) == 0 {
		return
	}
	o := s.run(ctx, b.pkg, all, seed)
	b.pkg.coverage.add(o.coverage)
	if o.status != failed || ctx.Err() != nil {
		return
	}
	if o.excuse != nil || o.abandoned { // limits of the simulation, which no test has met alone
		return
	}
	i := slices.IndexFunc(members, func(v *verdict) bool { return v.test.name == o.test.name })
	v := members[max(i, 0)] // the process may fail before any test
	o.test.name, o.test.run = v.test.name, v.test.run
	b.record(v, o)
}
