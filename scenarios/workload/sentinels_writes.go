package workload

import (
	"net/http"
	"slices"
	"time"

	"tribune/scenarios/internal/invariant"
	"tribune/scenarios/workload/internal/base"
	"tribune/sim/nemesis"
)

// Sentinels also check that writes succeed while faults or actions are in progress: at the leader of a majority, and at
// the agents that an orderly change does not touch.

const (
	// settleTime is how long the leader may need after a fault has begun or ended, and refusalLimit how long it may then
	// refuse writes, as during a transfer of the leadership. Both are multiplied by the raft multiplier.
	settleTime   = 3 * time.Second
	refusalLimit = 6 * time.Second

	// A bystander writes back to back while the news of an orderly change spreads, so that it has a write in flight at any
	// moment. After that it writes less often.
	maxBystanderAgents = 3
	newsTime           = time.Second
	bystanderPeriod    = 50 * time.Millisecond
	changeTime         = 6 * time.Second // after it, the rest of an orderly change is only waiting

	orderlyChange = nemesis.ShutsDown | nemesis.MovesLeader
)

// refusal is a period in which all writes at one leader have failed.
type refusal struct {
	leader string // "" if the last write has succeeded
	since  time.Duration
}

// checkLeaderWrite checks the outcome of a write that was sent to the leader at the time call.
func (s *sentinels) checkLeaderWrite(leader string, call time.Duration, status int, text string) {
	scenario := s.Plan.Scenario
	hasMajority := s.Cluster.Leader() == leader && slices.Contains(s.Monitor.AbleMajority(), leader)
	if status == http.StatusOK || !hasMajority || !base.HasTimingGuarantees(scenario) {
		s.refusal = refusal{}
		return
	}
	if s.refusal.leader != leader {
		s.refusal = refusal{leader, call}
	}
	multiplier := time.Duration(scenario.Agent.RaftMultiplier)
	s.checkRefusal(max(s.refusal.since, s.lastChange()+settleTime*multiplier), refusalLimit*multiplier, text)
}

func (s *sentinels) checkRefusal(since, limit time.Duration, lastError string) {
	if s.World.Now()-since > limit {
		invariant.WritesOfMajority.Violate(s.World, "%s leads a majority of the voters that run and are connected, but "+
			"has accepted no write since %v: %.100s", s.refusal.leader, since.Round(time.Millisecond), lastError)
		s.refusal = refusal{}
	}
}

// lastChange returns the last time at which a fault began or ended. The end of a transfer does not count, since a transfer
// must not keep writes waiting for as long as it takes.
func (s *sentinels) lastChange() (last time.Duration) {
	for _, f := range s.Cluster.Nemesis.Log() {
		if f.Effects == 0 {
			continue
		}
		last = max(last, f.At)
		if !f.Effects.Only(nemesis.MovesLeader) {
			last = max(last, f.Until)
		}
	}
	return last
}

// startBystanders starts the applications that write during orderly changes, unless writes may fail without a fault.
func (s *sentinels) startBystanders() {
	scenario := s.Plan.Scenario
	steady := base.HasTimingGuarantees(scenario) && !base.HasEncryptionOutages(scenario) && s.RestoresPending == 0
	ownAgents := !scenario.Upgrades() && scenario.Config == nil
	if !steady || !ownAgents || scenario.Topology.Servers < 3 {
		return
	}
	agents, servers := s.Plan.AgentNames(), s.Plan.ServerNames()
	for _, machine := range slices.Concat(agents[:min(len(agents), maxBystanderAgents)], servers[:1]) {
		s.World.Go(func() { s.standBy(machine) })
	}
}

// standBy writes at a machine's agent during each orderly change, until the first fault that may fail writes there.
func (s *sentinels) standBy(machine string) {
	write := func() (int, string) {
		return s.Cluster.Request(machine, http.MethodPut, "/v1/kv/sentinel/"+machine, "")
	}
	for joined := false; !joined; time.Sleep(sentinelPause) {
		if s.Machines.Calm || s.Cluster.Closed() || len(s.Cluster.Nemesis.Log()) > 0 {
			return
		}
		status, _ := write()
		joined = status == http.StatusOK
	}
	for !s.Machines.Calm && !s.Cluster.Closed() && s.undisturbed(machine) {
		call := s.World.Now()
		if s.changing(changeTime) {
			status, text := write()
			s.checkBystander(machine, call, status, text)
		}
		period := bystanderPeriod
		if s.changing(newsTime) {
			period = time.Millisecond // the loop must let time pass, even if a write takes none
		}
		time.Sleep(call + period - s.World.Now())
	}
}

func (s *sentinels) checkBystander(machine string, call time.Duration, status int, text string) {
	if status != http.StatusOK && s.undisturbed(machine) {
		invariant.WritesInOrderlyChange.Violate(s.World, "a write at %s, sent at %v, returned %d %.100s", machine,
			call.Round(time.Millisecond), status, text)
	}
}

// changing reports whether an orderly change is in progress that began less than age ago.
func (s *sentinels) changing(age time.Duration) bool {
	return slices.ContainsFunc(s.Cluster.Nemesis.Log(), func(f nemesis.FaultRecord) bool {
		return f.Effects.Any(orderlyChange) && f.Until == 0 && s.World.Now()-f.At < age
	})
}

// undisturbed reports whether all faults so far were orderly changes of at most one server, and have left a machine running.
func (s *sentinels) undisturbed(machine string) bool {
	changed := map[string]bool{} // servers
	for _, f := range s.Cluster.Nemesis.Log() {
		stops := f.Effects.Any(nemesis.ShutsDown)
		switch {
		case f.Effects == 0:
			continue
		case !stops && !f.Effects.Only(nemesis.MovesLeader), stops && slices.Contains(f.Nodes, machine):
			return false
		}
		for _, node := range f.Nodes {
			if s.Plan.Role(node) == "server" {
				changed[node] = true
			}
		}
	}
	return len(changed) <= 1
}
