// Package draw generates scenarios from a seed: storms, and variations of a given scenario.
package draw

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"time"

	"tribune/scenarios/plan/features"
	"tribune/scenarios/plan/focus"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/faults"
	"tribune/scenarios/workload"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// Plan generates what the seed decides before a run starts, such as clocks and fault injections. For a storm, that
// includes the scenario.
func Plan(s spec.Scenario, seed uint64) spec.Plan {
	if s.Storm {
		s = completeStorm(s, seed)
	}
	return spec.NewPlan(s, seed)
}

// Scenario generates a complete variation of s from the seed. Values are drawn from the bounds in s.Explore. Missing
// bounds default to wide ranges for a storm, and otherwise to ranges around the values of s.
// If s is not a storm and its expected results depend on its clients and faults (see [Sensitive]), only values with
// bounds in s.Explore are generated.
func Scenario(s spec.Scenario, seed uint64) spec.Scenario {
	if s.Storm {
		s = completeStorm(s, seed)
	} else {
		d := generator{seed: seed, base: s, s: s, bounds: bounds(s)}
		s = d.generate()
	}
	s.Storm = false
	s.Seed = seed
	s.Explore = spec.Explore{}
	return s
}

// SeedsForEachFocus returns the number of seeds, from 1 on, in which a storm with spec.FocusEach takes each focus.
func SeedsForEachFocus() int { return focus.SeedsForAll() }

// completeStorm generates a storm, and adds what all focuses share.
func completeStorm(base spec.Scenario, seed uint64) spec.Scenario {
	s := withSmallSizes(storm(base, seed), seed)
	s = withFrequentVerify(s, seed)
	s = withLargeValues(s, seed)
	s.Recovery.EachLeads = true
	s = withTour(s, seed)
	s.Limits = s.QualifiedLimits() // the seed may have added datacenters
	if !s.IsStepwise() {
		s.Checks.Progress = cmp.Or(base.Checks.Progress, s.Checks.Progress, spec.Holds)
	}
	return s
}

// storm generates a whole scenario: the number of servers, the workload, and the kinds, number, strength and times of
// faults (Groce et al., Swarm Testing, 2012: runs that each omit some features find more bugs than runs that all use
// every feature). Package focus generates the storms that are about one or two features.
func storm(s spec.Scenario, seed uint64) spec.Scenario {
	s = focus.Resolve(s, seed)
	if f, ok := focus.Named(s.Focus); ok {
		if s.Schedule.Kind == "" {
			s.Schedule = randomSchedule(seed, true)
		}
		if f.Name == spec.FocusVariation {
			return focus.Mix(variation(s, seed), seed)
		}
		return focus.Mix(f.Generate(s, seed), seed)
	}
	d := generator{seed: seed, base: s, s: s, bounds: bounds(s)}
	d.s.Explore = spec.Explore{}
	d.stormSettings()
	return d.generate()
}

// bounds returns the bounds in s.Explore, completed by defaults.
func bounds(s spec.Scenario) spec.Explore {
	if s.Storm {
		return withDefaults(s.Explore, stormBounds())
	}
	e := withDefaults(s.Explore, nearbyBounds(s))
	if len(e.Kinds) == 0 && len(e.Faults)+len(e.Targets)+len(e.On) > 0 {
		e.Kinds = kinds(s)
	}
	return e
}

// survivableKinds returns the kinds of faults that a cluster survives in any number.
func survivableKinds() []string {
	kinds := append(nemesis.DefaultMix().Kinds, nemesis.DiskReadOnly)
	for _, k := range faults.Kinds() {
		if !k.Delicate && k.Name != faults.ServiceDown { // only sites have it
			kinds = append(kinds, k.Name)
		}
	}
	return kinds
}

// kinds returns the survivable kinds of the scenario's faults; if there are none, all survivable kinds.
func kinds(s spec.Scenario) []string {
	allowed := survivableKinds()
	var kinds []string
	for _, f := range s.Faults {
		if slices.Contains(allowed, f.Kind) && !slices.Contains(kinds, f.Kind) {
			kinds = append(kinds, f.Kind)
		}
	}
	if len(kinds) == 0 {
		return allowed
	}
	return kinds
}

// stormBounds returns the default bounds of a storm.
func stormBounds() spec.Explore {
	durations := func(low, high time.Duration) []spec.Duration {
		return []spec.Duration{{Duration: low}, {Duration: high}}
	}
	e := spec.Explore{
		Servers: []int{3, 7},
		Agents:  []int{0, 5},
		Clients: []int{2, 6},
		Rate:    []float64{10, 70},
		Keys:    []int{1, 8},
		Reads:   []string{"consistent", "consistent", "consistent", "consistent", "default", "stale"},
		Network: []string{"lan", "lan", "wan", "geo:aws"},
		Sync:    durations(100*time.Microsecond, 20*time.Millisecond),
		Skew:    durations(time.Second, 10*time.Minute),
		Kinds:   survivableKinds(),

		Datacenters: []int{1, 3},
	}
	for _, g := range workload.Groups() {
		e.Groups = e.Groups.With(g.Key, []int{g.Least, g.Most})
	}
	return e
}

// nearbyBounds returns the default bounds of a scenario that is not a storm: up to two servers more or fewer, about
// half to twice the other numbers, no clients of groups that it does not have, and its own kinds of faults (see
// kinds). A sensitive scenario has no default bounds.
func nearbyBounds(s spec.Scenario) spec.Explore {
	if Sensitive(s) {
		return spec.Explore{}
	}
	rangeAround := func(n, minimum int) []int {
		if n == 0 {
			return nil
		}
		return []int{min(max(n/2, minimum), n), max(n, min(2*n, 100))}
	}
	t, w := s.Topology, s.Workload
	e := spec.Explore{
		Clients: rangeAround(t.Clients, 2),
		Agents:  rangeAround(t.Agents, 1),
		Keys:    rangeAround(w.Keys, 1),
		Rate:    []float64{w.Rate / 2, min(2*w.Rate, 10000)},
		Kinds:   kinds(s),
	}
	for group, n := range w.Groups {
		e.Groups = e.Groups.With(group, rangeAround(n, 1))
	}
	if t.Servers >= 3 {
		e.Servers = []int{max(3, t.Servers-2), min(t.Servers+2, 21)}
	}
	return e
}

// Sensitive reports whether a scenario must not be varied freely, because its expected results depend on its clients
// and on the timing of its faults. For example, it expects a violation or has limits. The table of package
// features lists all reasons.
func Sensitive(s spec.Scenario) bool { return features.All().KeepsFaults(s) }

// withDefaults completes bounds with defaults.
func withDefaults(e, defaults spec.Explore) spec.Explore {
	groups := defaults.Groups
	for group, limits := range e.Groups {
		groups = groups.With(group, limits)
	}
	e.Groups = groups
	fill(reflect.ValueOf(&e).Elem(), reflect.ValueOf(defaults))
	return e
}

// fill copies each list that is empty in the struct dst from defaults, also in nested structs.
func fill(dst, defaults reflect.Value) {
	for i := range dst.NumField() {
		if dst.Field(i).Kind() == reflect.Struct {
			fill(dst.Field(i), defaults.Field(i))
		} else if dst.Field(i).Len() == 0 {
			dst.Field(i).Set(defaults.Field(i))
		}
	}
}

// generator generates a scenario. Unrelated values have separate random streams, so that removing a bound leaves the
// random numbers of other values unchanged.
type generator struct {
	seed   uint64
	base   spec.Scenario // the input, as read from the file
	s      spec.Scenario // the result
	bounds spec.Explore
}

// stream returns the random stream for the named value.
func (d *generator) stream(name string) *rand.Rand { return sim.Stream(d.seed, "draw "+name) }

func (d *generator) generate() spec.Scenario {
	d.datacenters()
	d.encryption()
	d.keepZones()
	e, t, w := d.bounds, &d.s.Topology, &d.s.Workload
	d.servers()
	d.number("agents", e.Agents, &t.Agents)
	d.number("clients", e.Clients, &t.Clients)
	d.number("keys", e.Keys, &w.Keys)
	for _, g := range workload.Groups() {
		n := w.Groups[g.Key]
		d.number(strings.ReplaceAll(g.Key, "_", " "), e.Groups[g.Key], &n)
		w.Groups = w.Groups.With(g.Key, n)
	}
	d.resolveRestorers()
	if len(e.Rate) == 2 {
		rate := e.Rate[0] + d.stream("rate").Float64()*(e.Rate[1]-e.Rate[0])
		w.Rate = min(max(math.Round(rate), e.Rate[0]), e.Rate[1])
	}
	if len(e.Reads) > 0 {
		w.Reads = e.Reads[d.stream("reads").IntN(len(e.Reads))]
	}
	if len(e.Network) > 0 {
		d.s.Network.Model = e.Network[d.stream("network").IntN(len(e.Network))]
		if d.s.Network.Model != "lan" {
			d.setMultiplier(max(d.s.Agent.RaftMultiplier, 2))
		}
	}
	d.duration("sync", e.Sync, &d.s.Disk.Sync)
	if len(e.Skew) == 2 && d.stream("whether clocks agree").IntN(2) == 0 {
		d.duration("skew", e.Skew, &d.s.Clocks.Skew)
	}
	d.dropUnsupported()
	if d.s.Schedule.Kind == "" && (d.s.Storm || !Sensitive(d.base)) {
		d.s.Schedule = randomSchedule(d.seed, d.s.Storm)
	}
	d.acls()
	d.zones()
	d.faults()
	d.adjustChecks()
	d.s.Allow.MissedFaults = true // generated faults, times and nodes need not fit each other
	d.s.Allow.Unchecked = true
	return d.s
}

// dropUnsupported removes the features that need something which was not generated, such as the clients that need client
// agents.
func (d *generator) dropUnsupported() {
	generated := d.s
	generated.Storm = false // the file of a storm may have anything that some seed supports
	generated = features.All().Supported(generated)
	generated.Storm = d.s.Storm
	d.s = generated
}

// adjustChecks adapts the expected results to the generated read mode and topology. Default reads under a lease are not
// required to be linearizable: they may be stale if a leader's clock is slow, or a voter restarts.
func (d *generator) adjustChecks() {
	if limit := &d.s.Recovery.Members.Duration; *limit == spec.DefaultMembers(d.base.Topology) {
		*limit = spec.DefaultMembers(d.s.Topology)
	}
	reliesOnLease := d.s.Workload.Reads == "default" && !d.s.ConfirmsDefaultReads()
	if c := &d.s.Checks; reliesOnLease && c.Linearizable == spec.Holds {
		c.Linearizable = spec.Either
	}
}

// setMultiplier sets the raft multiplier, and adjusts a default checks.lag to it.
func (d *generator) setMultiplier(multiplier int) {
	if d.s.Checks.Lag.Duration == spec.DefaultLag(d.s.Agent.RaftMultiplier) {
		d.s.Checks.Lag.Duration = spec.DefaultLag(multiplier)
	}
	d.s.Agent.RaftMultiplier = multiplier
}

// servers chooses the number of servers: an odd one if possible, since 2n servers tolerate no more failures than 2n-1.
func (d *generator) servers() {
	if len(d.bounds.Servers) != 2 {
		return
	}
	var odd []int
	for n := d.bounds.Servers[0]; n <= d.bounds.Servers[1]; n++ {
		if n%2 == 1 {
			odd = append(odd, n)
		}
	}
	if len(odd) == 0 {
		odd = d.bounds.Servers
	}
	d.s.Topology.Servers = odd[d.stream("servers").IntN(len(odd))]
}

func (d *generator) number(name string, limits []int, dst *int) {
	if len(limits) == 2 {
		*dst = nemesis.Uniform(d.stream(name), limits[0], limits[1])
	}
}

func (d *generator) duration(name string, limits []spec.Duration, dst *spec.Duration) {
	if len(limits) == 2 {
		dst.Duration = nemesis.LogUniform(d.stream(name), limits[0].Duration, limits[1].Duration)
	}
}

// stormSettings generates settings that have no bounds and vary only in storms.
func (d *generator) stormSettings() {
	if r := d.stream("snapshots"); r.IntN(2) == 0 {
		// Low limits, so that servers take snapshots during the run and lagging followers must install one.
		d.s.Agent.SnapshotThreshold = 100
		d.s.Agent.TrailingLogs = 20 + r.IntN(100)
	}
	if d.stream("lease").IntN(3) == 0 {
		d.s.Agent.LeaseReads = true
	}
	if d.stream("rates").IntN(3) == 0 {
		d.s.Clocks.Rates = []float64{0.95, 1.05}
	}
	r := d.stream("mix")
	d.s.Workload.Mix = map[string]int{
		"get":        20 + r.IntN(60),
		"put":        10 + r.IntN(40),
		"cas":        r.IntN(30),
		"delete":     r.IntN(10),
		"delete-cas": r.IntN(10),
	}
	if d.stream("via").IntN(2) == 0 {
		d.s.Workload.Via = "agents"
	}
	if d.stream("sessions").IntN(3) == 0 {
		d.s.Workload.Sessions = spec.SessionsHealth
	}
	if r := d.stream("max stale"); r.IntN(2) == 0 {
		// d.generate resets this unless it chooses stale reads.
		d.s.Workload.MaxStale.Duration = nemesis.LogUniform(r, time.Second, 10*time.Second)
	}
}

// WithoutAgents returns the scenario without client agents, and without the client groups, audits, settings and faults that
// need one. Branches are unchanged.
func WithoutAgents(s spec.Scenario) spec.Scenario {
	s = features.All().Remove(s, features.ClientAgents)
	s.Faults = format.ValidFaults(s, s.Faults)
	return s
}

// faults generates the faults of the kinds in the bounds. The scenario's own faults of other kinds are kept; a storm
// keeps all of its own. Faults that are invalid in the generated scenario are dropped.
func (d *generator) faults() {
	kept := slices.DeleteFunc(format.ValidFaults(d.s, d.s.Faults), func(f spec.Fault) bool {
		return !d.s.Storm && slices.Contains(d.bounds.Kinds, f.Kind)
	})
	all := d.candidates()
	if len(d.bounds.Faults) == 2 {
		n := nemesis.Uniform(d.stream("faults"), d.bounds.Faults[0], d.bounds.Faults[1])
		slices.SortStableFunc(all, func(a, b candidate) int { return cmp.Compare(a.rank, b.rank) })
		all = all[:max(min(n-len(kept), len(all)), 0)]
	} else {
		all = slices.DeleteFunc(all, func(c candidate) bool { return !c.selected })
	}
	slices.SortStableFunc(all, func(a, b candidate) int { return cmp.Compare(a.position, b.position) })
	d.s.Faults = kept
	for _, c := range all {
		d.s.Faults = append(d.s.Faults, c.Fault)
	}
}

// candidate is a fault that may be selected.
type candidate struct {
	spec.Fault
	position int     // index among all candidates, which orders the selected faults
	rank     float64 // if the number of faults is bounded, the lowest ranks are selected
	selected bool    // decides the selection if the number of faults is not bounded
}

// candidates generates at most four faults of each kind: for the servers, the datacenters, the zones and the client
// agents. If the number of faults is bounded, it repeats that ceil(upper bound / number of kinds) times.
func (d *generator) candidates() []candidate {
	var all []candidate
	m := Mix(d.s, d.base)
	rounds := 1
	if len(d.bounds.Faults) == 2 && len(m.Kinds) > 0 {
		rounds = (d.bounds.Faults[1] + len(m.Kinds) - 1) / len(m.Kinds)
	}
	agentMix := nemesis.Mix{Percent: 50, Targets: []string{faults.Agent}, Shapes: []string{"isolate"}}
	for round := range rounds {
		for _, kind := range m.Kinds {
			if !slices.Equal(m.Targets, []string{faults.Agent}) {
				all = append(all, d.candidate(m, kind, "servers", round)...)
			}
		}
		all = append(all, d.wanCandidates(m.Kinds, round)...)
		all = append(all, d.zoneCandidates(m.Kinds, round)...)
		if d.s.Topology.Agents == 0 || len(d.bounds.Targets) > 0 && !slices.Contains(d.bounds.Targets, faults.Agent) {
			continue
		}
		for _, kind := range kindsForAgents() {
			if slices.Contains(m.Kinds, kind) {
				all = append(all, d.candidate(agentMix, kind, "agents", round)...)
			}
		}
	}
	for i := range all {
		all[i].position = i
	}
	return all
}

// kindsForAgents returns the kinds of faults that are generated for client agents.
func kindsForAgents() []string {
	return []string{"partition", "reset", "kill", "power", "restart", "pause"}
}

// candidate generates a fault of a kind; it returns none if that fault is not valid in the scenario.
func (d *generator) candidate(m nemesis.Mix, kind, targets string, round int) []candidate {
	r := d.stream(fmt.Sprintf("fault %s of %s %d", kind, targets, round))
	c := candidate{rank: r.Float64(), selected: r.IntN(100) < m.Percent}
	m.Kinds = []string{kind}
	m.Percent = 100
	for _, f := range nemesis.Random(r, d.s.Duration.Duration, m) {
		if f.Operation == nemesis.DiskRead && f.On != "" {
			// The node of the trigger may be a client agent, which starts without the services that it cannot read.
			f.Target = m.Targets[0]
		}
		if valid := format.ValidFaults(d.s, []spec.Fault{f}); len(valid) == 0 {
			f.Target = "" // expel takes no target
		}
		if valid := format.ValidFaults(d.s, []spec.Fault{f}); len(valid) > 0 {
			c.Fault = f
			return []candidate{c}
		}
	}
	return nil
}

// Mix describes the faults that may be generated or varied for s. base is the scenario that s was
// generated from; it supplies the bounds. The mix has no kinds if the faults must not change.
func Mix(s, base spec.Scenario) nemesis.Mix {
	m, e := nemesis.DefaultMix(), bounds(base)
	m.Kinds = e.Kinds
	m.DiskOperations = diskOperations(base)
	m.Triggers = s.FaultTopology().AllTriggers()
	m.Triggered = 40
	m.Together = 10
	if len(e.On) > 0 {
		m.Triggers = slices.DeleteFunc(m.Triggers, func(t nemesis.Trigger) bool { return !slices.Contains(e.On, t.Name) })
	}
	if !base.Storm {
		m.Percent = 70
	}
	switch {
	case len(e.Targets) > 0:
		nodes := slices.DeleteFunc(slices.Clone(e.Targets), func(target string) bool { return target == format.Link })
		m.Links = 100 * (len(e.Targets) - len(nodes)) / len(e.Targets)
		m.Targets = slices.DeleteFunc(slices.Clone(nodes), func(target string) bool { return target == faults.Agent })
		switch {
		case len(nodes) == 0:
			m.Targets = []string{"random"}
		case len(m.Targets) == 0:
			m.Targets = []string{faults.Agent}
			m.Shapes = []string{"isolate"}
		}
	case slices.ContainsFunc(base.Faults, func(f spec.Fault) bool { return f.Target == faults.Holder }):
		m.Targets = append(m.Targets, faults.Holder)
	}
	return m
}

// diskOperations returns the operations that the generated disk errors of a scenario may fail: all in a storm, and
// otherwise those of its own faults. An empty result means syncs.
func diskOperations(s spec.Scenario) (operations []string) {
	if s.Storm && !s.Upgrades() { // an earlier release may mishandle the others
		return nemesis.DiskOperations()
	}
	for _, f := range s.Faults {
		if f.Kind == nemesis.DiskError && !slices.Contains(operations, f.Operation) {
			operations = append(operations, f.Operation)
		}
	}
	if slices.Equal(operations, []string{""}) {
		return nil
	}
	return operations
}

// randomSchedule chooses the order in which goroutines run: each kind of schedule finds different bugs. Half of
// the storms that preempt goroutines do so at further points.
func randomSchedule(seed uint64, storm bool) spec.Schedule {
	r := sim.Stream(seed, "schedule")
	s := spec.Schedule{Kind: "pct", Depth: 1 + r.IntN(4)}
	switch r.IntN(10) {
	case 0, 1, 2, 3:
		return spec.Schedule{Kind: "shuffle"}
	case 4, 5:
		s = spec.Schedule{Kind: "walk"}
	}
	if storm && r.IntN(2) == 0 {
		return s.WithRandomPoints(r)
	}
	return s
}
