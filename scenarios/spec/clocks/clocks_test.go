package clocks

import (
	"testing"
	"time"

	"tribune/scenarios/spec"
	"tribune/sim/nemesis"
)

func drift(node string, rate float64, at, until time.Duration) nemesis.FaultRecord {
	return nemesis.FaultRecord{Kind: "clock-drift", Nodes: []string{node}, Rate: rate, At: at * time.Second, Until: until * time.Second}
}

func TestBounds(t *testing.T) {
	const d, end = 10 * time.Second, time.Minute
	type faults = []nemesis.FaultRecord
	for name, c := range map[string]struct {
		rates             []float64
		faults            faults
		shortest, longest float64 // seconds
	}{
		"exact clocks":               {nil, nil, 10, 10},
		"steady rates":               {[]float64{0.8, 1.25}, nil, 8, 12.5},
		"only fast rates":            {[]float64{2, 2}, nil, 5, 10},
		"a slow clock":               {nil, faults{drift("s1", 0.5, 5, 0)}, 10, 20},
		"a fast clock":               {nil, faults{drift("s1", 2, 5, 0)}, 5, 10},
		"slow from the start":        {nil, faults{drift("s1", 0.1, 0, 0)}, 10, 100},
		"another node":               {nil, faults{drift("s2", 0.5, 5, 0)}, 10, 10},
		"a drift that ended earlier": {nil, faults{drift("s1", 0.1, 5, 50)}, 10, 10},
		"a drift that begins later":  {nil, faults{drift("s1", 0.1, 60, 0)}, 10, 10},
		"a short drift":              {nil, faults{drift("s1", 0.5, 54, 58)}, 10, 12},
		"overlapping drifts":         {nil, faults{drift("s1", 0.25, 52, 56), drift("s1", 0.5, 5, 0)}, 10, 22},
		"a drift among steady rates": {[]float64{0.8, 1}, faults{drift("s1", 0.5, 56, 0)}, 10, 14},
		"a loss":                     {nil, faults{{Kind: "loss", Nodes: []string{"s1"}, Rate: 0.5}}, 10, 10},
	} {
		b := Of(spec.Scenario{Clocks: spec.Clocks{Rates: c.rates}}, c.faults, "s1")
		if got := b.Shortest(d, end).Seconds(); got != c.shortest {
			t.Errorf("%s: Shortest(%v, %v) = %v s, want %v s", name, d, end, got, c.shortest)
		}
		if got := b.Longest(d, end).Seconds(); got != c.longest {
			t.Errorf("%s: Longest(%v, %v) = %v s, want %v s", name, d, end, got, c.longest)
		}
	}
}
