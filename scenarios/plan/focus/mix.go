package focus

import (
	"slices"
	"time"

	"tribune/scenarios/plan/features"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// A focus has the features that its author thought of together. Mix lets the others meet it: it knows no focus and no
// particular bug, and adds whatever the table of features allows.

// The shares of the focused storms that get each addition, if the table allows it.
const (
	moreClientsOneIn = 2
	noOperatorOneIn  = 3
	episodeOneIn     = 4
	lateOneIn        = 4
	leaseReadsOneIn  = 4
	burstsOneIn      = 4
	neighborsOneIn   = 6 // of those with client agents
	noACLsOneIn      = 2 // of those with tenants
	longOutageOneIn  = 2 // of those with an agent without acl.enabled
)

// mixer adds to a generated storm.
type mixer struct {
	*storm
	table features.Table
	kinds map[string]nemesis.Kind // by name
}

// Mix returns a generated storm with further clients, an operator, an episode of another focus, bursts and late goroutines.
// The seed decides on each of these independently.
func Mix(s spec.Scenario, seed uint64) spec.Scenario {
	isStorm := s.Storm
	s.Storm = false // the table would check it as the file of a storm
	s.Faults = slices.Clone(s.Faults)
	m := mixer{&storm{Scenario: s}, features.All(), map[string]nemesis.Kind{}}
	for _, k := range spec.Kinds() {
		m.kinds[k.Name] = k
	}
	takesFaults := m.table.TakesFaults(s)
	for _, part := range []struct {
		name      string
		add       func()
		hasFaults bool
	}{
		{"operator", m.addOperator, true},
		{"episode", m.addEpisode, true},
		{"settings", m.addSettings, true},
		{"lease", m.addLeaseReads, true},
		{"bursts", m.addBursts, true},
		{"clients", m.addClients, false},
		{"neighbors", m.addNeighbors, false},
		{"agent without ACLs", m.addAgentWithoutACLs, false},
		{"long outage", m.addLongOutage, true},
		{"lateness", m.addLateness, false},
	} {
		if takesFaults || !part.hasFaults {
			m.r = sim.Stream(seed, "draw mix "+part.name)
			part.add()
		}
	}
	m.allowForBrokenLease()
	m.allowForSlowLeader()
	m.Storm = isStorm
	return m.Scenario
}

// allowForBrokenLease expects no linearizable reads under a lease if a fault can elect a leader during the lease of the last:
// a slow clock stretches the lease, and a late handover ignores it.
func (m mixer) allowForBrokenLease() {
	const breaksLease = nemesis.ChangesClockRate | nemesis.ShutsDown | nemesis.MovesLeader
	reliesOnLease := m.Workload.Reads == "default" && !m.ConfirmsDefaultReads()
	if reliesOnLease && m.Checks.Linearizable == spec.Holds && m.effects().Any(breaksLease) {
		m.Checks.Linearizable = spec.Either
	}
}

// allowForSlowLeader shortens the faults that make a leader only slow, if the clients are too impatient for it. Such a leader
// stays, and its writes can take two election timeouts. The check progress would rightly find no success within its limit.
func (m mixer) allowForSlowLeader() {
	timeout := time.Duration(m.Agent.RaftMultiplier) * second
	if m.Workload.Timeout.Duration >= 2*timeout {
		return
	}
	longest := 5*timeout + 2*second // a second below that limit
	for i, f := range m.Faults {
		slowsDown := slices.Contains([]string{"slow-link", "disk-slow", "throttle", "loss", "flap"}, f.Kind)
		if slowsDown && f.Target == leader {
			m.Faults[i].For.Duration = min(f.For.Duration, longest)
		}
	}
}

// try makes a change, and takes it back unless the table allows the result. The change must not modify shared maps or slices.
func (m mixer) try(change func()) bool {
	before := m.Scenario
	change()
	if m.table.Check(m.Scenario) != nil {
		m.Scenario = before
		return false
	}
	return true
}

func (m mixer) addClients() {
	if !m.oneIn(moreClientsOneIn) {
		return
	}
	groups := workload.Groups()
	for _, i := range m.r.Perm(len(groups)) {
		g := groups[i]
		// Restorers would silence the focus's own clients; an operator restores snapshots beside them.
		if m.Workload.Groups[g.Key] > 0 || g.Key == spec.Restorers {
			continue
		}
		added := m.try(func() {
			m.clients(g.Key, m.count(1, max(g.Most, 1)))
			if g.Agents {
				m.Topology.Agents = max(m.Topology.Agents, 1)
			}
		})
		if added {
			return
		}
	}
}

// addNeighbors lets the surroundings of a client agent misbehave. They meet more storms than other groups, since any fault may
// find an agent in the middle of a call.
func (m mixer) addNeighbors() {
	if m.Topology.Agents > 0 && m.Workload.Groups[neighbors] == 0 && m.oneIn(neighborsOneIn) {
		m.try(func() { m.clients(neighbors, 1) })
	}
}

// addAgentWithoutACLs leaves acl.enabled out at the last client agent. Only tenants test that.
func (m mixer) addAgentWithoutACLs() {
	if m.Workload.Groups[spec.Tenants] == 0 || !m.oneIn(noACLsOneIn) {
		return
	}
	m.try(func() {
		if m.Topology.Agents < 2 { // the focus may need its only client agent to enforce ACLs
			m.Topology.Agents++
		}
		m.Agent.ACLDisabledAgent = true
	})
}

// addLongOutage ends the fault phase with an outage in which the agent without acl.enabled gives up all servers.
func (m mixer) addLongOutage() {
	if !m.Agent.ACLDisabledAgent || m.Focus == aclDisabledName || m.effects().Any(nemesis.LosesDisk) || !m.oneIn(longOutageOneIn) {
		return
	}
	episode := &storm{Scenario: m.Scenario, r: m.r}
	episode.Faults = nil
	loseAllServers(episode)
	outage := episode.Faults[0]
	if m.admits(outage) {
		outage.At = m.Duration
		m.Faults = append(m.Faults, outage)
		m.Duration.Duration = (m.Duration.Duration + episode.now).Round(second)
	}
}

func (m mixer) addLeaseReads() {
	if m.oneIn(leaseReadsOneIn) {
		m.try(func() { m.Agent.LeaseReads = true })
	}
}

func (m mixer) addLateness() {
	if m.oneIn(lateOneIn) {
		m.try(func() { m.Lateness.Duration = m.between(ms, 30*ms) })
	}
}

// addBursts lets the writes come in bursts, and for a while lets the followers' disks lag behind the leader's.
func (m mixer) addBursts() {
	if !m.oneIn(burstsOneIn) || !m.try(m.bursts) || m.effects().Any(nemesis.LosesDisk) {
		return
	}
	episode := &storm{Scenario: m.Scenario, r: m.r, now: m.momentDuring()}
	episode.Faults = nil
	outpaceFollowers(episode)
	for _, f := range episode.Faults {
		if m.admits(f) {
			m.Faults = append(m.Faults, f)
		}
	}
}

// addEpisode lays some seconds of the faults of another focus over those of the storm.
func (m mixer) addEpisode() {
	const window, longest = 6 * second, 12 * second
	if !m.oneIn(episodeOneIn) || m.effects().Any(nemesis.LosesDisk) {
		return
	}
	all := All()
	for _, i := range m.r.Perm(len(all)) {
		// Repeated actions need their own preparation, and only addOperator knows when a storm can take one.
		if all[i].build == nil || all[i].Name == m.Focus || all[i].Name == repeatsName {
			continue
		}
		other := all[i].Generate(spec.Defaults(), m.r.Uint64())
		if len(other.Faults) == 0 || len(other.Workload.Audits) > 0 {
			continue
		}
		from := pick(m.storm, other.Faults...).At.Duration
		start := m.momentDuring()
		var episode []spec.Fault
		for _, f := range other.Faults {
			offset := f.At.Duration - from
			f.At.Duration = start + offset
			f.For.Duration = min(f.For.Duration, longest)
			// A disk may be destroyed, and a lock's holder stopped, only as the other focus has prepared it.
			isPrepared := m.effectsOf(f).Any(nemesis.LosesDisk) || f.Target == holder
			if offset >= 0 && offset < window && !isPrepared && m.admits(f) {
				episode = append(episode, f)
			}
		}
		if len(episode) > 0 {
			m.Faults = append(m.Faults, episode...)
			return
		}
	}
}

// earliestAddition is a time at which a cluster has a leader.
const earliestAddition = 6 * second

// momentDuring returns a random time in the fault phase.
func (m mixer) momentDuring() time.Duration {
	span := max(m.Duration.Duration-earliestAddition-2*second, ms)
	return (earliestAddition + time.Duration(m.r.Int64N(int64(span)))).Round(ms)
}

// effects returns the effects of all faults of the storm.
func (m mixer) effects() nemesis.Effects { return m.effectsOf(m.Faults...) }

func (m mixer) effectsOf(faults ...spec.Fault) (all nemesis.Effects) {
	for _, f := range faults {
		all |= m.kinds[f.Kind].Effects
	}
	return all
}

// admits reports whether a fault is valid in the storm, and whether a correct cluster survives it beside the others.
func (m mixer) admits(f spec.Fault) bool {
	// A raft group may be small at any moment, so it survives the loss of a disk only if nothing else changes it.
	const changesGroup = nemesis.EndsMembership | nemesis.UndoesWrites
	own, others := m.effectsOf(f), m.effects()
	switch {
	case own.Any(nemesis.LosesDisk) && (others.Any(changesGroup) || m.Topology.Servers < 3):
		return false
	case own.Any(changesGroup) && others.Any(nemesis.LosesDisk):
		return false
	case f.Operation == nemesis.DiskRead && m.Upgrades(): // releases up to 0.9.0 may start without an unreadable snapshot
		return false
	case own.Any(nemesis.ChangesAddress) && m.Agent.JoinOnce: // the agents might know no current address
		return false
	}
	return m.FaultTopology().Check(f, m.Duration.Duration) == nil && m.table.AllowsFault(m.Scenario, f)
}
