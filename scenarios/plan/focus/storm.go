package focus

import (
	"math/rand/v2"
	"time"

	"tribune/scenarios/spec"
	"tribune/sim/nemesis"
)

const (
	ms     = time.Millisecond
	second = time.Second
	minute = time.Minute
)

// Targets of faults.
const (
	leader   = "leader"
	follower = "follower"
	anyOne   = "random"
	majority = "majority"
	all      = "all"
	agent    = "agent"
	holder   = "holder"
	here     = "here"
	peer     = "peer"
)

// The keys of the groups of clients that package spec does not name.
const (
	agentFuzzers   = "agent_fuzzers"
	clerks         = "clerks"
	eventSenders   = "heralds"
	healthWatchers = "health_watchers"
	keepers        = "keepers"
	keyWatchers    = "watchers"
	listers        = "listers"
	neighbors      = "neighbors"
	prefixWatchers = "prefix_watchers"
	programs       = "programs"
	recoverers     = "recoverers"
	registrars     = "registrars"
	savers         = "savers"
)

// storm is a scenario under construction. A focus sets its nodes and clients, and then writes its faults along a
// timeline, whose end is the end of the fault phase.
type storm struct {
	spec.Scenario
	r   *rand.Rand
	now time.Duration // the position in the timeline
}

// newStorm returns a storm whose timeline has reached a moment at which the cluster has a leader.
func newStorm(base spec.Scenario, r *rand.Rand) *storm {
	s := &storm{Scenario: base, r: r}
	s.Workload.Mix = map[string]int{
		"get": s.count(20, 70), "put": s.count(20, 50), "cas": s.count(5, 30), "delete": s.count(1, 10),
		"delete-cas": s.count(1, 10),
	}
	s.wait(s.between(5*second, 6*second))
	return s
}

// finish varies the settings that the focus has left alone, and returns the scenario.
func (s *storm) finish() spec.Scenario {
	if len(s.Workload.Audits) == 0 && !s.IsStepwise() {
		if s.Disk.Sync.Duration == 0 {
			s.Disk.Sync.Duration = s.between(100*time.Microsecond, 5*ms)
		}
		s.Agent.Mixed = s.oneIn(2) && s.Agent.RaftMultiplier != defaultMultiplier // it would lower that
		if s.oneIn(3) {
			s.Clocks.Skew.Duration = s.between(second, 10*minute)
		}
	}
	s.Duration.Duration = (s.now + second).Truncate(second)
	for i := range s.Faults {
		f := &s.Faults[i]
		f.For.Duration = min(f.For.Duration, s.Duration.Duration-f.At.Duration)
	}
	s.Checks.Lag.Duration = spec.DefaultLag(s.Agent.RaftMultiplier)
	s.Allow.MissedFaults = true // a trigger need not fire
	s.Allow.Unchecked = true
	return s.Scenario
}

func (s *storm) oneIn(n int) bool { return s.r.IntN(n) == 0 }

func (s *storm) count(low, high int) int { return low + s.r.IntN(high-low+1) }

// between returns a log-uniform duration, rounded to about three digits.
func (s *storm) between(low, high time.Duration) time.Duration {
	d, unit := nemesis.LogUniform(s.r, low, high), time.Microsecond
	for d > 1000*unit {
		unit *= 10
	}
	return d.Round(unit)
}

func pick[T any](s *storm, values ...T) T { return values[s.r.IntN(len(values))] }

// nodes sets the usual numbers of servers and client agents. Some storms get two servers or one agent more.
func (s *storm) nodes(servers, agents int) {
	if servers < 5 && s.oneIn(5) {
		servers += 2
	}
	if agents > 0 && s.oneIn(5) {
		agents++
	}
	s.Topology.Servers, s.Topology.Agents = servers, agents
}

// kv sets the number of KV clients, their operations per second and the number of their keys.
func (s *storm) kv(clients int, rate float64, keys int) {
	s.Topology.Clients, s.Workload.Rate, s.Workload.Keys = clients, rate, keys
}

// mostlyReads makes the KV clients read, and keep their server even if it is cut off.
func (s *storm) mostlyReads(percent int) {
	s.Workload.Mix = map[string]int{"get": percent, "put": 100 - percent}
	s.Workload.Stick = true
}

// bursts makes the KV clients send their operations in bursts, between which even a slow follower catches up.
func (s *storm) bursts() { s.Workload.BurstEvery.Duration = s.between(600*ms, 1200*ms) }

// clients sets the size of a group of clients.
func (s *storm) clients(group string, n int) { s.Workload.Groups = s.Workload.Groups.With(group, n) }

// smallLog makes servers take a snapshot after about this many entries, and keep few of them.
func (s *storm) smallLog(entries int) {
	s.Agent.SnapshotThreshold = s.count(entries*3/4, entries*5/4)
	s.Agent.TrailingLogs = s.count(entries/4, entries/2)
}

// calmAfter is the recovery.write of a calm storm: the time after a fault in which checks of time do not apply.
const calmAfter = 15 * second

// calm makes the checks of time apply soon after each fault, and waits until they apply after the start. The storm's
// faults must then not make members of a LAN pool declare running members dead, since those may take a minute to meet
// again.
func (s *storm) calm() {
	s.Recovery.Write.Duration = min(s.Recovery.Write.Duration, calmAfter)
	s.wait(12 * second)
}

func (s *storm) wait(d time.Duration) { s.now += d }

// untilTheEnd is the duration of a fault that ends with the fault phase.
const untilTheEnd = time.Hour

// begin adds a fault that begins now, or whose trigger is armed now, and that lasts for d.
func (s *storm) begin(f spec.Fault, d time.Duration) {
	f.At.Duration, f.For.Duration = s.now, d
	s.Faults = append(s.Faults, f)
}

// inject adds a fault that begins now, and waits for its end.
func (s *storm) inject(f spec.Fault, d time.Duration) {
	s.begin(f, d)
	s.wait(d)
}

// An episode adds a short sequence of faults to the timeline.
type episode func(*storm)

// play adds episodes in random order, each followed by a pause of at least the given length.
func (s *storm) play(pause time.Duration, episodes ...episode) {
	for _, i := range s.r.Perm(len(episodes)) {
		episodes[i](s)
		s.wait(s.between(pause, pause*5/4))
	}
}

// fault returns a fault of random strength.
func (s *storm) fault(kind, target string) spec.Fault {
	mix := nemesis.Mix{Kinds: []string{kind}, Percent: 100, Targets: []string{target}, Shapes: []string{"isolate"}}
	f := nemesis.Random(s.r, minute, mix)[0]
	f.Every.Duration, f.Jitter.Duration = 0, 0
	return f
}

// crash returns a fault that ends processes without warning.
func (s *storm) crash(target string) spec.Fault { return s.fault(pick(s, "kill", "power"), target) }

func (s *storm) isolate(target string) spec.Fault { return s.fault("partition", target) }

// on returns f with a trigger.
func on(trigger string, f spec.Fault) spec.Fault {
	f.On = trigger
	return f
}

// onLine returns f with the trigger of a log line.
func onLine(line string, f spec.Fault) spec.Fault {
	f.On, f.Line = "logged", line
	return f
}

// onFile returns f with the trigger of an operation on a file.
func onFile(trigger, file string, f spec.Fault) spec.Fault {
	f.On, f.File = trigger, file
	return f
}

// after returns f with a delay after its trigger.
func after(d time.Duration, f spec.Fault) spec.Fault {
	f.After.Duration = d
	return f
}
