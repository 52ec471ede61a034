package cmdline

import (
	"flag"
	"fmt"

	"tribune/scenarios"
	"tribune/scenarios/search"
	"tribune/scenarios/spec"
)

// Guide has the options that select what guides a search, besides the states that runs reach.
type Guide struct {
	Shipped bool
}

// Define defines the options in f.
func (o *Guide) Define(f *flag.FlagSet) {
	f.BoolVar(&o.Shipped, "shipped", false, "also start from the scenarios that come with simctl, except "+
		"storms, sites, upgrades and the canary;\nthey are every second case until all have run, and are varied within their own bounds")
}

// Subject returns the search subject for a scenario, without its Binary. seed shuffles the scenarios that -shipped
// adds, and is their default seed.
func (o Guide) Subject(from spec.Scenario, seed uint64) (s search.Subject, err error) {
	s.From = from
	if o.Shipped {
		if s.Related, err = search.Seeds(scenarios.Shipped(), seed); err != nil {
			return s, fmt.Errorf("-shipped: %w", err)
		}
	}
	return s, nil
}

// AgentPackages is the pattern of the packages that -cover measures.
const AgentPackages = "tribune/impl/..."
