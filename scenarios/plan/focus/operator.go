package focus

import (
	"slices"
	"time"

	"tribune/scenarios/spec"
	"tribune/scenarios/spec/faults"
	"tribune/sim/nemesis"
)

// A task is something that an operator does to a machine.
type task struct {
	kind   string
	weight int  // tasks with more ways to go wrong are drawn more often
	agents bool // its target may be a client agent
}

func tasks() []task {
	return []task{
		{faults.TransferLeader, 4, false},
		{faults.RemovePeer, 2, false},
		{faults.Leave, 4, true},
		{faults.ForceLeave, 2, true},
		{faults.Join, 1, true},
		{faults.Reload, 1, true},
		{faults.Maint, 1, true},
		{faults.Keyring, 2, true},
		{faults.SnapshotRestore, 2, true},
		{faults.Recover, 3, false},
		{"restart", 2, true},
		{"wipe", 4, true},
		{faults.Replace, 1, true},
		{"readdress", 1, true},
		{"rename", 1, true},
	}
}

// addOperator adds one or two tasks, before, during or after the faults of the storm. A client agent and
// sentinels show their effects on applications.
func (m mixer) addOperator() {
	if m.oneIn(noOperatorOneIn) {
		return
	}
	m.try(func() { m.Topology.Agents = max(m.Topology.Agents, 1) })
	m.try(func() { m.Workload.Sentinels = true })
	var all []task
	for _, t := range tasks() {
		all = append(all, slices.Repeat([]task{t}, t.weight)...)
	}
	const maxAttempts = 10
	wanted := pick(m.storm, 1, 1, 1, 2)
	for attempt := 0; wanted > 0 && attempt < maxAttempts; attempt++ {
		if m.addTask(pick(m.storm, all...)) {
			wanted--
		}
	}
}

// addTask adds a task with its circumstances, unless the storm does not admit it.
func (m mixer) addTask(t task) bool {
	episode := &storm{Scenario: m.Scenario, r: m.r}
	episode.Faults = nil
	episode.operate(t, m.kinds[t.kind])
	for _, f := range episode.Faults {
		f.At.Duration = 0 // the fault phase grows as needed
		if !m.admits(f) {
			return false
		}
	}

	first := m.Duration.Duration
	for _, f := range m.Faults {
		first = min(first, f.At.Duration)
	}
	fitsBefore := first >= earliestAddition-second
	before, after := m.oneIn(3) && fitsBefore, m.oneIn(2)
	effects := m.effectsOf(episode.Faults...)
	switch {
	case m.effects().Any(nemesis.LosesDisk): // a focus that destroys disks leaves the cluster just the time to recover
		if !fitsBefore {
			return false
		}
		before = true
	case len(episode.Faults) == 1 && effects.Any(nemesis.ShutsDown|nemesis.MovesLeader) && fitsBefore:
		before = true // the promises of an orderly change hold only in a cluster that no fault has disturbed
		// A client agent uses one server at a time, so it takes several to have one at the server that changes.
		const bystanders = 3
		m.try(func() { m.Topology.Agents = max(m.Topology.Agents, bystanders) })
	case effects.Any(nemesis.UndoesWrites): // some checks end there, so the focus comes first
		before, after = false, true
	}

	var start time.Duration
	switch {
	case before:
		start = first
		m.Duration.Duration += episode.now
		for i := range m.Faults {
			m.Faults[i].At.Duration += episode.now
		}
	case after:
		start = m.Duration.Duration
	default:
		start = m.momentDuring()
	}
	for _, f := range episode.Faults {
		f.At.Duration += start
		m.Faults = append(m.Faults, f)
	}
	m.Duration.Duration = max(m.Duration.Duration, start+episode.now).Round(second)
	return true
}

// The circumstances of a task. The operator does not look first.
const (
	calm = iota
	targetDead
	targetCutOff
	othersDead  // all servers but the target
	faultDuring // a fault hits while the command runs
)

// operate is the episode of a task.
func (s *storm) operate(t task, kind nemesis.Kind) {
	target := pick(s, s.ServersOf(0)...)
	if t.agents && s.Topology.Agents > 0 && s.oneIn(4) {
		target = pick(s, s.AgentNames()...)
	}
	if t.kind == faults.SnapshotRestore {
		s.begin(spec.Fault{Kind: faults.SnapshotSave, Target: anyOne, Retries: 3}, 0)
		s.wait(s.between(second, 4*second))
	}
	task := spec.Fault{Kind: t.kind, Target: target}
	if kind.IsAction() {
		task.Retries = pick(s, 0, 2, 4, 4)
		if s.oneIn(5) {
			task.Interrupt.Duration = s.between(ms, 2*second)
		}
	}

	brief := s.between(2*second, 4*second)
	detected := s.between(15*second, 20*second) // gossip declares a member dead
	givenUp := s.between(45*second, 50*second)  // autopilot and client agents no longer wait for a server
	trouble := pick(s, brief, brief, brief, detected, detected, givenUp)
	lead := s.between(300*ms, 2*second)
	circumstance := pick(s, calm, calm, calm, targetDead, targetDead, targetCutOff, othersDead, faultDuring)
	if !kind.IsAction() { // the task itself ends the target's process, and takes no time
		circumstance = pick(s, calm, targetCutOff, othersDead, othersDead)
	}
	switch circumstance {
	case calm:
		trouble, lead = 0, 0
	case targetDead:
		s.begin(s.crash(target), trouble)
	case targetCutOff:
		s.begin(s.isolate(target), trouble)
	case othersDead:
		for _, server := range s.ServersOf(0) {
			if server != target {
				s.begin(s.crash(server), trouble)
			}
		}
	case faultDuring:
		trouble = brief
		victim := pick(s, here, leader)
		hit := pick(s, s.crash(victim), s.isolate(victim), s.fault("pause", victim))
		s.begin(after(s.between(ms, 500*ms), on(nemesis.ActionTrigger().Name, hit)), trouble)
	}
	s.wait(lead)

	var length time.Duration
	if !kind.Instant {
		length = s.between(second, 6*second)
	}
	s.begin(task, length)
	s.wait(max(trouble-lead, length) + 3*second)
}

// addSettings draws the settings that operators leave in their files. Each is more likely if the storm has a fault on which
// it has an effect.
func (m mixer) addSettings() {
	draw := func(matters bool) bool { return m.oneIn(6) || matters && !m.oneIn(3) }
	effects := m.effects()
	lostDisks := slices.DeleteFunc(slices.Clone(m.Faults), func(f spec.Fault) bool {
		return !m.effectsOf(f).Any(nemesis.LosesDisk)
	})

	// With two empty servers, the cluster that one of them creates could be as large as the real one.
	if draw(len(lostDisks) == 1) && len(lostDisks) <= 1 && m.Topology.Servers >= 3 {
		server := pick(m.storm, m.ServersOf(0)...)
		if len(lostDisks) == 1 && slices.Contains(m.ServersOf(0), lostDisks[0].Target) {
			server = lostDisks[0].Target
		}
		m.try(func() { m.Agent.Bootstrap = server })
	}
	if draw(effects.Any(nemesis.ShutsDown)) && len(lostDisks) == 0 {
		m.try(func() { m.Agent.LeaveOnTerminate = true })
	}
	leaves := effects.Any(nemesis.LeavesCluster) || m.Agent.LeaveOnTerminate
	onlyWayBack := leaves && m.Agent.JoinOnce
	if draw(leaves) || onlyWayBack {
		m.try(func() { m.Agent.RejoinAfterLeave = true })
	}
}
