package search

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"tribune/scenarios/draw"
	"tribune/scenarios/format"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload"
	"tribune/sim/nemesis"
	"tribune/sim/shrink"
)

// Smaller lists scenarios that are smaller than s and may fail as well, roughly the largest steps first: shorter,
// with fewer faults, fewer nodes and less work, nearer to the defaults, and finally with simpler faults.
// Some large steps are listed with several seeds.
func Smaller(s spec.Scenario) []shrink.Candidate[spec.Scenario] {
	l := list{shrink.List[spec.Scenario]{From: s, Valid: valid,
		Seed: func(s *spec.Scenario) *uint64 { return &s.Seed }}}
	l.branches()
	if s.IsStepwise() {
		l.fewerSteps()
		l.withoutParts()
		l.fewerServers()
		l.Defaults(spec.Defaults(), defaultParts())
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
	defaults := spec.Defaults()
	if s.Config != nil { // the operator's settings stay, since the question is about them
		defaults.Agent.RaftMultiplier = s.Config.RaftMultiplier
	}
	l.Defaults(defaults, defaultParts())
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
		s.Faults = nemesis.Unbranched(spec.NewPlan(from, from.Seed).Strikes, from.End())
		s.Duration.Duration = from.End()
		s.Branches = nil
	})
	l.Seeds = 1
	for _, c := range nemesis.SmallerBranches(from.Branches, from.Duration.Duration) {
		l.Add(c.What, func(s *spec.Scenario) { s.Branches = c.Case })
	}
}

// withoutParts adds scenarios that each lack one whole part: datacenters, zones, the client agents, a client group, an
// audit, or the routing of clients through client agents.
func (l *list) withoutParts() {
	if n := len(l.From.Datacenters); n > 0 {
		l.Add("one datacenter", func(s *spec.Scenario) { s.Datacenters = nil })
		l.Fewer("datacenters", 2, n, func(s *spec.Scenario, n int) { s.Datacenters = s.Datacenters[:n] })
	}
	if l.From.Topology.Zones != nil {
		l.Add("no zones", func(s *spec.Scenario) {
			s.Topology.Zones = nil
			s.Network.RTT = ""
		})
	}
	if l.From.Topology.Agents > 0 {
		l.Add("no client agents", func(s *spec.Scenario) { *s = draw.WithoutAgents(*s) })
	}
	for _, g := range workload.Groups() {
		if l.From.Workload.Groups[g.Key] > 0 {
			l.Add("no "+g.String(), func(s *spec.Scenario) { resize(s, g, 0) })
		}
	}
	for i, name := range l.From.Workload.Audits {
		l.Add("no audit "+name, func(s *spec.Scenario) {
			s.Workload.Audits = slices.Concat(s.Workload.Audits[:i], s.Workload.Audits[i+1:])
		})
	}
	if l.From.Workload.Via == "agents" {
		l.Add("clients that talk to servers", func(s *spec.Scenario) { s.Workload.Via = spec.Defaults().Workload.Via })
	}
}

func (l *list) fewerServers() {
	for _, n := range []int{1, 3, 5} {
		if n < l.From.Topology.Servers {
			l.Add(fmt.Sprintf("a %d-server cluster", n), func(s *spec.Scenario) {
				s.Faults = retarget(s.Faults, s.Topology.Servers, n)
				s.Topology.Servers = n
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

// defaultParts lists the parts of a scenario that shrinking resets to their defaults, the largest parts first.
func defaultParts() []shrink.Part[spec.Scenario] {
	return []shrink.Part[spec.Scenario]{
		{What: "the default network", Of: func(s *spec.Scenario) any { return &s.Network }},
		{What: "the default agent settings", Of: func(s *spec.Scenario) any { return &s.Agent }},
		{What: "fast disks", Of: func(s *spec.Scenario) any { return &s.Disk }},
		{What: "accurate clocks", Of: func(s *spec.Scenario) any { return &s.Clocks }},
		{What: "the default goroutine schedule", Of: func(s *spec.Scenario) any { return &s.Schedule }},
		{What: "no staleness limit", Of: func(s *spec.Scenario) any { return &s.Workload.MaxStale }},
		{What: "consistent reads", Of: func(s *spec.Scenario) any { return &s.Workload.Reads }},
		{What: "no back-to-back writes", Of: func(s *spec.Scenario) any { return &s.Workload.Twice }},
		{What: "clients that switch agents after an error", Of: func(s *spec.Scenario) any { return &s.Workload.Stick }},
		{What: "no sentinels", Of: func(s *spec.Scenario) any { return &s.Workload.Sentinels }},
		{What: "the default timeout", Of: func(s *spec.Scenario) any { return &s.Workload.Timeout }},
		{What: "the default sessions", Of: func(s *spec.Scenario) any { return &s.Workload.Sessions }},
		{What: "the default lock-delay", Of: func(s *spec.Scenario) any { return &s.Workload.LockDelay }},
		{What: "the default latency", Of: func(s *spec.Scenario) any { return &s.Network.Latency }},
		{What: "the default packet loss", Of: func(s *spec.Scenario) any { return &s.Network.Loss }},
		{What: "the default bandwidth", Of: func(s *spec.Scenario) any { return &s.Network.Bandwidth }},
		{What: "the default network model", Of: func(s *spec.Scenario) any { return &s.Network.Model }},
		{What: "the default raft multiplier", Of: func(s *spec.Scenario) any { return &s.Agent.RaftMultiplier }},
		{What: "the default snapshot threshold", Of: func(s *spec.Scenario) any { return &s.Agent.SnapshotThreshold }},
		{What: "the default trailing logs", Of: func(s *spec.Scenario) any { return &s.Agent.TrailingLogs }},
		{What: "equal settings on all servers", Of: func(s *spec.Scenario) any { return &s.Agent.Mixed }},
		{What: "the default sizes", Of: func(s *spec.Scenario) any { return &s.Agent.Sizes }},
		{What: "no encryption", Of: func(s *spec.Scenario) any { return &s.Agent.Encryption }},
		{What: "join addresses at every start", Of: func(s *spec.Scenario) any { return &s.Agent.JoinOnce }},
		{What: "fixed join addresses", Of: func(s *spec.Scenario) any { return &s.Agent.Discovery }},
		{What: "fast syncs", Of: func(s *spec.Scenario) any { return &s.Disk.Sync }},
		{What: "fast writes", Of: func(s *spec.Scenario) any { return &s.Disk.Write }},
		{What: "clocks without skew", Of: func(s *spec.Scenario) any { return &s.Clocks.Skew }},
		{What: "clocks without drift", Of: func(s *spec.Scenario) any { return &s.Clocks.Rates }},
	}
}
