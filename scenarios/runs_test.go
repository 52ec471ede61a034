package scenarios_test

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"tribune/internal/testenv"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict/levels"
	"tribune/sim/launch"
)

// TestLongLogReplayIncludesLastEntries checks that the monitor can replay the whole committed log, in a run
// with a commit just before the servers converge.
func TestLongLogReplayIncludesLastEntries(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	if r := run(t, load(t, "newborn-leader.yaml"), 3, launch.Perturb{}); r.Figures.Unreplayed != "" {
		t.Errorf("Unreplayed = %q, want empty in a run without compaction", r.Figures.Unreplayed)
	}
}

// visitScenario is a scenario in which the cluster loses its majority, while retry_join leads to another cluster.
// The client agent moves there, and restarts twice during its visit.
const visitScenario = `
topology: {servers: 3, agents: 1, clients: 2}
workload: {rate: 3, via: agents, sentinels: true, tenants: 1, logins: 1, agent_fuzzers: 1}
duration: 125s
recovery: {brief: true}
faults:
  - {kind: foreign-machine, target: s1, at: 10s, for: 80s}
  - {kind: kill, target: s1, at: 90s, for: 30s}
  - {kind: kill, target: s2, at: 10s, for: 110s}
  - {kind: kill, target: a1, at: 60s, for: 1s}
  - {kind: rename, target: a1, at: 70s, for: 1s}
`

func TestLongChecksAllowAVisitToAnotherCluster(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	s, err := format.Parse("visit.yaml", []byte(visitScenario))
	if err != nil {
		t.Fatal(err)
	}
	r := run(t, *s, 1, launch.Perturb{})
	if len(r.Losses) != 1 || len(r.Violations) > 0 {
		t.Errorf("Run(): losses = %v, violations = %v; want one loss, for the visit, and no violation", r.Losses, r.Violations)
	}
}

// TestLongAgentsEnterTheForeignCluster checks that the scenarios reach the cases that they are about.
func TestLongAgentsEnterTheForeignCluster(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	for _, c := range []struct {
		file   string
		agents int
	}{
		{"join-during-outage.yaml", 1},
		{"empty-agents-stray.yaml", 2},
		{"empty-server-claimed.yaml", 1},
	} {
		for seed := uint64(1); seed <= 3; seed++ {
			r := run(t, load(t, c.file), seed, launch.Perturb{})
			if len(r.Losses) != c.agents {
				t.Errorf("Run(%s) with seed %d: losses = %v, want %d, one for each agent that enters the foreign cluster",
					c.file, seed, r.Losses, c.agents)
			}
		}
	}
}

// stalledDiskScenario is a scenario in which the disk of a new leader stalls as soon as it is elected.
const stalledDiskScenario = `
topology: {servers: 3, clients: 4}
workload: {rate: 150}
duration: 20s
faults:
  - {kind: kill, target: leader, at: 10s, for: 2s}
  - {kind: disk-stall, target: here, on: elected, at: 10s, for: 8s}
`

func TestLongMonitorSeesLeaderWithStalledDisk(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	s, err := format.Parse("stalled.yaml", []byte(stalledDiskScenario))
	if err != nil {
		t.Fatal(err)
	}
	r := run(t, *s, 1, launch.Perturb{})
	if len(r.Faults) != 2 || len(r.Leaders) < 2 { // the second may be deposed
		t.Fatalf("Run(): faults = %+v, leaders = %+v, want two faults and at least two leaders", r.Faults, r.Leaders)
	}
	if delay := r.Leaders[1].At - r.Faults[1].At; delay > 50*time.Millisecond {
		t.Errorf("the monitor saw the new leader %v after its disk stalled, want at most 50ms", delay)
	}
}

// TestLongZeroLockDelay checks that with lock_delay: 0s the sessions do not get the agent's default lock-delay.
func TestLongZeroLockDelay(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	s, err := format.Parse("zero.yaml", []byte(`
topology: {servers: 3, agents: 3, clients: 1}
workload: {rate: 1, contenders: 3, sessions: health, lock_delay: 0s}
duration: 120s
checks: {bounds: holds, exclusive: violated}
`))
	if err != nil {
		t.Fatal(err)
	}
	// Without a lock-delay a former holder may still write, but not every run has such a write.
	const seeds = 12
	for seed := range uint64(seeds) {
		overlapped := true
		for _, v := range run(t, *s, seed+1, launch.Perturb{}).Verdicts {
			if !v.OK && v.Check == "exclusive" {
				overlapped = false
			} else if !v.OK {
				t.Fatalf("seed %d: %s is %s, want %s: %s", seed+1, v.Check, v.Got, v.Expected, v.Text)
			}
		}
		if overlapped {
			return
		}
	}
	t.Errorf("exclusive holds with all %d seeds, want a violation", seeds)
}

// TestMemoryAfterLeaderChange checks that the leak check measures a server's memory even if stopped timers refer to it.
func TestMemoryAfterLeaderChange(t *testing.T) {
	t.Parallel()
	s, err := format.Parse("change.yaml", []byte(`
topology: {servers: 3, clients: 1}
workload: {listers: 1}
duration: 20s
faults: [{kind: partition, shape: isolate, target: leader, at: 10s, for: 5s}]
`))
	if err != nil {
		t.Fatal(err)
	}
	m := run(t, *s, 1, launch.Perturb{}).Figures.Memory
	if m.State == 0 || m.Held[levels.Server] < 2*m.State {
		t.Errorf("Run(): memory = %v, want a server to hold at least twice the size of the state", m)
	}
}

// TestLongEarlyRestartIsNotALeak checks that the leak check takes no baseline from servers that are down.
func TestLongEarlyRestartIsNotALeak(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	s, err := format.Parse("early.yaml", []byte("duration: 20s\nfaults: [{kind: kill, target: all, at: 2s, for: 5s}]\n"))
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range run(t, *s, 1, launch.Perturb{}).Verdicts {
		if !v.OK {
			t.Errorf("%s is %s, want %s: %s", v.Check, v.Got, v.Expected, v.Text)
		}
	}
}

func TestLongBankClientsAndPrefixWatchersWorkThroughAgents(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	s := load(t, "transactions.yaml")
	s.Topology.Servers = 3
	s.Topology.Agents = 5
	s.Workload.Via = "agents"
	s.Workload.Groups = s.Workload.Groups.With("prefix_watchers", 12)
	s.Workload.Keys = 20
	s.Duration.Duration = 40 * time.Second
	for _, v := range run(t, s, 1, launch.Perturb{}).Verdicts {
		if !v.OK {
			t.Errorf("%s is %s, want %s: %s", v.Check, v.Got, v.Expected, v.Text)
		}
	}
}

func TestRunReturnsTraceWriteError(t *testing.T) {
	t.Parallel()
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = full.Close() }() // no data were written
	_, err = runner.Run(t.Context(), "", runner.Order{Scenario: load(t, "canary.yaml"), Seed: 1, Trace: true},
		launch.Perturb{}, runner.Listener{Trace: full})
	var exit *runner.ExitError
	if !errors.Is(err, syscall.ENOSPC) || errors.As(err, &exit) {
		t.Errorf("Run() with the trace on a full disk: error = %v, want ENOSPC and no runner.ExitError", err)
	}
}

func TestSameSeedGivesSameFingerprint(t *testing.T) {
	t.Parallel()
	s := load(t, "partition.yaml")
	s.Duration.Duration = 15 * time.Second
	want := fingerprint(t, s, 1, launch.Perturb{})
	p := launch.Perturb{EnvBytes: 64 << 10, Ticker: time.Millisecond, Ballast: 8 << 20, ExtraGC: 1}
	if got := fingerprint(t, s, 1, p); got != want {
		t.Errorf("fingerprint with %+v = %s, want %s", p, got, want)
	}
}

func TestLongPerturbationsDoNotChangeARun(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	s := load(t, "storm.yaml")
	s.Duration.Duration = 20 * time.Second
	for seed := uint64(1); seed <= 3; seed++ {
		s.Schedule = []spec.Schedule{{Kind: "shuffle"}, {Kind: "walk"}, {Kind: "pct"}}[seed-1]
		want := fingerprint(t, s, seed, launch.Perturb{})
		for name, p := range map[string]launch.Perturb{
			"no perturbation":                 {},
			"64 KiB more environment":         {EnvBytes: 64 << 10},
			"a ticker outside the simulation": {Ticker: time.Millisecond},
			"ballast on the heap":             {Ballast: 8 << 20},
			"twice as many GC cycles":         {ExtraGC: 1},
		} {
			if got := fingerprint(t, s, seed, p); got != want {
				t.Errorf("seed %d, %v, %s: fingerprint = %s, want %s", seed, s.Schedule, name, got, want)
			}
		}
	}
}

func TestLongSeedsGiveDifferentFingerprints(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	s := load(t, "partition.yaml")
	s.Duration.Duration = 2 * time.Second
	s.Faults = nil
	const seeds = 12
	seen := map[string]bool{}
	for seed := range uint64(seeds) {
		seen[fingerprint(t, s, seed, launch.Perturb{})] = true
	}
	if len(seen) != seeds {
		t.Errorf("%d seeds gave %d different fingerprints, want %d", seeds, len(seen), seeds)
	}
}

func TestProgressCountsLikeTheResult(t *testing.T) {
	t.Parallel()
	s, err := format.Parse("paused.yaml", []byte(`
topology: {servers: 1}
workload: {rate: 10, timeout: 1s}
duration: 20s
faults: [{kind: pause, target: all, at: 6s, for: 4s}]
`))
	if err != nil {
		t.Fatal(err)
	}
	var last runner.Progress
	r, err := runner.Run(t.Context(), "", runner.Order{Scenario: *s, Seed: 1}, launch.Perturb{},
		runner.Listener{Progress: func(p runner.Progress) { last = p }})
	// The end of the run may cancel one more operation of each client.
	if err != nil || last.Unknown == 0 || r.Ops.Unknown-last.Unknown > s.Topology.Clients || last.Failed-last.Unknown > r.Ops.Failed {
		t.Errorf("Run() = %+v, %v after the progress %+v; want the same unknown outcomes in both", r.Ops, err, last)
	}
}

// TestLongFaultLastsUntilAgentHasExited stops servers that take longer to leave than the fault's "for". If the fault
// counted as over meanwhile, the sentinels would blame them for their closed ports.
func TestLongFaultLastsUntilAgentHasExited(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	const (
		cluster = `
topology: {servers: 3, agents: 1, clients: 1}
agent: {leave_on_terminate: true, rejoin_after_leave: true}
workload: {rate: 2, sentinels: true}
recovery: {brief: true}
duration: 30s
`
		minLeaveTime = time.Second // an agent waits at least so long for the news to spread
	)
	for _, fault := range []string{
		"{kind: restart, target: follower, at: 15s, for: 100ms}",
		"{kind: restart, target: [s1, a1], at: 15s}",
		"{kind: restart, target: follower, at: 29900ms}",
		"{kind: leave, target: follower, at: 15s, for: 100ms, interrupt: 100ms}",
	} {
		s, err := format.Parse("stop.yaml", []byte(cluster+"faults: ["+fault+"]"))
		if err != nil {
			t.Fatal(err)
		}
		r := run(t, *s, 1, launch.Perturb{})
		if len(r.Faults) != 1 || len(r.Violations) > 0 {
			t.Fatalf("Run(%s): faults = %+v, violations = %+v, want one fault and no violation", fault, r.Faults, r.Violations)
		}
		got := r.Faults[0]
		if got.Until < got.At+minLeaveTime || got.Until > r.Healed {
			t.Errorf("Run(%s): the fault lasts from %v to %v, want at least %v, and an end before the recovery begins at %v",
				fault, got.At, got.Until, minLeaveTime, r.Healed)
		}
	}
}

func TestLongAuditsOutlastDuration(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	s, err := format.Parse("short.yaml", []byte(`
topology: {servers: 3, agents: 1, clients: 1}
workload: {rate: 1, audits: [outages]}
recovery: {brief: true}
duration: 12s
`))
	if err != nil {
		t.Fatal(err)
	}
	r := run(t, *s, 1, launch.Perturb{})
	if !r.OK() || r.Healed <= s.End() {
		t.Errorf("Run() = %+v with a fault phase of %v, want it to pass, with more than %v", r.Verdicts, r.Healed, s.End())
	}
}

// All servers restart just before the final checks, which do not wait for their election. They have replayed their logs, but
// raft's applied index is still 0.
func TestLogReplayWithoutALeader(t *testing.T) {
	t.Parallel()
	r := runText(t, `
topology: {servers: 3, clients: 1}
agent: {raft_multiplier: 10}
workload: {rate: 1}
duration: 50s
faults: [{kind: partition, groups: [[s1], [s2], [s3]], at: 45s}, {kind: kill, target: all, at: 49s}]
recovery: {brief: true, leader: 1ms, write: 1ms, converge: 1s}
`)
	if r.Recovery.Leader.OK {
		t.Errorf("Recovery.Leader = %+v, want no leader", r.Recovery.Leader)
	}
	if len(r.Violations) > 0 || strings.Contains(r.Recovery.Converge.Text, "index 0") {
		t.Errorf("the run has the violations %v and Recovery.Converge = %+v, want no difference at index 0", r.Violations, r.Recovery.Converge)
	}
}

// The first leader is elected after the faults. Its comparisons say nothing about false alarms under them.
func TestComparisonsCountOnlyInTheFaultPhase(t *testing.T) {
	t.Parallel()
	r := runText(t, `
topology: {servers: 3, clients: 1}
agent: {raft_verify_interval: 1s}
workload: {rate: 2, watchers: 1} # the checks of watchers prolong the run
duration: 5s
faults: [{kind: partition, groups: [[s1], [s2], [s3]]}]
`)
	const twoRounds = 2 * time.Second
	if led := r.Virtual - r.Healed - r.Recovery.Leader.After; led < twoRounds {
		t.Fatalf("the run ends %v after the election, want at least %v, so that the leader compares", led, twoRounds)
	}
	if !r.Recovery.Leader.OK || r.Comparisons != 0 {
		t.Errorf("Recovery.Leader = %+v, Comparisons = %d; want a leader, and 0", r.Recovery.Leader, r.Comparisons)
	}
}
