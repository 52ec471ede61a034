package scenarios_test

import (
	"fmt"
	"math"
	"testing"

	"tribune/internal/testenv"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/runner"
	"tribune/scenarios/spec/measure"
	"tribune/sim/launch"
)

// measuresOf runs the text of a scenario without its checks, and returns its measures.
func measuresOf(t *testing.T, text string, seed uint64) map[measure.Name]float64 {
	t.Helper()
	s, err := format.Parse("test.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	order := runner.Order{Scenario: *s, Seed: seed, Unchecked: true}
	r, err := runner.Run(t.Context(), "", order, launch.Perturb{}, runner.Listener{})
	if err != nil {
		t.Fatal(err)
	}
	return r.Measures.Amounts("")
}

// TestLongFaultMeetsASettledCluster has a pool whose gossip is so slow that its real joins take minutes, as those of a far
// larger one do. They show in the traffic.
func TestLongFaultMeetsASettledCluster(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	const scenario = `
topology: {servers: 1, agents: 40, clients: 1}
config: {all: {gossip_lan: {gossip_nodes: 2, retransmit_mult: 30}, performance: {raft_multiplier: 1}}}
workload: {rate: 1}
real_joins: %t
duration: 20s
faults: [{kind: service-down, target: a1, at: 15s}]
recovery: {brief: true}
`
	const fullPackets = 2 * 5 * 1000 // bytes a second: two in each round
	for _, realJoins := range []bool{false, true} {
		traffic := measuresOf(t, fmt.Sprintf(scenario, realJoins), 1)[measure.Traffic]
		if isBusy := traffic > fullPackets; isBusy != realJoins {
			t.Errorf("with real_joins: %t, traffic = %.0f bytes/s; want more than %d only with real joins", realJoins, traffic, fullPackets)
		}
	}
}

// TestLongExtraBypassedJoinsMatchRealOnes compares the means of measures over several seeds, with and without real_joins.
// The fault comes after the real joins have ended.
func TestLongExtraBypassedJoinsMatchRealOnes(t *testing.T) {
	testenv.Long(t)
	const scenario = `
topology: {servers: 3, agents: %d, clients: 1}
config: {}
workload: {rate: 1, event_senders: 1}
real_joins: %t
duration: %ds
faults: [{kind: kill, target: a1, at: %ds, for: 20s}]
recovery: {brief: true}
`
	const seeds = 3
	tolerances := []struct {
		name               measure.Name
		absolute, relative float64
	}{
		// The first probe of a dead member comes at a random time, with a standard deviation of over a second.
		{name: measure.GossipConvergence, absolute: 3},
		{name: measure.Detection, absolute: 3},
		{name: measure.Readmission, absolute: 0.5},
		{name: measure.EventSpread, absolute: 0.4}, // two rounds of gossip
		{name: measure.EventsMissed},
		{name: measure.FalseFailures},
		{name: measure.CoordinateError, relative: 0.2},
		{name: measure.Traffic, relative: 0.1},
	}
	for _, size := range []struct{ agents, faultAt int }{{100, 90}, {300, 130}} {
		t.Run(fmt.Sprint(size.agents), func(t *testing.T) {
			addRun := func(mean map[measure.Name]float64, realJoins bool, seed uint64) {
				text := fmt.Sprintf(scenario, size.agents, realJoins, size.faultAt+30, size.faultAt)
				amounts := measuresOf(t, text, seed)
				line := fmt.Sprintf("real_joins: %t, seed %d", realJoins, seed)
				for _, c := range tolerances {
					amount, ok := amounts[c.name]
					if !ok {
						t.Errorf("real_joins: %t, seed %d: the run lacks %s", realJoins, seed, c.name)
					}
					mean[c.name] += amount / seeds
					line += fmt.Sprintf(", %s %.3f", c.name, amount)
				}
				t.Log(line) // a run takes minutes
			}
			bypassed := map[measure.Name]float64{}
			waited := map[measure.Name]float64{}
			for seed := uint64(1); seed <= seeds; seed++ {
				addRun(bypassed, false, seed)
				addRun(waited, true, seed)
			}
			for _, c := range tolerances {
				got, want := bypassed[c.name], waited[c.name]
				t.Logf("%-18s %10.3f bypassed %10.3f real", c.name, got, want)
				if limit := c.absolute + c.relative*want; math.Abs(got-want) > limit {
					t.Errorf("mean %s = %.3f, want within %.3f of %.3f, as with real joins", c.name, got, limit, want)
				}
			}
		})
	}
}
