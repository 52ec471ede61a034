package nemesis_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"tribune/sim/nemesis"
)

// targetCases are test cases for partitions with named sides, shared roles (see Role.ComplementOf), and faults that
// are never injected.
func targetCases() map[string]testCase {
	sides := func(g nemesis.Groups) []nemesis.Fault {
		return []nemesis.Fault{timed("partition", "", time.Second, time.Second, func(f *nemesis.Fault) { f.Groups = g })}
	}
	every := func(f *nemesis.Fault) { f.Every.Duration = 100 * ms }
	missed := []nemesis.Fault{
		timed("pause", "n2", time.Second, ms),
		timed("kill", "all", 3*time.Second, time.Second),
		timed("pause", "first", 3500*ms, ms),
		timed("partition", "first", 2*time.Second, ms, func(f *nemesis.Fault) { f.With = "n1" }),
		timed("pause", "n3", time.Minute, ms),
		fault("kill", "here", "logged", 0, line("^INFO nothing")),
		fault("kill", "here", "greets", 0, nth(1000)),
		fault("kill", "here", "greets", 0, delay(time.Minute)),
	}
	return map[string]testCase{
		"has three sides": {faults: sides("n1 | n2"), program: sendDatagrams, check: func(s *fixture) {
			s.checkLog("1s a partition between {n1} and {n2} and the other nodes")
			s.checkDropped(map[string]int{"n1>n2": 10, "n2>n1": 10, "n1>n3": 10, "n3>n1": 10, "n2>n3": 10, "n3>n2": 10})
		}},
		"has two sides": {faults: sides("n1, n3 | n2"), program: sendDatagrams, check: func(s *fixture) {
			s.checkLog("1s a partition between {n1, n3} and {n2}")
			s.checkDropped(map[string]int{"n1>n2": 10, "n2>n1": 10, "n2>n3": 10, "n3>n2": 10})
		}},
		"has roles on its sides": {faults: sides("rest, rest | first"), program: sendDatagrams, check: func(s *fixture) {
			s.checkDropped(map[string]int{"n1>n2": 10, "n2>n1": 10, "n1>n3": 10, "n3>n1": 10})
		}},
		"moves a node to the side of its role": {faults: sides("n1, n2 | first, n3"), check: func(s *fixture) {
			s.checkLog("1s a partition between {n2} and {n1, n3}")
		}},
		"targets a shared role": {
			faults: []nemesis.Fault{timed("reset", "rest", time.Second, 0, every)},
			check:  func(s *fixture) { s.checkResetNodes("n2", "n3") },
		},
		"targets the running nodes of a shared role": {
			faults: []nemesis.Fault{timed("kill", "n2", ms, time.Minute), timed("reset", "rest", time.Second, 0, every)},
			check:  func(s *fixture) { s.checkResetNodes("n3") },
		},
		"is triggered by the nodes of a shared role": {
			faults: []nemesis.Fault{fault("reset", "here", "file-sync-after", 0, file("count"), of("rest"), times(20))},
			check:  func(s *fixture) { s.checkResetNodes("n2", "n3") },
		},
		"misses faults": {faults: missed, check: func(s *fixture) {
			var got []string
			for _, m := range s.nemesis.Missed(missed, nil) {
				got = append(got, fmt.Sprintf("%d, %s: %s", m.Number, m.Cause, m.Reason))
			}
			if want := []string{
				"3, no target: there was no first at 3.5s",
				"4, no target: both ends of its link were the same node at 2s",
				"5, too late: its time is after the fault phase, or a branch cancelled it",
				"6, no trigger: its trigger logged never fired at a time and place that match the fault",
				"7, no trigger: its trigger greets fired 6 of 1000 times",
				"8, no trigger: its trigger greets fired too late for the fault phase",
			}; !slices.Equal(got, want) {
				s.errorf("Missed() = %q, want %q", got, want)
			}
			branch := nemesis.Branch{At: nemesis.Duration{Duration: time.Minute}, Replace: true, Faults: missed[:1]}
			if got := s.nemesis.Missed(missed[4:5], []nemesis.Branch{branch}); len(got) != 2 || !got[0].Optional ||
				got[1].Optional || got[1].Number != 2 {
				s.errorf("Missed() with a branch = %+v, want the replaced fault as optional, then the branch's own", got)
			}
		}},
	}
}

// checkResetNodes checks the set of nodes whose connections were reset.
func (s *fixture) checkResetNodes(want ...string) {
	var got []string
	for _, f := range s.nemesis.Log() {
		if f.Kind == "reset" {
			got = append(got, f.Nodes...)
		}
	}
	slices.Sort(got)
	if got = slices.Compact(got); !slices.Equal(got, want) {
		s.errorf("Log() has resets of %q, want %q", got, want)
	}
}

func TestMinority(t *testing.T) {
	for servers, want := range map[int]int{3: 1, 4: 1, 5: 2, 7: 3} {
		c := nemesis.Topology{Servers: []string{"a", "b", "c", "d", "e", "f", "g"}[:servers]}
		if got := c.Draw([]nemesis.Fault{{Kind: "kill", Target: "minority"}}, 1, time.Second)[0].Hits; len(got) != want {
			t.Errorf("Draw(kill minority) with %d servers: Hits = %q, want length %d", servers, got, want)
		}
	}
	if err := (nemesis.Topology{Servers: []string{"a", "b"}}).Check(nemesis.Fault{Kind: "kill", Target: "minority"}, 1); err == nil {
		t.Error("Check() of a minority of two servers = nil, want an error")
	}
}

func TestCheckGroups(t *testing.T) {
	sides := func(g nemesis.Groups) nemesis.Fault { return nemesis.Fault{Kind: "partition", Groups: g} }
	checkInvalid(t, []invalidFault{
		{`groups: there is no node "n4"; there are n1, n2, n3, first, rest; did you mean "n1"?`, sides("n1 | n4")},
		{`groups: n1 is named twice`, sides("n1, n2 | n1")},
		{`groups: first is named twice`, sides("first | first")},
		{`groups: minority cannot be on a side; use the shape isolate, and make it the target`, sides("minority")},
		{`groups: a side has no nodes`, sides("n1 |")},
		{`groups: all nodes are on one side; write the sides as in [[a, b], [c]]`, sides("n1, n2, n3")},
		{`groups: cannot be combined with 'shape', 'target', 'with' or 'to'`,
			nemesis.Fault{Kind: "partition", Groups: "n1", Shape: "halves"}},
		{`groups: a fault of kind "kill" takes no groups`, nemesis.Fault{Kind: "kill", Target: "n1", Groups: "n1"}},
	})
}
