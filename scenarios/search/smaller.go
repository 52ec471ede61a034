package search

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"tribune/scenarios/plan/features"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload"
	"tribune/scenarios/workload/tour"
	"tribune/sim/nemesis"
	"tribune/sim/shrink"
)

// Smaller lists scenarios that are smaller than s and may fail as well, roughly the largest steps first: shorter,
// with fewer faults, fewer nodes and less work, nearer to the defaults, and finally with simpler faults.
// Some large steps are listed with several seeds.
func Smaller(s spec.Scenario) []shrink.Candidate[spec.Scenario] { return smaller(s, false) }

// smaller is like Smaller. With keepsSteps, it leaves the steps of a stepwise scenario as they are.
func smaller(s spec.Scenario, keepsSteps bool) []shrink.Candidate[spec.Scenario] {
	l := list{shrink.List[spec.Scenario]{From: s, Valid: valid,
		Seed: func(s *spec.Scenario) *uint64 { return &s.Seed }}}
	l.branches()
	l.fewerChores()
	if s.IsStepwise() {
		if !keepsSteps {
			l.fewerSteps()
		}
		l.withoutParts()
		l.fewerServers()
		l.defaultSettings()
		return l.All
	}
	if len(s.Faults) >= manyFaults {
		l.Seeds = largeStepSeeds
	}
	l.faults(nemesis.FewerKinds(s.Faults))
	l.Shorter(minDuration, func(s *spec.Scenario) *time.Duration { return &s.Duration.Duration })
	l.withoutParts()
	l.Seeds = largeStepSeeds // even with few faults: another seed may reproduce the timing that a fault caused
	l.faults(s.FaultTopology().Fewer(s.Faults, s.Seed, s.Duration.Duration))
	l.Seeds = 1
	l.fewerNodes()
	l.lessWork()
	l.defaultSettings()
	l.faults(s.FaultTopology().Narrower(s.Faults))
	l.faults(nemesis.Simpler(s.Faults))
	return l.All
}

const (
	largeStepSeeds = 5 // number of seeds for a large step
	manyFaults     = 4 // minimum number of faults at which more steps get several seeds; see shrink.List.Seeds
)

// minDuration is the lower limit for shortening the fault phase. It leaves the agents time to start.
const minDuration = 5 * time.Second

// valid removes the faults that are invalid in s, and reports whether the scenario is then valid.
func valid(s *spec.Scenario) bool {
	if format.Check(*s) == nil {
		return true
	}
	s.Faults = format.ValidFaults(*s, s.Faults)
	return format.Check(*s) == nil
}

// list collects smaller scenarios.
type list struct {
	shrink.List[spec.Scenario]
}

// faults adds scenarios with the given lists of faults. The more faults a list removes, the more seeds it gets,
// up to l.Seeds.
func (l *list) faults(all []shrink.Candidate[[]spec.Fault]) {
	limit := l.Seeds
	defer func() { l.Seeds = limit }()
	for _, c := range all {
		switch removed := len(l.From.Faults) - len(c.Case); {
		case 4*removed >= len(l.From.Faults):
			l.Seeds = limit
		case 10*removed >= len(l.From.Faults):
			l.Seeds = (limit + 1) / 2
		default:
			l.Seeds = 1
		}
		l.Add(c.What, func(s *spec.Scenario) { s.Faults = c.Case })
	}
}

// branches adds the scenario without branches, and then with smaller ones. Branches go first, because they depend on
// the exact run before them, which any other step changes.
func (l *list) branches() {
	from := l.From
	if len(from.Branches) == 0 {
		return
	}
	l.Seeds = largeStepSeeds
	l.Add("no branches", func(s *spec.Scenario) {
		s.Faults = nemesis.Unbranched(spec.NewPlan(from, from.Seed).Injections, from.End())
		s.Duration.Duration = from.End()
		s.Branches = nil
	})
	l.Seeds = 1
	for _, c := range nemesis.SmallerBranches(from.Branches, from.Duration.Duration) {
		l.Add(c.What, func(s *spec.Scenario) { s.Branches = c.Case })
	}
}

// fewerChores adds scenarios whose tours lack some chores: first a half of them, and then each one.
func (l *list) fewerChores() {
	if !l.From.HasTour() {
		return
	}
	all := tour.Itinerary(l.From, l.From.Seed)
	drop := func(from, to int) {
		kept := append([]string{}, slices.Concat(all[:from], all[to:])...) // nil would stand for all chores
		l.Add("a tour without "+strings.Join(all[from:to], ", "), func(s *spec.Scenario) { s.Recovery.Chores = &kept })
	}
	if half := len(all) / 2; half > 1 {
		drop(half, len(all))
		drop(0, half)
	}
	for i := range all {
		drop(i, i+1)
	}
}

// withoutParts adds scenarios that each lack one large feature, such as the client agents or a group of clients, and
// scenarios with fewer datacenters.
func (l *list) withoutParts() {
	l.withoutFeatures(true)
	l.Fewer("datacenters", 2, len(l.From.Datacenters), func(s *spec.Scenario, n int) { s.Datacenters = s.Datacenters[:n] })
}

// defaultSettings adds scenarios in each of which one section or key has its default.
func (l *list) defaultSettings() { l.withoutFeatures(false) }

func (l *list) withoutFeatures(large bool) {
	table := features.All()
	for _, f := range table.Removable(l.From) {
		if f.Large == large {
			l.Add(f.Without, func(s *spec.Scenario) { *s = table.Remove(*s, f.Name) })
		}
	}
}

func (l *list) fewerServers() {
	for _, n := range []int{1, 3, 5} {
		if n < l.From.Topology.Servers {
			l.Add(fmt.Sprintf("a %d-server cluster", n), func(s *spec.Scenario) {
				s.Faults = retarget(s.Faults, s.Topology.Servers, n)
				s.Topology.Servers = n
				if s.Agent.Bootstrap != "" && !slices.Contains(s.ServersOf(0), s.Agent.Bootstrap) {
					s.Agent.Bootstrap = "s1"
				}
			})
		}
	}
}

// fewerNodes adds scenarios with fewer servers, client agents or clients.
func (l *list) fewerNodes() {
	l.fewerServers()
	l.Halves("client agents", 1, func(s *spec.Scenario) *int { return &s.Topology.Agents })
	l.Halves("clients", 1, func(s *spec.Scenario) *int { return &s.Topology.Clients })
	for _, g := range workload.Groups() {
		l.Fewer(g.String(), 1, l.From.Workload.Groups[g.Key], func(s *spec.Scenario, n int) { resize(s, g, n) })
	}
}

// resize sets the number of clients in a group.
func resize(s *spec.Scenario, g workload.Group, n int) {
	s.Workload.Groups = s.Workload.Groups.With(g.Key, n)
}

// retarget replaces removed servers as targets of faults by remaining ones.
func retarget(faults []spec.Fault, oldServers, newServers int) []spec.Fault {
	faults = slices.Clone(faults)
	for i := range faults {
		for n := newServers + 1; n <= oldServers; n++ {
			removed, replacement := fmt.Sprintf("s%d", n), fmt.Sprintf("s%d", (n-1)%newServers+1)
			for _, target := range []*string{&faults[i].Target, &faults[i].With, &faults[i].To, &faults[i].Of} {
				if *target == removed {
					*target = replacement
				}
			}
		}
	}
	return faults
}

// lessWork adds scenarios with a lower rate, fewer keys or a simpler mix of operations.
func (l *list) lessWork() {
	w := l.From.Workload
	if half := float64(int(w.Rate / 2)); half >= 1 {
		l.Add(fmt.Sprintf("a rate of %.0f per second", half), func(s *spec.Scenario) { s.Workload.Rate = half })
	}
	l.Halves("keys", 1, func(s *spec.Scenario) *int { return &s.Workload.Keys })
	equalWeights := map[string]int{}
	for kind, weight := range w.Mix {
		if weight > 0 {
			equalWeights[kind] = 1
		}
	}
	if !maps.Equal(equalWeights, w.Mix) {
		l.Add("equal weights for all operations", func(s *spec.Scenario) { s.Workload.Mix = equalWeights })
	}
	for _, kind := range slices.Sorted(maps.Keys(w.Mix)) {
		if w.Mix[kind] > 0 {
			l.Add("no "+kind, func(s *spec.Scenario) {
				s.Workload.Mix = maps.Clone(s.Workload.Mix)
				delete(s.Workload.Mix, kind)
			})
		}
	}
}
