package verdict

import (
	"slices"
	"testing"
	"time"

	"tribune/linearizability"
	"tribune/scenarios/spec"
)

// TestStalenessAllowsForClocks checks a stale read that is 22 s old, and whose server reports 20 s.
func TestStalenessAllowsForClocks(t *testing.T) {
	const sec = time.Second
	slow := func(node string, at, until time.Duration) []Fault {
		return []Fault{{Kind: "clock-drift", Nodes: []string{node}, Rate: 0.9, At: at, Until: until}}
	}
	for name, c := range map[string]struct {
		agent             string
		contact, maxStale time.Duration
		rates             []float64
		faults            []Fault
		want              string
	}{
		"exact clocks":               {"s2", 20 * sec, 0, nil, nil, spec.Violated},
		"steady rates":               {"s2", 20 * sec, 0, []float64{0.9, 1.1}, nil, spec.Holds},
		"too small a rate":           {"s2", 20 * sec, 0, []float64{0.98, 1}, nil, spec.Violated},
		"a drift":                    {"s2", 20 * sec, 0, nil, slow("s2", sec, 0), spec.Holds},
		"a drift and max_stale":      {"s2", time.Minute, 20 * sec, nil, slow("s2", sec, 0), spec.Holds},
		"a drift behind an agent":    {"a1", 20 * sec, 0, nil, slow("s2", sec, 0), spec.Holds},
		"a drift of another server":  {"s2", 20 * sec, 0, nil, slow("s3", sec, 0), spec.Violated},
		"a drift before the contact": {"s2", 20 * sec, 0, nil, slow("s2", sec, 15*sec), spec.Violated},
		"the lease of a very slow leader": {
			"s2", 18 * sec, 0, nil, []Fault{{Kind: "clock-drift", Nodes: []string{"s1"}, Rate: 0.1, At: sec}}, spec.Holds,
		},
	} {
		ok := linearizability.OK
		r := Result{Faults: c.faults, History: []linearizability.Op{
			{Kind: linearizability.Put, Key: "k", Value: "old", Outcome: ok, Call: sec, Return: 2 * sec},
			{Kind: linearizability.Put, Key: "k", Value: "new", Outcome: ok, Call: 17 * sec, Return: 18 * sec},
			{
				Kind: linearizability.Get, Key: "k", Mode: "stale", Outcome: ok, Call: 40 * sec, Return: 40 * sec,
				Found: true, Seen: "old", SeenAt: 1, ServedBy: c.agent, Contact: c.contact, MaxStale: c.maxStale,
			},
		}}
		s := spec.Defaults()
		s.Topology.Servers = 3
		s.Checks.Lag.Duration = 600 * time.Millisecond
		s.Clocks.Rates = c.rates
		r.CheckScenario(s)
		v := r.Verdicts[slices.IndexFunc(r.Verdicts, func(v Verdict) bool { return v.Check == "staleness" })]
		if v.Got != c.want {
			t.Errorf("%s: CheckScenario() finds that staleness is %q (%s), want %q", name, v.Got, v.Text, c.want)
		}
	}
}
