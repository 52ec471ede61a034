package commands

import (
	"flag"
	"fmt"
	"io"

	"tribune/scenarios"
	"tribune/scenarios/search"
	"tribune/scenarios/spec"
	"tribune/sim/launch"
	"tribune/sim/progress"
)

// guideOptions select what guides a search, besides the states that runs reach.
type guideOptions struct {
	branch   bool
	coverage bool
	shipped  bool
}

func (o *guideOptions) define(f *flag.FlagSet) {
	f.BoolVar(&o.branch, "branch", false, "return to the moments at which runs reached rare states, and try "+
		"short branches from there")
	f.BoolVar(&o.coverage, "coverage", false, "count the agent's covered code blocks as states; needs a separate build")
	f.BoolVar(&o.shipped, "shipped", false, "also start from the scenarios that come with simctl, except "+
		"storms and the canary")
}

// anySet reports whether any of the options is set.
func (o guideOptions) anySet() bool { return o != guideOptions{} }

// subject returns the search subject for a scenario. With a mutant or -coverage it builds the program that executes the
// runs. The progress of a build for -coverage goes to w. seed shuffles the scenarios that -shipped adds, and is their
// default seed.
func (o guideOptions) subject(from spec.Scenario, mutant string, seed uint64, w io.Writer) (search.Subject, error) {
	s := search.Subject{From: from, Counters: o.coverage}
	var err error
	if o.shipped {
		if s.Related, err = search.Seeds(scenarios.Shipped(), seed); err != nil {
			return s, fmt.Errorf("-shipped: %w", err)
		}
	}
	if !o.coverage {
		s.Binary, err = buildMutant(mutant)
		return s, err
	}
	build := launch.Options{Package: simctlPackage, Cover: []string{agentPackages}, Progress: progress.New(w)}
	if build.Patches, err = mutantPatches(mutant); err != nil {
		return s, err
	}
	s.Binary, err = launch.Build(build)
	return s, err
}
