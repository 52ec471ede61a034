package format

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"

	"tribune/netmodel"
	"tribune/scenarios/plan/features"
	"tribune/scenarios/plan/focus"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/checks"
	"tribune/scenarios/spec/faults"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload"
	"tribune/sim"
	"tribune/sim/casefile"
	"tribune/sim/nemesis"
)

// Check returns the first error in a scenario. The scenarios that Parse returns have none.
func Check(s spec.Scenario) error {
	c := checker{file: s.Name, scenario: &s}
	c.check()
	return c.err
}

// ValidFaults returns those of the given faults that are valid in s.
func ValidFaults(s spec.Scenario, faults []spec.Fault) []spec.Fault {
	topology, table := s.FaultTopology(), features.All()
	return slices.DeleteFunc(slices.Clone(faults), func(f spec.Fault) bool {
		c := checker{file: s.Name, scenario: &s}
		c.fault(topology, "", f)
		return c.err != nil || !table.AllowsFault(s, f)
	})
}

// checker keeps the first error in a scenario.
type checker struct {
	file     string
	lines    casefile.Lines
	scenario *spec.Scenario
	err      error
}

// fail records an error at a path such as faults[0].kind, unless there is an earlier error.
func (c *checker) fail(path, format string, args ...any) {
	if c.err != nil {
		return
	}
	c.err = fmt.Errorf("%s: %s", c.file, fmt.Sprintf(format, args...))
	if line := c.lines.Of(path); line > 0 {
		c.err = fmt.Errorf("%s:%d: %s", c.file, line, fmt.Sprintf(format, args...))
	}
}

func (c *checker) between(path string, n, low, high int) {
	if n < low || n > high {
		c.fail(path, "%s: %d is not between %d and %d", path, n, low, high)
	}
}

func (c *checker) oneOf(path, value string, known []string) {
	if !slices.Contains(known, value) {
		c.fail(path, "%s: %q is not one of %s%s", path, value, strings.Join(known, ", "),
			casefile.DidYouMean(value, known))
	}
}

func (c *checker) probability(path string, p float64) {
	if !(p >= 0 && p <= 1) {
		c.fail(path, "%s: %v is not a probability between 0 and 1", path, p)
	}
}

func (c *checker) check() {
	s := c.scenario
	c.name()
	for _, topic := range s.Topics {
		c.oneOf("topics", topic, spec.Topics())
	}
	c.focus()
	c.between("topology.servers", s.Topology.Servers, 1, 21)
	c.between("topology.clients", s.Topology.Clients, 1, 100)
	c.between("topology.agents", s.Topology.Agents, 0, spec.MaxAgents)
	c.datacenters()
	c.acls()
	c.limits()
	c.config()
	c.sizes()
	c.applications()
	if _, err := netmodel.Named(s.Network.Model); err != nil {
		c.fail("network.model", "network.model: %v", err)
	}
	c.probability("network.loss", s.Network.Loss)
	if s.Network.Bandwidth < 0 {
		c.fail("network.bandwidth", "network.bandwidth: %d bits per second is negative", s.Network.Bandwidth)
	}
	c.between("agent.raft_multiplier", s.Agent.RaftMultiplier, 1, 10)
	c.between("agent.raft_snapshot_threshold", s.Agent.SnapshotThreshold, 0, 1000000)
	c.between("agent.raft_trailing_logs", s.Agent.TrailingLogs, 0, 1000000)
	if d := s.Agent.VerifyInterval; d.Duration != 0 && d.Duration < time.Second {
		c.fail("agent.raft_verify_interval", "agent.raft_verify_interval: %v is less than 1s", d)
	}
	if s.Agent.Encryption != "" {
		c.oneOf("agent.encryption", s.Agent.Encryption, s.Encryptions())
	}
	c.between("seeds", s.Seeds, 1, 1000)
	c.workload()
	c.groups()
	c.audits()
	c.steps()
	c.chores()
	c.durations()
	c.clocks()
	if err := s.Schedule.Check(); err != nil {
		c.fail("schedule", "%v", err)
	}
	c.checks()
	c.allow()
	c.explore()
	if c.err != nil {
		return // FaultTopology lists every node, so it needs valid node counts
	}
	if server := s.Agent.Bootstrap; server != "" {
		c.oneOf("agent.bootstrap", server, s.ServersOf(0))
	}
	c.zones()
	c.roundTrips()
	c.upgrade()
	topology := s.FaultTopology()
	for i, f := range s.Faults {
		c.fault(topology, fmt.Sprintf("faults[%d]", i), f)
	}
	c.branches(topology)
	if problem := features.All().Check(*s); problem != nil {
		c.fail(problem.Path, "%s", problem.Text)
	}
}

// name checks the scenario's name, which is used in file names.
func (c *checker) name() {
	invalid := func(r rune) bool { return r == '/' || unicode.IsSpace(r) || unicode.IsControl(r) }
	if name := c.scenario.Name; strings.HasPrefix(name, ".") || strings.ContainsFunc(name, invalid) {
		c.fail("name", "name: %q is used in file names, so it must not contain a slash, a space or a control "+
			"character, or begin with a dot", name)
	}
}

// focus checks the focus of a storm. A generated scenario may name one that no longer exists.
func (c *checker) focus() {
	s := c.scenario
	if !s.Storm || s.Focus == "" {
		return
	}
	c.oneOf("focus", s.Focus, focus.Names())
}

func (c *checker) workload() {
	w := c.scenario.Workload
	c.between("workload.keys", w.Keys, 1, 10000)
	c.oneOf("workload.reads", w.Reads, readModes())
	if w.MaxStale.Duration < 0 {
		c.fail("workload.max_stale", "workload.max_stale: %v is negative", w.MaxStale)
	}
	c.oneOf("workload.via", w.Via, []string{"servers", "agents"})
	if w.Rate <= 0 || w.Rate > 10000 {
		c.fail("workload.rate", "workload.rate: %v operations per second; it must be more than 0 and at most 10000",
			w.Rate)
	}
	total := 0
	for _, name := range slices.Sorted(maps.Keys(w.Mix)) {
		c.oneOf("workload.mix", name, spec.Operations())
		c.between("workload.mix."+name, w.Mix[name], 0, 1000000)
		total += w.Mix[name]
	}
	if total == 0 {
		c.fail("workload.mix", "workload.mix: all weights are zero")
	}
	c.probability("workload.twice", w.Twice)
	if d := w.BurstEvery.Duration; d < 0 || d > time.Minute {
		c.fail("workload.burst_every", "workload.burst_every: %v is not between 0 and 1m", d)
	}
	const maxValueSize = 512 << 10 // the default of the agents' limits.kv_max_value_size
	c.between("workload.value_size", w.ValueSize, 0, maxValueSize)
}

// groups checks the sizes and settings of the client groups.
func (c *checker) groups() {
	w := c.scenario.Workload
	for _, g := range workload.Groups() {
		c.between("workload."+spec.FileKey(g.Key), w.Groups[g.Key], 0, 100)
	}
	c.oneOf("workload.sessions", w.Sessions, []string{spec.SessionsTTL, spec.SessionsHealth})
	if d := w.LockDelay.Duration; d < 0 || d > time.Minute {
		c.fail("workload.lock_delay", "workload.lock_delay: %v is not between 0 and 1m", d)
	}
}

// Upper limits of durations, far above the values that scenarios need.
const (
	maxDelay    = time.Hour              // for packet latencies, disk latencies and client timeouts
	maxPhase    = 30 * 24 * time.Hour    // for the fault phase and the recovery limits
	maxLateness = 100 * time.Millisecond // well below raft's shortest timeout
	maxSkew     = 100 * 365 * 24 * time.Hour
)

func (c *checker) durations() {
	s := c.scenario
	r := s.Recovery
	for _, t := range []struct {
		key      string
		value    spec.Duration
		min, max time.Duration
	}{
		{"network.latency", s.Network.Latency, 0, maxDelay},
		{"disk.sync", s.Disk.Sync, 0, maxDelay},
		{"disk.write", s.Disk.Write, 0, maxDelay},
		{"lateness", s.Lateness, 0, maxLateness},
		{"workload.timeout", s.Workload.Timeout, 1, maxDelay},
		{"duration", s.Duration, 1, maxPhase},
		{"recovery.leader", r.Leader, 1, maxPhase},
		{"recovery.write", r.Write, 1, maxPhase},
		{"recovery.converge", r.Converge, 1, maxPhase},
		{"recovery.lock", r.Lock, 1, maxPhase},
		{"recovery.services", r.Services, 1, maxPhase},
		{"recovery.events", r.Events, 1, maxPhase},
		{"recovery.members", r.Members, 1, maxPhase},
	} {
		switch {
		case t.value.Duration < t.min:
			c.fail(t.key, "%s: %v is not a positive duration, such as 10s", t.key, t.value)
		case t.value.Duration > t.max:
			c.fail(t.key, "%s: %v is more than %v", t.key, t.value, t.max)
		}
	}
}

func (c *checker) clocks() {
	if _, err := sim.ParseStart(c.scenario.Clocks.Start); err != nil {
		c.fail("clocks.start", "clocks.start: %v", err)
	}
	rates := c.scenario.Clocks.Rates
	if skew := c.scenario.Clocks.Skew; skew.Duration < 0 || skew.Duration > maxSkew {
		c.fail("clocks.skew", "clocks.skew: %v is not between 0s and 100 years; "+
			"it is the maximum offset of a clock, in either direction", skew)
	}
	if len(rates) != 0 && (len(rates) != 2 || rates[0] > rates[1] || rates[0] < 0.1 || rates[1] > 10) {
		c.fail("clocks.rates", "clocks.rates: %v is not a pair of a minimum and a maximum rate, between 0.1 and 10",
			rates)
	}
}

func (c *checker) checks() {
	e := c.scenario.Checks
	for _, check := range checks.Table() {
		if check.Field == nil {
			continue
		}
		expected := *check.Field(&e)
		if !check.Optional || expected != "" {
			c.oneOf("checks."+check.Name, expected, check.Allowed)
		}
	}
	for _, limit := range []struct {
		name string
		spec.Duration
	}{{"lag", e.Lag}, {"outage", e.Outage}, {"behind", e.Behind}} {
		if limit.Duration.Duration < 0 {
			c.fail("checks."+limit.name, "checks.%s: %v is negative", limit.name, limit.Duration)
		}
	}
}

// allow checks the section allow, which lists the gaps that a run may have.
func (c *checker) allow() {
	a := c.scenario.Allow
	known := verdict.OperationKinds()
	for _, g := range workload.Groups() {
		known = append(known, spec.FileKey(g.Key))
	}
	for _, kind := range a.Failing {
		c.oneOf("allow.failing", kind, known)
	}
	if len(a.Down) > 0 {
		c.fail("allow.down", "allow.down is only for package harness; to expect that a node stays down, set "+
			"checks: {recovery: violated}")
	}
}

// explore checks the section explore: the bounds and lists from which scenarios are generated.
func (c *checker) explore() {
	e := c.scenario.Explore
	c.bounds("servers", e.Servers, 1, 21)
	c.bounds("agents", e.Agents, 0, spec.MaxAgents)
	c.bounds("clients", e.Clients, 1, 100)
	c.bounds("datacenters", e.Datacenters, 1, spec.MaxDatacenters)
	c.bounds("keys", e.Keys, 1, 10000)
	c.bounds("faults", e.Faults, 0, 100)
	for _, g := range workload.Groups() {
		c.bounds(spec.FileKey(g.Key), e.Groups[g.Key], 0, 100)
	}
	if !ordered(e.Rate) || len(e.Rate) == 2 && (e.Rate[0] <= 0 || e.Rate[1] > 10000) {
		c.fail("explore.rate", "explore.rate: %v is not a minimum and a maximum in operations per second, more than 0 and "+
			"at most 10000, such as [10, 80]", e.Rate)
	}
	for _, pair := range []struct {
		key   string
		value []spec.Duration
		max   time.Duration
	}{{"sync", e.Sync, maxDelay}, {"skew", e.Skew, maxSkew}} {
		if n := len(pair.value); n != 0 && (n != 2 || pair.value[0].Duration <= 0 ||
			pair.value[0].Duration > pair.value[1].Duration) {
			c.fail("explore."+pair.key, "explore.%s: %v is not a minimum and a maximum, more than 0, such as [1ms, 20ms]",
				pair.key, pair.value)
		} else if n == 2 && pair.value[1].Duration > pair.max {
			c.fail("explore."+pair.key, "explore.%s: %v is above the limit of %v", pair.key, pair.value[1], pair.max)
		}
	}
	for _, model := range e.Network {
		if _, err := netmodel.Named(model); err != nil {
			c.fail("explore.network", "explore.network: %v", err)
		}
	}
	if c.err != nil {
		return // FaultTopology lists every node, so it needs valid node counts
	}
	topology := c.scenario.FaultTopology()
	for _, list := range []struct {
		key           string
		values, known []string
	}{
		{"reads", e.Reads, readModes()},
		{"kinds", e.Kinds, topology.KindNames()},
		{"targets", e.Targets, c.targets()},
		{"on", e.On, topology.SelectableTriggers()},
	} {
		for _, value := range list.values {
			c.oneOf("explore."+list.key, value, list.known)
		}
	}
}

// Link is the value of explore.targets that selects one link between two servers.
const Link = "link"

// targets returns the valid values of explore.targets.
func (c *checker) targets() []string {
	largest := *c.scenario
	for _, n := range largest.Explore.Servers {
		largest.Topology.Servers = max(largest.Topology.Servers, n)
	}
	targets := []string{"random", faults.Leader, nemesis.Follower().Name, "minority", "majority", "all", faults.Holder,
		faults.Agent, Link}
	return slices.Concat(targets, largest.ServersOf(0), largest.ZoneNames())
}

// bounds checks a pair of a minimum and a maximum.
func (c *checker) bounds(key string, pair []int, low, high int) {
	if !ordered(pair) || len(pair) == 2 && (pair[0] < low || pair[1] > high) {
		c.fail("explore."+key, "explore.%s: %v is not a minimum and a maximum, between %d and %d, such as [%d, %d]",
			key, pair, low, high, max(low, 2), min(high, 5))
	}
}

// ordered reports whether pair is empty or consists of a minimum and a maximum, in that order.
func ordered[N int | float64](pair []N) bool {
	return len(pair) == 0 || len(pair) == 2 && pair[0] <= pair[1]
}

func (c *checker) fault(topology nemesis.Topology, path string, f spec.Fault) {
	var problem *nemesis.Problem
	switch err := topology.Check(f, c.scenario.Duration.Duration); {
	case errors.As(err, &problem) && problem.Field != "":
		c.fail(path+"."+problem.Field, "%v", err)
	case err != nil:
		c.fail(path, "%v", err)
	case f.Target == faults.Holder && f.Kind != "pause" && f.Shape != "isolate":
		c.fail(path+".target", "target: the holder of the lock can only be paused, or isolated by a partition")
	case f.Kind == faults.ServiceDown:
		c.serviceFault(path, f)
	}
}

func readModes() []string { return []string{"consistent", "default", "stale"} }
