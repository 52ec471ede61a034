package nemesis_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/sim/nemesis"
)

// zoneCases are test cases with the servers n1 in east and n2 in west. n3 is a client in east.
func zoneCases() map[string]testCase {
	zoned := &nemesis.Topology{
		Servers: []string{"n1", "n2"},
		Zones:   []nemesis.Site{{Name: "east", Nodes: []string{"n1"}}, {Name: "west", Nodes: []string{"n2"}}},
		ZoneOf:  func(node string) string { return map[string]string{"n1": "east", "n2": "west", "n3": "east"}[node] },
		Roles:   []nemesis.Role{{Name: "first"}, {Name: "first-zone", ZoneOf: "first"}},
	}
	drops := func(f nemesis.Fault, want map[string]int) testCase {
		f.Kind = "partition"
		f.At.Duration = time.Second
		f.For.Duration = time.Second
		check := func(s *fixture) { s.checkDropped(want) }
		return testCase{topology: zoned, faults: []nemesis.Fault{f}, program: sendDatagrams, check: check}
	}
	across := map[string]int{"n1>n2": 10, "n2>n1": 10, "n3>n2": 10, "n2>n3": 10}
	return map[string]testCase{
		"isolates a zone with its clients":   drops(nemesis.Fault{Shape: "isolate", Target: "east"}, across),
		"isolates a zone from other clients": drops(nemesis.Fault{Shape: "isolate", Target: "west"}, across),
		"isolates the zone of a role":        drops(nemesis.Fault{Shape: "isolate", Target: "first-zone"}, across),
		"has the zone of a role as a side":   drops(nemesis.Fault{Groups: "first-zone | west"}, across),
		"has zones as sides":                 drops(nemesis.Fault{Groups: "east | west"}, across),
		"cuts one direction between zones": drops(nemesis.Fault{Target: "east", To: "west"},
			map[string]int{"n1>n2": 10, "n3>n2": 10}),
		"spares clients if it names no zone": drops(nemesis.Fault{Shape: "isolate", Target: "n2"},
			map[string]int{"n1>n2": 10, "n2>n1": 10}),
	}
}

func site() nemesis.Topology {
	return nemesis.Topology{
		Servers: []string{"s1", "s2"}, Others: []string{"a1", "a2", "a3", "a4"}, Other: "agent",
		Roles: []nemesis.Role{{Name: "leader-zone", ZoneOf: "leader"}},
		Zones: []nemesis.Site{
			{Name: "east", Nodes: []string{"s1", "a1", "a3"}},
			{Name: "west", Nodes: []string{"s2", "a2", "a4"}},
		},
	}
}

func restartOf(target string, stagger time.Duration) nemesis.Fault {
	return nemesis.Fault{Kind: "restart", Target: target, Stagger: nemesis.Duration{Duration: stagger}}
}

func TestTargetsOfSeveralNodes(t *testing.T) {
	for f, want := range map[nemesis.Fault]string{
		restartOf("a2, s1", 0):               "0s[a2 s1]",
		restartOf("s2, all", 0):              "0s[s2 s1]",
		restartOf("agents", 0):               "0s[a1 a2 a3 a4]",
		restartOf("all, a4", time.Second):    "0s[s1]1s[s2]2s[a4]",
		restartOf("east", time.Second):       "0s[s1]1s[a1]2s[a3]",
		restartOf("west, east", time.Second): "0s[west]1s[east]",
	} {
		if err := site().Check(f, time.Minute); err != nil {
			t.Errorf("Check(target %q) = %v, want nil", f.Target, err)
		}
		got := ""
		for _, s := range site().Draw([]nemesis.Fault{f}, 1, time.Minute) {
			got += fmt.Sprintf("%v%v", s.Begin, s.Hits)
		}
		if got != want {
			t.Errorf("Draw(target %q, stagger %v) = %s, want %s", f.Target, f.Stagger, got, want)
		}
	}
}

func TestShareIsRandomAndRounded(t *testing.T) {
	for target, want := range map[string]int{"1%": 1, "50 %": 2, "70% of agents": 3, "100%": 4} {
		var seen []string
		for seed := range uint64(100) {
			hits := site().Draw([]nemesis.Fault{restartOf(target, 0)}, seed, time.Minute)[0].Hits
			if len(hits) != want {
				t.Fatalf("Draw(target %q): Hits = %q, want %d agents", target, hits, want)
			}
			seen = append(seen, hits...)
		}
		slices.Sort(seen)
		if seen = slices.Compact(seen); !slices.Equal(seen, site().Others) {
			t.Errorf("Draw(target %q) chose %q in 100 seeds, want each agent", target, seen)
		}
	}
}

func TestCheckTargetsOfSeveralNodes(t *testing.T) {
	for f, want := range map[nemesis.Fault]string{
		restartOf("s1, eats", 0):                             `did you mean "east"?`,
		restartOf("s1, s1", 0):                               "s1 is named twice",
		restartOf("s1, here", 0):                             "here cannot be part of a list",
		restartOf("0%", 0):                                   "not a share of more than 0%",
		restartOf("101%", time.Second):                       "at most 100%",
		restartOf("s1", time.Second):                         "needs a target of several nodes",
		restartOf("agents", 20*time.Second):                  "the last of 4 targets is due at 1m0s",
		{Kind: "partition", Shape: "bridge", Target: "50%"}:  "a bridge is one node",
		{Kind: "partition", Shape: "bridge", Target: "east"}: "a bridge is one node",

		{Kind: "partition", Shape: "bridge", Target: "leader-zone"}:                                          "a bridge is one node",
		{Kind: "kill", Target: "s1", Aim: nemesis.TriggerCondition{On: nemesis.FileCall, Of: "leader-zone"}}: "can only be the target",
	} {
		if err := site().Check(f, time.Minute); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Check(%s of %q) = %v, want an error with %q", f.Kind, f.Target, err, want)
		}
	}
}
