package harness

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/harness/internal/hazard"
	"tribune/internal/testenv"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// generatorOf returns a subject that generates the cases of a system without any run, as for a program that is cheap while idle.
func generatorOf(system System, b Bounds) subject {
	s := Systems{}.newSubject("s", system, Search{Bounds: b})
	s.loads.skipProbes()
	return s
}

// skipProbes makes a plan assume a program that writes files, and is cheap while idle.
func (p *loadPlan) skipProbes() {
	p.stretch = func() int { return int(longestRun / p.system.Duration) }
	p.hasDiskFaults = func() bool { return true }
}

// generatedCases returns fresh cases and chains of variations.
func generatedCases(t *testing.T, b Bounds, change func(*System)) []Case {
	t.Helper()
	system, err := systemWith(change).get("s")
	if err == nil {
		err = b.validate()
	}
	if err != nil {
		t.Fatal(err)
	}
	s := generatorOf(system, b)
	var all []Case
	for number := range uint64(40) {
		c := s.Fresh(number)
		if number%4 != 0 {
			c = s.Vary(number, all[len(all)-1], c)
		}
		if err := system.validateCase(c); err != nil {
			t.Fatalf("validateCase(%s) = %v, want nil", oneLine(c), err)
		}
		all = append(all, c)
	}
	return all
}

// supplements returns the supplements of a default search.
func supplements(t *testing.T, b Bounds, change func(*System)) (all []Case) {
	t.Helper()
	given := systemWith(change)
	system, err := given.get("s")
	if err != nil {
		t.Fatal(err)
	}
	s := given.newSubject("s", system, Search{Bounds: b})
	s.loads.skipProbes()
	for number := uint64(1); number <= 100; number++ {
		all = append(all, s.Supplements(number)...)
	}
	for _, c := range all {
		if err := system.validateCase(c); err != nil {
			t.Fatalf("validateCase(%s) = %v, want nil", oneLine(c), err)
		}
	}
	return all
}

func threeNodes(s *System) { s.Nodes = []string{"a", "b", "c"} }

func TestEachHazardIsGeneratedUnlessExcluded(t *testing.T) { testHazards(t, Hazards()[:1]) }

func TestLongEachHazardIsGeneratedUnlessExcluded(t *testing.T) {
	testenv.Long(t)
	testHazards(t, Hazards()[1:])
}

// testHazards checks that some cases have each hazard by default, and that each of excluded can be left out.
func testHazards(t *testing.T, excluded []Hazard) {
	has := map[Hazard]func(Case) bool{
		DiskLatency:     func(c Case) bool { return c.Sync.Duration > 0 || c.Write.Duration > 0 },
		FileCrashes:     func(c Case) bool { return slices.ContainsFunc(c.Faults, hazard.IsFileCrash) },
		FirstStarts:     Case.crashesFirstStart,
		StaggeredStarts: func(c Case) bool { return c.Stagger.Duration > 0 },
		ComputationTime: func(c Case) bool { return c.Compute.Duration > 0 || c.Stall.Duration > 0 },
		ClientFaults:    func(c Case) bool { return slices.ContainsFunc(c.Faults, hazard.IsClientFault) },
		Bursts:          Case.hasBursts,
		ShortReads:      func(c Case) bool { return c.Split },
		OldData:         func(c Case) bool { return c.Once > 0 },
		ManyWrites:      func(c Case) bool { return c.Writes > 0 },
		LargeValues:     func(c Case) bool { return c.Size > 0 },
		LongRuns:        Case.isStretched,
		Marathons:       func(c Case) bool { return c.isStretched() && c.Writes > 0 },
		CutStreams:      func(c Case) bool { return c.hasFault(nemesis.Cut) },
		MissingNames:    func(c Case) bool { return c.hasFault(nemesis.NoName) },
		SlowConsumers:   func(c Case) bool { return c.SlowConsumers },
		ManyOutages:     func(c Case) bool { return c.ManyOutages },
		SidecarFaults: func(c Case) bool {
			return slices.ContainsFunc(c.Faults, func(f nemesis.Fault) bool { return strings.HasSuffix(f.Target, "/proxy") })
		},
		OperatorActions: func(c Case) bool {
			return slices.ContainsFunc(c.Faults, func(f nemesis.Fault) bool { return f.Kind == "flush" })
		},
		GoalCrashes: func(c Case) bool { // an ordinary fault may wait for a goal too, but at most three times
			return slices.ContainsFunc(c.Faults, func(f nemesis.Fault) bool {
				return f.Kind != "flush" && f.On == "compacting" && f.Times > 3
			})
		},
		LongOutages: func(c Case) bool {
			return slices.ContainsFunc(c.Faults, func(f nemesis.Fault) bool {
				return f.For.Duration > 7*time.Second && f.Every.Duration == 0 && f.On == ""
			})
		},
	}
	operated := func(s *System) {
		threeNodes(s)
		s.Actions = []Action{{Name: "flush", Do: func(context.Context, *Operator) error { return nil }}}
		s.Goals = []Goal{{Name: "compacting", Line: "compaction begins"}}
		s.Program, s.Main = nil, func(string) sim.Main { return sim.Main{} }
		s.Sidecars = []Sidecar{{Name: "proxy", Main: s.Main}}
		s.Generate, s.Do, s.Workload = nil, nil, HTTP{Port: 80}
	}
	queue := func(s *System) { s.Generate, s.Do, s.Workload = nil, nil, idleQueue() }
	allCases := func(b Bounds) []Case {
		return slices.Concat(generatedCases(t, b, operated), supplements(t, b, operated), supplements(t, b, queue))
	}
	byDefault := allCases(Bounds{})
	if !slices.ContainsFunc(byDefault, func(c Case) bool {
		return slices.ContainsFunc(c.Faults, func(f nemesis.Fault) bool { return f.Kind == "flush" && f.On == "compacting" })
	}) {
		t.Error("no action waits for the goal, want some by default")
	}
	for _, h := range Hazards() {
		want := h != FirstStarts // its cases follow these
		if got := slices.ContainsFunc(byDefault, has[h]); got != want {
			t.Errorf("by default some case has %s: %t, want %t", h, got, want)
		}
	}
	for _, h := range excluded {
		for i, c := range allCases(Bounds{Exclude: []Hazard{h}}) {
			lengthened := h == LongOutages && i%4 != 0 // a variation can lengthen any fault
			if has[h](c) && !lengthened {
				t.Errorf("with %s excluded, case %d = %s", h, i, oneLine(c))
			}
		}
	}
}

func TestHazardsStayWithinBounds(t *testing.T) {
	ms := [2]time.Duration{time.Millisecond, time.Millisecond}
	b := Bounds{Write: ms, Stagger: ms, Compute: ms, Stall: ms, Outage: [2]time.Duration{11 * time.Second, 12 * time.Second},
		FileCrashes: [2]int{1, 1}, ClientFaults: [2]int{1, 2}}
	for _, c := range generatedCases(t, b, threeNodes) {
		for _, d := range []nemesis.Duration{c.Write, c.Stagger, c.Compute, c.Stall} {
			if d.Duration != time.Millisecond {
				t.Fatalf("generated %s, want 1ms for write, stagger, compute and stall", oneLine(c))
			}
		}
		crashes, clientFaults, longest := 0, 0, time.Duration(0)
		for _, f := range c.Faults {
			longest = max(longest, f.For.Duration)
			if hazard.IsFileCrash(f) {
				crashes++
			}
			if hazard.IsClientFault(f) {
				clientFaults++
			}
		}
		if crashes > 1 || clientFaults > 2 || longest > b.Outage[1] {
			t.Fatalf("generated %s, want faults within %+v", oneLine(c), b)
		}
	}
}

func TestHazardsUseOnlyTheSystemsKindsAndTargets(t *testing.T) {
	for i, c := range generatedCases(t, Bounds{}, func(s *System) {
		threeNodes(s)
		s.Faults = nemesis.Mix{Kinds: []string{"kill"}, Targets: []string{"b"}}
	}) {
		for _, f := range c.Faults {
			if fresh := i%4 == 0; f.Kind != "kill" || fresh && hazard.IsFileCrash(f) && f.Of != "b" {
				t.Fatalf("generated %s, want only kills, and those at files only of b", oneLine(c))
			}
		}
	}
}

func TestGeneratedPartitionsCutALink(t *testing.T) {
	for nodes, useless := range map[int][]string{
		1: {"halves", "isolate", "one-way", "bridge", "ring"},
		2: {"bridge", "ring", "isolate majority", "one-way majority"},
		3: {"ring"},
	} {
		partitions := 0
		for _, c := range generatedCases(t, Bounds{}, func(s *System) { s.Nodes = []string{"a", "b", "c"}[:nodes] }) {
			for _, f := range c.Faults {
				if f.Kind != "partition" {
					continue
				}
				partitions++
				if !hazard.IsClientFault(f) && (slices.Contains(useless, f.Shape) || slices.Contains(useless, f.Shape+" "+f.Target)) {
					t.Fatalf("generated %+v, which cuts nothing among %d nodes", f, nodes)
				}
			}
		}
		if partitions == 0 {
			t.Errorf("generated no partition for %d nodes, want some", nodes)
		}
	}
}

func TestInvalidBoundsOfHazardsAreRefused(t *testing.T) {
	for want, b := range map[string]Bounds{
		`there is no hazard "disk"`:   {Exclude: []Hazard{"disk"}},
		"another field sets bounds":   {Exclude: Hazards(), FileCrashes: [2]int{1, 2}},
		"Bounds.Compute is [1ms 1s]":  {Compute: [2]time.Duration{time.Millisecond, time.Second}},
		"Bounds.ClientFaults is [2 1": {ClientFaults: [2]int{2, 1}},
	} {
		if err := b.validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("validate(%+v) = %v, want an error containing %q", b, err, want)
		}
	}
}

func TestDisksRefuseReadsAndWritesOnlyOnRequest(t *testing.T) {
	for _, c := range []struct {
		mix  nemesis.Mix
		want []string
	}{
		{nemesis.Mix{}, []string{"disk-error"}},
		{nemesis.Mix{DiskOperations: []string{"read", "write"}}, []string{"disk-error read", "disk-error write"}},
		{nemesis.Mix{Kinds: []string{"disk-read-only"}}, []string{"disk-read-only"}},
	} {
		seen := map[string]bool{}
		for _, generated := range generatedCases(t, Bounds{}, func(s *System) { s.Faults = c.mix }) {
			for _, f := range generated.Faults {
				if f.Kind == nemesis.DiskError || f.Kind == nemesis.DiskReadOnly {
					seen[strings.TrimSpace(f.Kind+" "+f.Operation)] = true
				}
			}
		}
		if got := slices.Sorted(maps.Keys(seen)); !slices.Equal(got, c.want) {
			t.Errorf("with the kinds %q and the operations %q, the cases have %q, want %q", c.mix.Kinds, c.mix.DiskOperations,
				got, c.want)
		}
	}
}

func TestFaultsSpareNodesThatAreNoTargets(t *testing.T) {
	for _, c := range []struct{ targets, allowed []string }{
		{[]string{"a", "b"}, []string{"a", "b"}},
		{[]string{"a, b"}, []string{"a", "b", "a, b"}},
		{[]string{"leader"}, []string{"leader"}},
	} {
		change := func(s *System) {
			s.Nodes = []string{"db", "a", "b"}
			s.Roles = map[string]func() string{"leader": func() string { return "a" }}
			s.Goals = []Goal{{Name: "compacting", Line: "compacting"}}
			s.Actions = []Action{{Name: "flush", Do: func(context.Context, *Operator) error { return nil }}}
			s.Faults.Kinds = []string{"kill", "power", "pause", "disk-error", "clock-jump"}
			s.Faults.Targets = c.targets
			s.Faults.Triggered = 50
		}
		for _, generated := range generatedCases(t, Bounds{Exclude: []Hazard{ClientFaults}}, change) {
			for _, f := range generated.Faults {
				hit := f.Target
				if hit == "here" {
					hit = f.Of
				}
				if !slices.Contains(c.allowed, hit) && f.On != "action-begins" {
					t.Fatalf("with the targets %q, generated %s with target %q and of %q; want one of %q",
						c.targets, f.Kind, f.Target, f.Of, c.allowed)
				}
			}
		}
	}
}
