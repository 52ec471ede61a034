package harness

import (
	"context"
	"maps"
	"slices"
	"testing"
	"time"

	"tribune/sim/nemesis"
)

// idleQueue returns a Queue with Receive, for cases that never run.
func idleQueue() Workload {
	return Queue[int]{
		Connect: func(context.Context, *Client) (int, error) { return 0, nil },
		Enqueue: func(context.Context, int, string, string) error { return nil },
		Receive: func(context.Context, int, string) (string, func(context.Context) error, error) { return "", nil, nil },
	}
}

func TestSupplementsKeepToTheSystem(t *testing.T) {
	store := func(nodes ...string) func(*System) {
		return func(s *System) { s.Nodes, s.Generate, s.Do, s.Workload = nodes, nil, nil, HTTP{Port: 80} }
	}
	withFaults := func(mix nemesis.Mix) func(*System) {
		return func(s *System) {
			store("a", "b")(s)
			s.Faults = mix
		}
	}
	type counts = map[string]int // of the faults of cases without bursts, by kind and target
	for _, test := range []struct {
		name   string
		change func(*System)
		bounds Bounds
		want   counts
	}{
		{"one node", store("a"), Bounds{}, counts{"reset a": 26}},
		{"two nodes", store("a", "b"), Bounds{Exclude: []Hazard{MissingNames}}, counts{"kill a": 26, "reset a": 25, "kill b": 26, "reset b": 25}},
		{"only resets", withFaults(nemesis.Mix{Kinds: []string{"reset"}}), Bounds{}, counts{"reset a": 26, "reset b": 26}},
		{"one target", withFaults(nemesis.Mix{Kinds: []string{"power"}, Targets: []string{"b"}}), Bounds{Exclude: []Hazard{ManyOutages}},
			counts{"power b": 6, "no-name b": 4}},
		{"neither resets nor restarts", withFaults(nemesis.Mix{Kinds: []string{"loss"}}), Bounds{}, counts{}},
		{"no long outages", store("a", "b"), Bounds{Exclude: []Hazard{LongOutages}}, counts{}},
		{"a longest outage", store("a", "b"), Bounds{Outage: [2]time.Duration{time.Second, time.Second}}, counts{}},
		{"no long runs", store("a"), Bounds{Exclude: []Hazard{LongRuns}}, counts{}},
	} {
		got := counts{}
		for _, c := range supplements(t, test.bounds, test.change) {
			for _, f := range c.Faults {
				if !c.hasBursts() {
					got[f.Kind+" "+f.Target]++
				}
			}
		}
		if !maps.Equal(got, test.want) {
			t.Errorf("with %s, Supplements() have the faults %v, want %v", test.name, got, test.want)
		}
	}
}

func TestCostlyProgramGetsNoRest(t *testing.T) {
	given := systemWith(func(s *System) { s.Generate, s.Do, s.Workload = nil, nil, HTTP{Port: 80} })
	system, err := given.get("s")
	if err != nil {
		t.Fatal(err)
	}
	s := generatorOf(system, Bounds{})
	s.loads.stretch = func() int { return 2 }
	c, ok := s.withManyOutages(Case{}, 0)
	if !ok || c.endOfRest() > 0 || c.catchUpTime() < c.Duration.Duration {
		t.Errorf("withManyOutages() = %s, %t; want a case without a rest, which has time to catch up", oneLine(c), ok)
	}
}

// Shrinking must not lead to a case that a correct backoff fails too.
func TestManyOutagesKeepTheirRest(t *testing.T) {
	given := systemWith(func(s *System) { s.Generate, s.Do, s.Workload = nil, nil, HTTP{Port: 80} })
	system, err := given.get("s")
	if err != nil {
		t.Fatal(err)
	}
	whole, _ := generatorOf(system, Bounds{}).withManyOutages(Case{}, 0)
	if got := whole.catchUpTime(); got != 0 {
		t.Errorf("catchUpTime() after a rest = %v, want 0", got)
	}
	cut, withoutLast := whole, whole
	cut.Duration.Duration = time.Minute
	withoutLast.Faults = whole.Faults[:len(whole.Faults)-1]
	for name, c := range map[string]Case{"scaled": whole.scaled(0.1), "cut": cut, "without its last fault": withoutLast} {
		c.Stretch = 0
		if got := c.catchUpTime(); got != 3*time.Minute {
			t.Errorf("catchUpTime() of the case %s = %v, want 3m", name, got)
		}
	}
}

func TestLongCasesKeepTheFaultsOfTheDisk(t *testing.T) {
	given := systemWith(func(s *System) { s.Generate, s.Do, s.Workload = nil, nil, HTTP{Port: 80} })
	system, err := given.get("s")
	if err != nil {
		t.Fatal(err)
	}
	s := generatorOf(system, Bounds{})
	s.loads.hasDiskFaults = func() bool { return false }
	withDiskFault := map[bool]int{} // by whether the case has a costly load
	for number := uint64(1); number <= 200; number++ {
		c := s.Fresh(number)
		if slices.ContainsFunc(c.Faults, func(f nemesis.Fault) bool { return system.topology().ClassOf(f.Kind) == "disk" }) {
			withDiskFault[s.loads.costlyLoad(number) != ""]++
		}
	}
	if withDiskFault[false] > 0 || withDiskFault[true] == 0 {
		t.Errorf("Fresh() gives faults of the disk to %d ordinary and %d costly cases, want only to costly ones",
			withDiskFault[false], withDiskFault[true])
	}
}
