package draw

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"tribune/scenarios/plan/features"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// These limits keep a variation about as cheap as other storms.
const (
	variationAgents     = 12
	variationOperations = 1200             // of the KV clients
	variationDuration   = 45 * time.Second // unless a fault would be lost
)

// variation generates a storm from a built-in scenario. Unlike [Scenario] it keeps the nodes and the faults, which
// make up the situation that the scenario was written for.
func variation(storm spec.Scenario, seed uint64) spec.Scenario {
	s := pickBuiltIn(seed)
	s.About = "A variation of " + s.Name + ". " + s.About
	s.Name, s.Topics, s.Storm, s.Focus = storm.Name, storm.Topics, true, storm.Focus
	s.Seed, s.Seeds, s.Strict, s.Plain = storm.Seed, storm.Seeds, storm.Strict, storm.Plain
	s.Schedule, s.Branches, s.Explore = storm.Schedule, storm.Branches, storm.Explore
	s.Recovery = laterRecovery(s.Recovery, storm.Recovery)
	s.Limits = storm.Limits
	s.Ambiguous = nil // the user has not written those numbers
	s.Allow.MissedFaults = true
	s.Allow.Unchecked = true
	if !Sensitive(s) {
		perturb(&s, sim.Stream(seed, "draw variation"))
		shorten(&s)
	}
	thinOut(&s)
	d := generator{base: s, s: s}
	d.adjustChecks()
	return d.s
}

// pickBuiltIn returns a random one of the built-in scenarios that storms vary. Each file draws its own rank, so a new
// file changes only the storms that pick it.
func pickBuiltIn(seed uint64) spec.Scenario {
	names := format.BuiltInFiles()
	ranks := map[string]uint64{}
	for _, name := range names {
		ranks[name] = sim.Stream(seed, "draw rank of "+name).Uint64()
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Compare(ranks[a], ranks[b]) })
	for _, name := range names {
		if s, err := format.LoadBuiltIn(name); err == nil && mayVary(*s) {
			return *s
		}
	}
	panic("draw: no built-in scenario can be varied")
}

// mayVary reports whether a built-in scenario is a small situation with faults that a correct agent passes with any seed.
func mayVary(s spec.Scenario) bool {
	isSmall := s.Topology.Agents <= variationAgents
	mustFail := s.Name == "canary"
	return len(s.Faults) > 0 && isSmall && !mustFail && features.All().HasVariations(s)
}

// laterRecovery returns a storm's recovery, with those limits of a scenario that are longer.
func laterRecovery(own, storm spec.Recovery) spec.Recovery {
	extend := func(limit *spec.Duration, to spec.Duration) { limit.Duration = max(limit.Duration, to.Duration) }
	extend(&storm.Leader, own.Leader)
	extend(&storm.Write, own.Write)
	extend(&storm.Converge, own.Converge)
	extend(&storm.Lock, own.Lock)
	extend(&storm.Services, own.Services)
	extend(&storm.Events, own.Events)
	extend(&storm.Members, own.Members)
	return storm
}

// perturb varies the faults, and some settings that the scenario leaves alone. No fault gets longer, since a check may
// hold only up to its length, as exclusive does for the pause of a lock's holder.
func perturb(s *spec.Scenario, r *rand.Rand) {
	sometimes := func() bool { return r.IntN(3) == 0 }
	between := func(low, high time.Duration) time.Duration {
		return nemesis.LogUniform(r, low, high).Round(time.Microsecond)
	}
	for i := range s.Faults {
		f := &s.Faults[i]
		if length := f.For.Duration; length > 0 && sometimes() {
			f.For.Duration = between(length/2, length)
		}
		if f.On != "" && sometimes() {
			f.After.Duration += between(10*time.Microsecond, 20*time.Millisecond)
		}
		if f.Kind == "kill" && sometimes() {
			f.Kind = "power"
		}
	}
	if s.Disk.Sync.Duration == 0 {
		s.Disk.Sync.Duration = between(100*time.Microsecond, 5*time.Millisecond)
	}
	if s.Clocks.Skew.Duration == 0 && sometimes() {
		s.Clocks.Skew.Duration = between(time.Second, 10*time.Minute)
	}
	usesOnlyKeys := len(s.Workload.Groups) == 0 && !s.Workload.Sentinels
	if usesOnlyKeys && sometimes() {
		s.Workload.Groups = s.Workload.Groups.With(spec.Fuzzers, 1)
	}
}

// shorten drops late repetitions of faults.
func shorten(s *spec.Scenario) {
	const aftermath = 10 * time.Second
	end := variationDuration
	for _, f := range s.Faults {
		isOpenEnded := f.For.Duration == 0 && f.Every.Duration == 0
		if isOpenEnded || f.Stagger.Duration > 0 {
			return
		}
		end = max(end, f.At.Duration+f.Jitter.Duration+f.For.Duration+aftermath)
	}
	s.Duration.Duration = min(s.Duration.Duration, end.Truncate(time.Second))
}

// thinOut lowers the rate of the KV clients.
func thinOut(s *spec.Scenario) {
	rate := min(s.Workload.Rate, math.Ceil(variationOperations/s.Duration.Seconds()))
	for _, entries := range []*int{&s.Agent.SnapshotThreshold, &s.Agent.TrailingLogs} { // keeps the times of snapshots
		*entries = int(math.Ceil(float64(*entries) * rate / s.Workload.Rate))
	}
	s.Workload.Rate = rate
}
