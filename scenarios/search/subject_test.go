package search_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/internal/testenv"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/search"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload"
)

// checkWithinBounds checks that c is within the bounds of from. Groups that need client agents may be
// smaller, since there may be no client agent. Restorers exclude client agents and most other groups.
func checkWithinBounds(t *rapid.T, c, from spec.Scenario) {
	e, w := from.Explore, c.Workload
	noAgents := c.Topology.Agents == 0
	restores := w.Groups[spec.Restorers] > 0
	type number struct {
		what       string
		n          int
		bounds     []int
		mayBeFewer bool
	}
	numbers := []number{
		{"servers", c.Topology.Servers, e.Servers, false},
		{"agents", c.Topology.Agents, e.Agents, restores},
		{"clients", c.Topology.Clients, e.Clients, false},
		{"keys", w.Keys, e.Keys, false},
		{"faults", len(c.Faults), e.Faults, false},
	}
	for _, g := range workload.Groups() {
		mayBeFewer := g.Agents && noAgents || restores && g.Key != spec.Restorers
		numbers = append(numbers, number{g.String(), w.Groups[g.Key], e.Groups[g.Key], mayBeFewer})
	}
	for _, n := range numbers {
		if b := n.bounds; len(b) == 2 && (n.n > b[1] || n.n < b[0] && !n.mayBeFewer) {
			t.Fatalf("generated scenario has %s = %d, want within %v:\n%s", n.what, n.n, b, format.Write(c, ""))
		}
	}
	if len(e.Rate) == 2 && (w.Rate < e.Rate[0] || w.Rate > e.Rate[1]) {
		t.Fatalf("generated scenario has rate %v, want within %v", w.Rate, e.Rate)
	}
	for _, f := range c.Faults {
		if len(e.Kinds) > 0 && !slices.Contains(e.Kinds, f.Kind) && !slices.Contains(from.Faults, f) {
			t.Fatalf("generated scenario has a fault of kind %s, want one of %v", f.Kind, e.Kinds)
		}
	}
	if len(e.Network) > 0 && !slices.Contains(e.Network, c.Network.Model) ||
		len(e.Reads) > 0 && !slices.Contains(e.Reads, w.Reads) {
		t.Fatalf("generated scenario has network %s and reads %s, want values from %+v", c.Network.Model, w.Reads, e)
	}
	checkExpectations(t, c, from)
}

// checkExpectations checks that checks.lag and checks.linearizable of c fit its raft multiplier and consistency mode.
func checkExpectations(t *rapid.T, c, from spec.Scenario) {
	defaultLag := func(s spec.Scenario) time.Duration {
		parsed, err := format.Parse("default.yaml",
			fmt.Appendf(nil, "agent: {raft_multiplier: %d}", s.Agent.RaftMultiplier))
		if err != nil {
			t.Fatal(err)
		}
		return parsed.Checks.Lag.Duration
	}
	if from.Checks.Lag.Duration == defaultLag(from) && c.Checks.Lag.Duration != defaultLag(c) {
		t.Fatalf("lag = %v, want the default for raft_multiplier %d", c.Checks.Lag, c.Agent.RaftMultiplier)
	}
	switch got, want := c.Checks.Linearizable, from.Checks.Linearizable; {
	case want == "holds" && c.Workload.Reads == "default" && !c.ConfirmsDefaultReads():
		if got != "either" {
			t.Fatalf("with reads under a lease, checks.linearizable = %s, want either", got)
		}
	case got != want:
		t.Fatalf("with %s reads, checks.linearizable = %s, want %s", c.Workload.Reads, got, want)
	}
}

// anyBounds generates the bounds of a scenario's explore section.
func anyBounds(t *rapid.T) spec.Explore {
	pair := func(what string, low, high int) []int {
		if rapid.Bool().Draw(t, "no "+what) {
			return nil
		}
		a, b := rapid.IntRange(low, high).Draw(t, "min "+what), rapid.IntRange(low, high).Draw(t, "max "+what)
		return []int{min(a, b), max(a, b)}
	}
	subset := func(what string, values ...string) []string {
		return rapid.SliceOfN(rapid.SampledFrom(values), 0, 5).Draw(t, what)
	}
	e := spec.Explore{
		Servers: pair("servers", 1, 9), Agents: pair("agents", 0, 4), Clients: pair("clients", 1, 9),
		Keys:  pair("keys", 1, 30),
		Reads: subset("reads", "consistent", "default", "stale"), Network: subset("network", "lan", "wan", "geo:aws"),
		Faults: pair("faults", 0, 9), Kinds: subset("kinds", "partition", "kill", "loss", "bit-rot", "leave", "expel",
			"disk-error"),
		Targets: subset("targets", "leader", "random", "majority", "agent", "holder", "s1"),
		On:      subset("on", "elected", "snapshot-sent", "log-written"),
	}
	for _, g := range workload.Groups() {
		e.Groups = e.Groups.With(g.Key, pair(g.String(), 0, 9))
	}
	if rapid.Bool().Draw(t, "rates") {
		e.Rate = []float64{rapid.Float64Range(0.5, 20).Draw(t, "min rate"),
			rapid.Float64Range(20, 200).Draw(t, "max rate")}
	}
	return e
}

// TestLongExtraGeneratedAndVariedCasesAreWithinTheBounds tries the shipped scenario files with random bounds.
func TestLongExtraGeneratedAndVariedCasesAreWithinTheBounds(t *testing.T) {
	testenv.Long(t)
	var all []*spec.Scenario
	for _, file := range format.BuiltInFiles() {
		s, err := format.LoadBuiltIn(file)
		if err != nil {
			t.Fatal(err)
		}
		if !s.Upgrades() { // the focus of upgrades takes no bounds
			all = append(all, s)
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		from := *rapid.SampledFrom(all).Draw(t, "file")
		if from.Storm {
			from.Faults = nil
		}
		if len(from.Workload.Audits) == 0 && !from.IsStepwise() { // a scenario with audits or steps cannot have an explore section
			from.Explore = anyBounds(t)
		}
		// Widen the bounds on the number of faults. The maximum must allow for the file's faults of kinds that are not
		// varied. A fault whose target does not exist is dropped, so no minimum can be guaranteed.
		if pair := from.Explore.Faults; len(pair) == 2 {
			from.Explore.Faults = []int{0, max(pair[1], len(from.Faults))}
		}
		if from.IsSite() { // fewer nodes may not fill its zones
			from.Explore.Servers = nil
			from.Explore.Agents = nil
		}
		if format.Check(from) != nil { // config, sentinels and changing machines exclude some groups
			from.Explore.Groups = nil
		}
		subject := search.Subject{From: from}
		number := rapid.Uint64Range(1, 1<<40).Draw(t, "number")
		c, other := subject.Fresh(number), subject.Fresh(number+1)
		for n := range uint64(8) {
			if err := format.Check(c); err != nil {
				t.Fatalf("Check() = %v, want nil for\n%s", err, format.Write(c, ""))
			}
			checkWithinBounds(t, c, from)
			text := format.Write(c, "")
			if _, err := format.Parse("written.yaml", text); err != nil {
				t.Fatalf("Parse() failed: %v\n%s", err, text)
			}
			c, other = subject.Vary(number+2+n, c, other), c
		}
	})
}

func TestVariationsOfAFileWithLimits(t *testing.T) {
	const limited = "limits: {write_outage: 5s}\nfaults: [{kind: kill, target: leader, at: 5s, for: 1s}]\n"
	for _, c := range []struct {
		bounds       string
		variesFaults bool
	}{
		{"", false},
		{"explore: {clients: [1, 2]}", false},
		{"explore: {kinds: [pause], faults: [2, 2]}", true},
	} {
		from, err := format.Parse("limited.yaml", []byte(limited+c.bounds))
		if err != nil {
			t.Fatal(err)
		}
		subject := search.Subject{From: *from}
		parent := subject.Fresh(1)
		keepsSeed := false
		for number := uint64(2); number < 100; number++ {
			varied := subject.Vary(number, parent, parent)
			if varied.Seed != parent.Seed {
				continue
			}
			keepsSeed = true
			if slices.Equal(varied.Faults, parent.Faults) {
				t.Fatalf("with %q, Vary(%d) has the seed and the faults of its parent, want a new run", c.bounds, number)
			}
		}
		if keepsSeed != c.variesFaults {
			t.Errorf("with %q, Vary() tries other faults with the parent's seed: %t, want %t", c.bounds, keepsSeed, c.variesFaults)
		}
	}
}
