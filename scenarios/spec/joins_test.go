package spec_test

import (
	"testing"
	"time"

	"tribune/scenarios/spec"
)

func TestSettledAtAndBypassEnd(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		agents             int
		faults             []time.Duration
		realJoins          bool
		settled, bypassEnd time.Duration
	}{
		"a small cluster":          {agents: 27, faults: []time.Duration{30 * s}},
		"no fault":                 {agents: 28},
		"an early fault":           {agents: 28, faults: []time.Duration{30 * s, 5 * s}},
		"a fault that is too late": {agents: 28, faults: []time.Duration{60 * s}},
		"a fault after the start":  {agents: 28, faults: []time.Duration{30 * s, 10 * s}, settled: 8 * s, bypassEnd: 8 * s},
		"a late fault":             {agents: 1000, faults: []time.Duration{50 * s}, settled: 48 * s, bypassEnd: 15 * s},
		"real joins":               {agents: 1000, faults: []time.Duration{50 * s}, realJoins: true, settled: 48 * s},
	} {
		scenario := spec.Defaults()
		scenario.Topology.Agents = c.agents
		scenario.RealJoins = c.realJoins
		for _, at := range c.faults {
			scenario.Faults = append(scenario.Faults, spec.Fault{Kind: "kill", At: spec.Duration{Duration: at}})
		}
		if settled, end := scenario.SettledAt(), scenario.BypassEnd(); settled != c.settled || end != c.bypassEnd {
			t.Errorf("%s: SettledAt(), BypassEnd() = %v, %v; want %v, %v", name, settled, end, c.settled, c.bypassEnd)
		}
	}
}
