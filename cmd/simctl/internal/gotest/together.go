package gotest

import (
	"cmp"
	"context"
	"slices"
)

// This file runs the tests of a package in one process, where they can disturb each other.

func (o Options) shuffles() bool { return o.Shuffle != "" && o.Shuffle != "off" }

// sharedSeeds returns the seeds under which the tests of a package also run together.
func (s *Suite) sharedSeeds(p *pkg) []uint64 {
	const oneIn = 3 // with Stress; coprime to the periods in which seeds take their schedules
	if len(p.tests) < 2 || s.o.With != "" {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.o.Seeds), func(seed uint64) bool {
		return !s.o.shuffles() && (!s.o.Stress || seed%oneIn != 0)
	})
}

// group returns a test without a name that stands for the tests that have passed, and their verdicts. Those that need
// others are among them only if the user has asked for an order.
func (s *Suite) group(b *batch) (all test, members []*verdict) {
	skip := s.o.Skip
	for _, v := range b.verdicts {
		if v.shown.status <= passed && (v.needs == nil || s.o.Shuffle != "") {
			members = append(members, v)
		} else {
			skip = either(skip, "^"+v.test.name+"$")
		}
	}
	return test{}.joined(cmp.Or(s.o.Run, "."), skip, cmp.Or(s.o.Shuffle, "on")), members
}

// runTogether runs a group under a seed, and records its first failure.
func (s *Suite) runTogether(ctx context.Context, b *batch, all test, members []*verdict, seed uint64) {
	if len(members) < 2 {
		return
	}
	o := s.run(ctx, b.pkg, all, seed)
	if o.status != failed || ctx.Err() != nil {
		return
	}
	i := slices.IndexFunc(members, func(v *verdict) bool { return v.test.name == o.test.name })
	v := members[max(i, 0)] // the process may fail before any test
	o.test.name, o.test.run = v.test.name, v.test.run
	b.record(v, o)
}
