package cmdline

import (
	"flag"
	"fmt"
	"io"

	"tribune/scenarios"
	"tribune/scenarios/search"
	"tribune/scenarios/spec"
	"tribune/sim/progress"
)

// Guide has the options that select what guides a search, besides the states that runs reach.
type Guide struct {
	Branch   bool
	Coverage bool
	Shipped  bool
}

// Define defines the options in f.
func (o *Guide) Define(f *flag.FlagSet) {
	f.BoolVar(&o.Branch, "branch", false, "return to the moments at which runs reached rare states, and try "+
		"short branches from there")
	f.BoolVar(&o.Coverage, "coverage", false, "count the agent's covered code blocks as states; needs a separate build")
	f.BoolVar(&o.Shipped, "shipped", false, "also start from the scenarios that come with simctl, except "+
		"storms, upgrades and the canary")
}

// AnySet reports whether any of the options is set.
func (o Guide) AnySet() bool { return o != Guide{} }

// Subject returns the search subject for a scenario. With a mutant, an earlier release or -coverage it builds the
// program that executes the runs. The progress of a build for -coverage goes to w. seed shuffles the scenarios that
// -shipped adds, and is their default seed.
func (o Guide) Subject(from spec.Scenario, mutant string, seed uint64, w io.Writer) (search.Subject, error) {
	s := search.Subject{From: from, Counters: o.Coverage}
	var err error
	if o.Shipped {
		if s.Related, err = search.Seeds(scenarios.Shipped(), seed); err != nil {
			return s, fmt.Errorf("-shipped: %w", err)
		}
	}
	if o.Coverage {
		s.Binary, err = BuildWithCoverage(progress.New(w), mutant, &from)
	} else {
		s.Binary, err = Build(mutant, &from)
	}
	return s, err
}

// AgentPackages is the pattern of the packages that -cover measures.
const AgentPackages = "tribune/impl/..."
