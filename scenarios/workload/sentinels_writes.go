package workload

import (
	"net/http"
	"slices"
	"time"

	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/base"
	"tribune/sim/nemesis"
)

// Sentinels also check that no write fails at the agents that an orderly change does not touch.

const (
	// A bystander writes back to back while the news of an orderly change spreads, so that it has a write in flight at any
	// moment. After that it writes less often.
	maxBystanderAgents = 3
	newsTime           = time.Second
	bystanderPeriod    = 50 * time.Millisecond
	changeTime         = 6 * time.Second // after it, the rest of an orderly change is only waiting

	orderlyChange = nemesis.ShutsDown | nemesis.MovesLeader
)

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
