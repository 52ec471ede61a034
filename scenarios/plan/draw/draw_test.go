package draw_test

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/internal/testenv"
	"tribune/scenarios/plan/draw"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload"
)

func TestDefaultLag(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"seeds: 1": 600 * time.Millisecond, "agent: {raft_multiplier: 10}": 5100 * time.Millisecond,
		"agent: {raft_multiplier: 10}\nchecks: {lag: 7s}": 7 * time.Second,
	} {
		s, err := format.Parse("x.yaml", []byte(text+"\nexplore: {network: [wan]}\n"))
		if err != nil {
			t.Fatal(err)
		}
		if got := s.Checks.Lag.Duration; got != want {
			t.Errorf("Parse(%q): lag = %v, want %v", text, got, want)
		}
		generated := draw.Scenario(*s, 1)
		if s.Agent.RaftMultiplier == 1 {
			want = 1100 * time.Millisecond // a WAN raises the raft multiplier to 2
		}
		if got := generated.Checks.Lag.Duration; got != want {
			t.Errorf("with %q and a raft multiplier of %d the generated lag = %v, want %v", text,
				generated.Agent.RaftMultiplier, got, want)
		}
	}
}

func TestDefaultMembersRecoveryLimit(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"seeds: 1": 2 * time.Minute, "topology: {agents: 27}": 2 * time.Minute, "topology: {agents: 28}": 4 * time.Minute,
		"topology: {agents: 200}": 8 * time.Minute, "topology: {agents: 200}\nrecovery: {members: 9s}": 9 * time.Second,
	} {
		s, err := format.Parse("x.yaml", []byte(text+"\nexplore: {agents: [60, 70]}\n"))
		if err != nil {
			t.Fatal(err)
		}
		if got := s.Recovery.Members.Duration; got != want {
			t.Errorf("Parse(%q): recovery.members = %v, want %v", text, got, want)
		}
		if want > time.Minute {
			want = 6 * time.Minute
		}
		if got := draw.Scenario(*s, 1).Recovery.Members.Duration; got != want {
			t.Errorf("Scenario(%q) with 60 to 70 agents: recovery.members = %v, want %v", text, got, want)
		}
	}
}

// boundedScenario returns a scenario that sets every bound except the one for restorers.
func boundedScenario(t *testing.T) spec.Scenario {
	t.Helper()
	s, err := format.Parse("bounded.yaml", []byte(`
topology: {servers: 5, agents: 2, clients: 4}
workload: {watchers: 1, bank_clients: 2, contenders: 1}
faults:
  - {kind: kill, target: leader, at: 8s}
explore:
  servers: [3, 9]
  agents: [1, 4]
  clients: [1, 9]
  datacenters: [1, 5]
  rate: [10, 80]
  keys: [1, 30]
  reads: [consistent, stale]
  network: [lan, wan]
  sync: [1ms, 20ms]
  skew: [1s, 10m]
  faults: [1, 9]
  kinds: [partition, kill, pause, disk-slow]
  targets: [leader, random, agent]
  on: [elected, log-written]
`))
	if err != nil {
		t.Fatal(err)
	}
	for _, g := range workload.Groups() {
		s.Explore.Groups = s.Explore.Groups.With(g.Key, []int{0, 9})
	}
	delete(s.Explore.Groups, spec.Restorers) // see TestRestorersExcludeGroupsOtherThanFuzzers
	return *s
}

// clearFuncs returns, for each bound, a function that clears the parts of a scenario that may change with the bound.
func clearFuncs() map[string]func(*spec.Scenario) {
	all := map[string]func(*spec.Scenario){
		"Servers": func(s *spec.Scenario) { s.Topology.Servers = 0 },
		"Agents": func(s *spec.Scenario) {
			s.Topology.Agents = 0
			s.Agent.ACLDisabledAgent = false
			s.Faults = nil
			s.Workload.Via = ""
			s.Workload.Sessions = ""
			for _, g := range workload.Groups() {
				if g.Agents {
					s.Workload.Groups = s.Workload.Groups.With(g.Key, 0)
				}
			}
		},
		"Datacenters": func(s *spec.Scenario) {
			s.Datacenters = nil
			s.Faults = nil
			s.Agent.ACLBootstrap = false
			s.Agent.Encryption = ""
		},
		"Clients": func(s *spec.Scenario) { s.Topology.Clients = 0 },
		"Rate":    func(s *spec.Scenario) { s.Workload.Rate = 0 },
		"Keys":    func(s *spec.Scenario) { s.Workload.Keys = 0 },
		"Reads": func(s *spec.Scenario) {
			s.Workload.Reads = ""
			s.Workload.MaxStale.Duration = 0
			s.Checks.Linearizable = ""
		},
		"Network": func(s *spec.Scenario) {
			s.Network.Model = ""
			s.Agent.RaftMultiplier = 0
			s.Checks.Lag.Duration = 0
			clearReplicationSizes(s)
			s.Workload.ValueSize = 0 // large only while all sizes are the defaults
		},
		"Sync": func(s *spec.Scenario) {
			s.Disk.Sync.Duration = 0
			clearReplicationSizes(s)
		},
		"Skew":    func(s *spec.Scenario) { s.Clocks.Skew.Duration = 0 },
		"Faults":  func(s *spec.Scenario) { s.Faults = nil },
		"Kinds":   func(s *spec.Scenario) { s.Faults = nil },
		"Targets": func(s *spec.Scenario) { s.Faults = nil },
		"On":      func(s *spec.Scenario) { s.Faults = nil },
	}
	for _, g := range workload.Groups() {
		all[g.Key] = func(s *spec.Scenario) {
			s.Workload.Groups = s.Workload.Groups.With(g.Key, 0)
			if g.Key == spec.Tenants || g.Key == spec.Logins { // they enable ACLs
				s.Agent.ACLDisabledAgent = false
			}
		}
	}
	return all
}

// clearReplicationSizes clears the sizes that depend on how long a round of replication takes; see withSmallSizes.
func clearReplicationSizes(s *spec.Scenario) {
	z := &s.Agent.Sizes
	z.MessageEntries, z.Message, z.RestoreChunk, z.Backlog = 0, 0, 0, 0
}

// removals returns, for each bound except the one for restorers, a function that removes it.
func removals() map[string]func(*spec.Explore) {
	all := map[string]func(*spec.Explore){}
	for f := range reflect.TypeFor[spec.Explore]().Fields() {
		if f.Name != "Groups" {
			all[f.Name] = func(e *spec.Explore) { reflect.ValueOf(e).Elem().FieldByName(f.Name).SetZero() }
		}
	}
	for _, g := range workload.Groups() {
		all[g.Key] = func(e *spec.Explore) { e.Groups = e.Groups.With(g.Key, nil) }
	}
	delete(all, spec.Restorers)
	return all
}

func TestRestorersExcludeGroupsOtherThanFuzzers(t *testing.T) {
	s := boundedScenario(t)
	s.Explore.Groups[spec.Restorers] = []int{1, 1}
	for seed := range uint64(20) {
		got := draw.Scenario(s, seed)
		if !reflect.DeepEqual(got.Workload.Groups.With(spec.Fuzzers, 0), spec.Sizes{spec.Restorers: 1}) ||
			got.Topology.Agents+len(got.Datacenters) > 0 {
			t.Errorf("Scenario(seed %d) =\n%swant a restorer, no other group but fuzzers, no agents, one datacenter",
				seed, format.Write(got, ""))
		}
	}
}

func TestWithoutAgentsIsValid(t *testing.T) {
	if err := format.Check(draw.WithoutAgents(load(t, "service-dies.yaml"))); err != nil {
		t.Errorf("Check(WithoutAgents(service-dies.yaml)) = %v, want nil", err)
	}
}

func TestGeneratedScenarioResetsChecksOfAbsentGroups(t *testing.T) {
	s, err := format.Parse("x.yaml", []byte(`
workload: {contenders: 1, bank_clients: 1, reads: default}
checks: {exclusive: violated, locks: violated, transactions: violated, behind: 1s}
explore: {contenders: [0, 0], bank_clients: [0, 0], reads: [stale]}
`))
	if err != nil {
		t.Fatal(err)
	}
	if err := format.Check(draw.Scenario(*s, 1)); err != nil {
		t.Errorf("Check(Scenario(seed 1)) = %v, want nil", err)
	}
}

func TestOnlyReadsUnderALeaseNeedNotBeLinearizable(t *testing.T) {
	const lease = "agent: {lease_reads: true}\n"
	for _, c := range []struct{ text, want string }{
		{"explore: {reads: [default]}", "holds"},
		{"workload: {reads: default}", "holds"},
		{lease + "explore: {reads: [default]}", "either"},
		{lease + "explore: {reads: [consistent]}", "holds"},
		{lease + "explore: {reads: [stale]}", "holds"},
		{lease + "workload: {reads: default}", "either"},
		{lease + "storm: true\nexplore: {reads: [default]}", "either"},
		{"config: {servers: {performance: {lease_reads: true}}}\nworkload: {reads: default}", "either"},
		{"upgrade: {from: v1}\nworkload: {reads: default}", "either"},
		{"workload: {reads: default}\nchecks: {linearizable: violated}", "violated"},
	} {
		s, err := format.Parse("x.yaml", []byte(c.text+"\n"))
		if err != nil {
			t.Fatal(err)
		}
		generated := draw.Scenario(*s, 1)
		if got := generated.Checks.Linearizable; got != c.want {
			t.Errorf("Scenario(%q): Checks.Linearizable = %q, want %q", c.text, got, c.want)
		}
		if err := format.Check(generated); err != nil {
			t.Errorf("Check(Scenario(%q)) = %v, want nil", c.text, err)
		}
	}
}

func TestLongRemovingABoundKeepsOtherValues(t *testing.T) {
	testenv.Long(t)
	for bound, remove := range removals() {
		clearAffected := clearFuncs()[bound]
		if clearAffected == nil {
			t.Fatalf("clearFuncs() has no entry for the bound %s", bound)
		}
		differs := false
		for seed := range uint64(60) {
			withBound := boundedScenario(t)
			withBound.Storm = seed%2 == 0
			withoutBound := withBound
			remove(&withoutBound.Explore)
			a, b := draw.Scenario(withBound, seed), draw.Scenario(withoutBound, seed)
			if n := len(a.Faults); n < 1 || n > 9+len(withBound.Faults) {
				t.Errorf("Scenario(seed %d) has %d faults, want 1 to %d", seed, n, 9+len(withBound.Faults))
			}
			differs = differs || !reflect.DeepEqual(a, b)
			clearAffected(&a)
			clearAffected(&b)
			a.Recovery.Chores, b.Recovery.Chores = nil, nil // each chore needs certain nodes and settings
			if !reflect.DeepEqual(a, b) {
				t.Fatalf("Scenario(seed %d) without the bound %s =\n%s\nwant the other values unchanged from\n%s",
					seed, bound, format.Write(b, ""), format.Write(a, ""))
			}
		}
		if !differs {
			t.Errorf("removing the bound %s changed no generated scenario; see draw.Scenario", bound)
		}
	}
}

func TestRemovingAKindKeepsOtherFaults(t *testing.T) {
	for seed, removed := range removableKinds() {
		checkRemovalOfKind(t, uint64(seed), removed)
	}
}

func TestLongRemovingAKindKeepsOtherFaults(t *testing.T) {
	testenv.Long(t)
	rapid.Check(t, func(t *rapid.T) {
		seed := rapid.Uint64().Draw(t, "seed")
		removed := rapid.SampledFrom(removableKinds()).Draw(t, "removed")
		checkRemovalOfKind(t, seed, removed)
	})
}

func removableKinds() []string {
	return []string{"partition", "loss", "kill", "power", "pause", "disk-full", "clock-jump"}
}

// checkRemovalOfKind checks that a storm without one of removableKinds has the same faults of the other kinds.
func checkRemovalOfKind(t rapid.TB, seed uint64, removed string) {
	var s spec.Scenario
	s.Storm = true
	s.Duration.Duration = time.Minute
	s.Explore.Kinds = removableKinds()
	var want []spec.Fault
	for _, f := range draw.Scenario(s, seed).Faults {
		if f.Kind != removed {
			want = append(want, f)
		}
	}
	s.Explore.Kinds = slices.DeleteFunc(removableKinds(), func(kind string) bool { return kind == removed })
	if got := draw.Scenario(s, seed).Faults; !slices.Equal(got, want) {
		t.Errorf("seed %d: faults without the kind %s =\n%v\nwant\n%v", seed, removed, got, want)
	}
}

// In a sensitive scenario (see draw.Sensitive), only the parts that have explicit bounds may vary.
func TestSensitiveScenariosKeepTheirFaults(t *testing.T) {
	for _, file := range []string{"stale-lease.yaml", "disk-stalled.yaml", "service-dies.yaml",
		"returning-follower.yaml", "default-reads.yaml", "bit-rot.yaml", "renames.yaml"} {
		s := load(t, file)
		generated := draw.Scenario(s, 5)
		s.Seed = 5
		s.Allow.MissedFaults = true // set in every generated scenario
		s.Allow.Unchecked = true
		if !reflect.DeepEqual(generated, s) {
			t.Errorf("Scenario(%s) =\n%swant it unchanged", file, format.Write(generated, ""))
		}
		s.Explore.Clients = []int{50, 50}
		s.Explore.Faults = []int{4, 4}
		if generated = draw.Scenario(s, 5); generated.Topology.Clients != 50 || len(generated.Faults) != 4 ||
			generated.Topology.Servers != s.Topology.Servers {
			t.Errorf("Scenario(%s) with bounds =\n%swant 50 clients, 4 faults and unchanged servers",
				file, format.Write(generated, ""))
		}
	}
}
