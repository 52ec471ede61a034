package search_test

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/internal/testenv"
	"tribune/scenarios/plan/draw"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/search"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload"
	"tribune/sim"
	"tribune/sim/nemesis"
	"tribune/sim/shrink"
)

// defaultScenario returns the scenario of a file that sets only a name.
func defaultScenario(t interface{ Fatal(...any) }) spec.Scenario {
	s, err := format.Parse("plain.yaml", []byte("name: plain"))
	if err != nil {
		t.Fatal(err)
	}
	return *s
}

// anyScenario generates a valid scenario with one datacenter, the default checks, and random values for many other
// keys.
func anyScenario(t *rapid.T) spec.Scenario {
	s := defaultScenario(t)
	number := func(what string, low, high int) int { return rapid.IntRange(low, high).Draw(t, what) }
	duration := func(what string, d *spec.Duration, low, high time.Duration) {
		d.Duration = time.Duration(rapid.Int64Range(int64(low), int64(high)).Draw(t, what))
	}
	s.Topology = spec.Topology{Servers: number("servers", 1, 7), Agents: number("agents", 0, 3),
		Clients: number("clients", 1, 6)}
	s.Network.Model = rapid.SampledFrom([]string{"lan", "wan", "geo:aws"}).Draw(t, "network")
	s.Network.Loss = float64(number("loss", 0, 1)) / 100
	s.Network.Bandwidth = int64(1e6 * number("bandwidth", 0, 2))
	duration("latency", &s.Network.Latency, 0, time.Second)
	s.Agent = spec.Agent{RaftMultiplier: number("multiplier", 1, 3), SnapshotThreshold: number("threshold", 0, 2),
		TrailingLogs: number("trailing", 0, 2), JoinOnce: rapid.Bool().Draw(t, "join once")}
	duration("sync", &s.Disk.Sync, 0, time.Second)
	duration("write", &s.Disk.Write, 0, time.Second)
	duration("skew", &s.Clocks.Skew, 0, time.Minute)
	s.Clocks.Rates = rapid.SampledFrom([][]float64{nil, {0.9, 1.1}}).Draw(t, "rates")
	s.Schedule = rapid.SampledFrom([]spec.Schedule{{}, {Kind: "shuffle"}, {Kind: "walk"},
		{Kind: "pct", Depth: 2}}).Draw(t, "schedule")
	w := &s.Workload
	w.Rate = float64(number("rate", 1, 100)) / 2
	w.Keys = number("keys", 1, 9)
	w.ValueSize = 1000 * number("value size", 0, 2)
	w.Reads = rapid.SampledFrom([]string{"consistent", "default", "stale"}).Draw(t, "reads")
	if w.Reads == "stale" {
		duration("max stale", &w.MaxStale, 0, time.Second)
	}
	w.Mix = rapid.MapOfN(rapid.SampledFrom([]string{"get", "put", "cas", "delete", "delete-cas"}),
		rapid.IntRange(1, 50), 1, 5).Draw(t, "mix")
	w.Twice = float64(number("twice", 0, 2)) / 10
	duration("burst every", &w.BurstEvery, 0, time.Second)
	w.Stick = rapid.Bool().Draw(t, "stick")
	duration("timeout", &w.Timeout, time.Second, 9*time.Second)
	duration("lock-delay", &w.LockDelay, 0, 15*time.Second)
	for _, g := range workload.Groups() {
		if g.Key != spec.Restorers && (!g.Agents || s.Topology.Agents > 0) {
			w.Groups = w.Groups.With(g.Key, number(g.String(), 0, 4))
		}
	}
	if s.Topology.Agents == 0 && rapid.Bool().Draw(t, "restores") { // restorers exclude client agents and most groups
		w.Groups = spec.Sizes{spec.Restorers: number("restorers", 1, 4)}
	}
	if s.Topology.Agents > 0 {
		w.Via = rapid.SampledFrom([]string{"servers", "agents"}).Draw(t, "via")
		w.Sessions = rapid.SampledFrom([]string{"ttl", "health"}).Draw(t, "sessions")
	}
	duration("duration", &s.Duration, 5*time.Second, time.Minute)
	s.Seed = rapid.Uint64().Draw(t, "seed")
	m := draw.Mix(s, s)
	m.Targets = append(slices.Clone(m.Targets), s.FaultTopology().Servers...)
	// nemesis.Random may generate faults that are invalid in s.
	s.Faults = format.ValidFaults(s, nemesis.Random(sim.Stream(s.Seed, "faults"), s.Duration.Duration, m))
	if w.Groups[spec.Contenders] > 0 {
		s.Faults = append(s.Faults, spec.Fault{Kind: "expel"}, spec.Fault{Kind: "pause", Target: "holder"})
	}
	if s.Topology.Agents > 0 {
		s.Faults = append(s.Faults, spec.Fault{Kind: "kill", Target: "agent"}, spec.Fault{Kind: "leave", Target: "a1"})
	}
	if err := format.Check(s); err != nil {
		t.Fatal(err)
	}
	return s
}

// changedFields lists the fields in which two workloads differ.
func changedFields(w, other spec.Workload) []string {
	var names []string
	got := reflect.ValueOf(w)
	base := reflect.ValueOf(other)
	for _, field := range workloadFields() {
		if !reflect.DeepEqual(got.FieldByIndex(field.Index).Interface(), base.FieldByIndex(field.Index).Interface()) {
			names = append(names, field.Name)
		}
	}
	return names
}

// workloadFields lists the fields of spec.Workload.
func workloadFields() (all []reflect.StructField) {
	for _, field := range reflect.VisibleFields(reflect.TypeFor[spec.Workload]()) {
		if !field.Anonymous {
			all = append(all, field)
		}
	}
	return all
}

// countChanged counts the values in a struct that differ from the defaults.
func countChanged(value, defaults reflect.Value) int {
	if value.Kind() != reflect.Struct {
		if reflect.DeepEqual(value.Interface(), defaults.Interface()) {
			return 0
		}
		return 1
	}
	n := 0
	for i := range value.NumField() {
		n += countChanged(value.Field(i), defaults.Field(i))
	}
	return n
}

// size measures a scenario. Sizes are compared lexicographically.
func size(t interface{ Fatal(...any) }, s spec.Scenario) []float64 {
	w := s.Workload
	var periodic, hitCounts, links, magnitude float64
	for _, f := range s.Faults {
		if f.Every.Duration > 0 {
			periodic++
		}
		hitCounts += float64(f.Nth + f.Times)
		switch {
		case f.With != "":
			links++ // one link, both ways
		case f.To == "":
			links += 2
		}
		magnitude += (f.At.Duration + f.For.Duration + f.By.Abs() + f.After.Duration).Seconds() + f.Rate +
			f.Duplicate + f.Reorder
	}
	nodes := s.Topology.Servers + s.Topology.Agents + s.Topology.Clients
	for _, g := range workload.Groups() {
		nodes += w.Groups[g.Key]
	}
	weights := 0
	for _, n := range w.Mix {
		weights += n
	}
	defaults := defaultScenario(t)
	nonDefault := 0
	for _, part := range [][2]any{{s.Network, defaults.Network}, {s.Agent, defaults.Agent}, {s.Disk, defaults.Disk},
		{s.Clocks, defaults.Clocks}, {s.Schedule, defaults.Schedule}} {
		nonDefault += countChanged(reflect.ValueOf(part[0]), reflect.ValueOf(part[1]))
	}
	base := defaults.Workload
	base.Rate = w.Rate
	base.Keys = w.Keys
	base.Mix = w.Mix
	nonDefault += countChanged(reflect.ValueOf(w), reflect.ValueOf(base))
	return []float64{periodic, float64(len(s.Faults)), float64(nodes), s.Duration.Seconds(), w.Rate, float64(w.Keys),
		float64(weights), float64(nonDefault), hitCounts, links, magnitude}
}

func TestSmaller(t *testing.T) { checkSmaller(t, rapid.Custom(anyScenario).Example(0)) }

func TestSmallestScenario(t *testing.T) {
	s, err := format.Parse("plain.yaml", []byte(`
topology: {servers: 3, agents: 1, clients: 2}
workload: {via: agents, watchers: 1}
duration: 10s
faults: [{kind: kill, target: leader, at: 5s, for: 1s}]
`))
	if err != nil {
		t.Fatal(err)
	}
	checkSmallestScenario(t, *s)
}

func TestLongSmaller(t *testing.T) {
	testenv.Long(t)
	for seed := range 2 {
		s := rapid.Custom(anyScenario).Example(seed)
		checkSmaller(t, s)
		checkSmallestScenario(t, s)
	}
}

func TestLongExtraSmaller(t *testing.T) {
	testenv.Long(t)
	rapid.Check(t, func(t *rapid.T) {
		s := anyScenario(t)
		checkSmaller(t, s)
		checkSmallestScenario(t, s)
	})
}

// checkSmaller checks that each candidate for s is valid and smaller than s.
func checkSmaller(t rapid.TB, s spec.Scenario) {
	before, original := size(t, s), fmt.Sprintf("%+v", s)
	for _, c := range search.Smaller(s) {
		if err := format.Check(c.Case); err != nil {
			t.Fatalf("candidate %q is invalid: %v", c.What, err)
		}
		if after := size(t, c.Case); slices.Compare(after, before) >= 0 {
			t.Fatalf("size of candidate %q = %v, want less than %v\n%s", c.What, after, before, format.Write(s, ""))
		}
	}
	if got := fmt.Sprintf("%+v", s); got != original {
		t.Fatalf("Smaller() modified its argument to\n%s\nwant\n%s", got, original)
	}
}

// checkSmallestScenario checks that if every candidate fails, s shrinks to the minimal scenario.
func checkSmallestScenario(t rapid.TB, s spec.Scenario) {
	smallest, err := shrink.Smallest(context.Background(), s, shrink.Options[spec.Scenario]{
		Candidates: search.Smaller,
		Fails:      func(context.Context, spec.Scenario) (bool, error) { return true, nil },
		Key:        func(s spec.Scenario) string { return string(format.Write(s, "")) },
	})
	if err != nil {
		t.Fatal(err)
	}
	want := defaultScenario(t)
	want.Seed = s.Seed
	want.Duration = smallest.Duration
	want.Faults = smallest.Faults
	want.Topology = spec.Topology{Servers: 1, Clients: 1}
	want.Workload.Rate = 1
	want.Workload.Keys = 1
	want.Workload.Mix = smallest.Workload.Mix
	if s.Workload.Rate < 2 {
		want.Workload.Rate = s.Workload.Rate
	}
	if !reflect.DeepEqual(smallest, want) || len(smallest.Faults) > 0 || len(smallest.Workload.Mix) != 1 ||
		smallest.Duration.Seconds() > 7 {
		t.Fatalf("Smallest() =\n%swant no faults, one kind of operation, a duration of at most 7s, and otherwise\n%s",
			format.Write(smallest, ""), format.Write(want, ""))
	}
}

// TestLongExtraWorkloadFieldsShrinkIndependently also checks that its scenarios cover every field of a workload.
func TestLongExtraWorkloadFieldsShrinkIndependently(t *testing.T) {
	testenv.Long(t)
	defaults := defaultScenario(t).Workload
	generated := map[string]bool{}
	check := func(t rapid.TB, s spec.Scenario) {
		changedAlone := map[string]bool{}
		for _, c := range search.Smaller(s) {
			if changed := changedFields(c.Case.Workload, s.Workload); len(changed) == 1 &&
				c.Case.Topology == s.Topology {
				changedAlone[changed[0]] = true
			}
		}
		for _, field := range changedFields(s.Workload, defaults) {
			generated[field] = true
			neededByMaxStale := field == "Reads" && s.Workload.MaxStale.Duration > 0
			minimal := field == "Keys" && s.Workload.Keys == 1 || field == "Rate" && s.Workload.Rate < 2
			singleKind := field == "Mix" && len(s.Workload.Mix) == 1
			if !changedAlone[field] && !neededByMaxStale && !minimal && !singleKind {
				t.Fatalf("no candidate of Smaller() changes only %s in\n%s", field, format.Write(s, ""))
			}
		}
	}
	rapid.Check(t, func(t *rapid.T) { check(t, anyScenario(t)) })
	audited := defaultScenario(t) // audits rule out most other keys
	audited.Workload.Audits, audited.Duration.Duration = []string{"members", "sessions"}, 5*time.Minute
	check(t, audited)
	guarded := defaultScenario(t) // and so do sentinels
	guarded.Workload.Sentinels = true
	check(t, guarded)
	for _, field := range workloadFields() {
		if !generated[field.Name] {
			t.Errorf("no scenario had a non-default %s: anyScenario must generate one", field.Name)
		}
	}
}

// With 16 faults, removing half of them is tried with several seeds, starting with the scenario's seed, while
// removing a single fault is tried only with the scenario's seed. With 3 faults, each removal gets several seeds.
func TestSeedsOfLargeSteps(t *testing.T) {
	seeds := func(faults, remaining int) (all []uint64) {
		s := defaultScenario(t)
		s.Seed = 9
		for range faults {
			s.Faults = append(s.Faults, spec.Fault{Kind: "kill", Target: "leader"})
		}
		for _, c := range search.Smaller(s) {
			if len(c.Case.Faults) == remaining {
				all = append(all, c.Case.Seed)
			}
		}
		return all
	}
	if got, want := seeds(16, 8), []uint64{9, 1, 2, 3, 4, 9, 1, 2, 3, 4}; !slices.Equal(got, want) {
		t.Errorf("Smaller(16 faults): seeds of candidates with 8 faults = %v, want %v", got, want)
	}
	if got, want := seeds(16, 15), slices.Repeat([]uint64{9}, 16); !slices.Equal(got, want) {
		t.Errorf("Smaller(16 faults): seeds of candidates with 15 faults = %v, want %v", got, want)
	}
	if got, want := seeds(3, 2), slices.Repeat([]uint64{9, 1, 2, 3, 4}, 3); !slices.Equal(got, want) {
		t.Errorf("Smaller(3 faults): seeds of candidates with 2 faults = %v, want %v", got, want)
	}
}
