// Package explain describes in words the run that a scenario file and a seed lead to.
package explain

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"tribune/internal/text"
	"tribune/scenarios/plan/focus"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload"
	"tribune/scenarios/workload/steps"
	"tribune/scenarios/workload/tour"
	"tribune/sim/nemesis"
)

// Plan describes a plan.
func Plan(p spec.Plan) string {
	s := p.Scenario
	var b strings.Builder
	fmt.Fprintf(&b, "%s, seed %d", s.Name, p.Seed)
	if s.About != "" {
		fmt.Fprintf(&b, ": %s", strings.TrimSpace(s.About))
	}
	if f, ok := focus.Named(s.Focus); ok {
		fmt.Fprintf(&b, "\nIts focus is %s: %s.", f.Name, f.About)
	} else if s.Focus == spec.FocusBroad {
		b.WriteString("\nIts focus is broad: a random mix of all features and faults.")
	}
	if s.IsStepwise() {
		return b.String() + stepsOf(s) + turns(s) + tourOf(p)
	}
	fmt.Fprintf(&b, "\n\n%s and %s on the network %q, raft multiplier %d.\n",
		text.Count(s.Topology.Servers, "server"), text.Count(s.Topology.Clients, "client"),
		s.Network.Model, s.Agent.RaftMultiplier)
	b.WriteString(settings(s))
	b.WriteString(zones(s))
	b.WriteString(configuration(s))
	b.WriteString(clocks(p))
	b.WriteString(workload.Describe(s))
	if s.Schedule.Kind != "" && s.Schedule.Kind != "shuffle" {
		fmt.Fprintf(&b, "Goroutines run in the order of the schedule %v.\n\n", s.Schedule)
	}
	if s.Lateness.Duration > 0 {
		fmt.Fprintf(&b, "Computation takes time, and a goroutine may be up to %v late.\n\n", s.Lateness)
	}
	if joins := FirstJoins(s); joins != "" {
		fmt.Fprintf(&b, "In this large cluster %s.\n\n", joins)
	}
	b.WriteString(p.Scenario.FaultTopology().Plan(p.Injections, workload.FaultPhase(s)))
	b.WriteString(nemesis.DescribeBranches(s.Branches))
	fmt.Fprintf(&b, "\nThen all faults end. There must be a leader within %v, a write within %v, and then equal "+
		"state\nmachines within another %v.\n",
		s.Recovery.Leader, s.Recovery.Write, s.Recovery.Converge)
	if s.Topology.Agents > 0 {
		fmt.Fprintf(&b, "The catalog must agree with all agents, and with the services' actual health, within %v.\n",
			s.Recovery.Services)
	}
	fmt.Fprintf(&b, "Every agent must see all members of its gossip pools as alive within %v.\n", s.Recovery.Members)
	b.WriteString(turns(s) + tourOf(p))
	switch {
	case !s.Recovery.Brief:
	case len(s.Workload.Audits) > 0:
		b.WriteString("The recovery is brief: it begins as soon as the last audit has ended.\n")
	case s.Topology.Agents > 0:
		b.WriteString("The recovery is brief: the run does not watch the idle catalog for needless writes.\n")
	}
	b.WriteString(checks(s))
	if !s.Storm { // the scenario of a storm's plan is generated
		for _, note := range Notes(s) {
			fmt.Fprintf(&b, "Note: %s\n", note)
		}
	}
	return b.String()
}

// turns describes recovery.each_leads.
func turns(s spec.Scenario) string {
	if !s.Recovery.EachLeads {
		return ""
	}
	where := ""
	if s.Upgrades() {
		where = " of a datacenter without an old server"
	}
	return fmt.Sprintf("At the end, each voter%s must lead in turn and commit a write, within %v.\n", where, s.Recovery.TurnLimit())
}

// tourOf describes recovery.tour.
func tourOf(p spec.Plan) string {
	if !p.Scenario.HasTour() {
		return ""
	}
	text := "The run ends with a tour"
	if p.Scenario.Upgrades() {
		text += ", if all agents are upgraded"
	}
	text += ": each feature must work promptly"
	if chores := tour.Itinerary(p.Scenario, p.Seed); len(chores) > 0 {
		text += ", and again after each of these chores: " + strings.Join(chores, ", ")
	}
	return text + ".\n"
}

// settings describes the network, the snapshots and the disks.
func settings(s spec.Scenario) string {
	var b strings.Builder
	if s.Network.Latency.Duration > 0 {
		fmt.Fprintf(&b, "The median one-way latency within a datacenter is %v.\n", s.Network.Latency)
	}
	if s.Network.Loss > 0 {
		fmt.Fprintf(&b, "%.3g %% of packets within a datacenter are lost.\n", 100*s.Network.Loss)
	} else if s.Network.Lossless {
		b.WriteString("No packets within a datacenter are lost.\n")
	}
	if s.Network.Bandwidth > 0 {
		fmt.Fprintf(&b, "Each link within a datacenter carries at most %d bits per second.\n", s.Network.Bandwidth)
	}
	if s.Agent.SnapshotThreshold > 0 {
		fmt.Fprintf(&b, "The snapshot threshold, in log entries, is %d.\n", s.Agent.SnapshotThreshold)
	}
	if s.Agent.TrailingLogs > 0 {
		fmt.Fprintf(&b, "The number of log entries kept after a snapshot is %d.\n", s.Agent.TrailingLogs)
	}
	if s.Agent.VerifyInterval.Duration > 0 {
		fmt.Fprintf(&b, "The leader compares the servers' data every %v.\n", s.Agent.VerifyInterval)
	}
	if s.Agent.Sizes != (spec.AgentSizes{}) {
		fmt.Fprintf(&b, "These sizes differ from the agent's defaults: %v.\n", s.Agent.Sizes)
	}
	if s.Agent.Mixed {
		b.WriteString("The raft settings differ between the servers, and change when one restarts.\n")
	}
	if s.Agent.Bootstrap != "" {
		fmt.Fprintf(&b, "Once the cluster has formed, the file of %s has bootstrap.\n", s.Agent.Bootstrap)
	}
	if s.Agent.LeaveOnTerminate {
		b.WriteString("The agents have leave_on_terminate.\n")
	}
	if s.Agent.LeaseReads {
		b.WriteString("The leader serves default reads under its lease.\n")
	}
	if s.Agent.RejoinAfterLeave {
		b.WriteString("The agents have rejoin_after_leave.\n")
	}
	if agent := s.AgentWithoutACLs(); agent != "" {
		fmt.Fprintf(&b, "The client agent %s lacks acl.enabled.\n", agent)
	}
	if s.Disk.Sync.Duration > 0 {
		fmt.Fprintf(&b, "The median fsync takes %v.\n", s.Disk.Sync.Round(time.Microsecond))
	}
	return b.String()
}

func clocks(p spec.Plan) string {
	var b strings.Builder
	if start := p.Scenario.Clocks.Start; start != "" {
		fmt.Fprintf(&b, "The run starts at %s.\n", start)
	}
	for _, server := range p.Servers {
		if server.Skew != 0 {
			fmt.Fprintf(&b, "The clock of %s is off by %v.\n", server.Name, server.Skew.Round(time.Millisecond))
		}
		if c := server.Clock(); c.HasDrift() {
			fmt.Fprintf(&b, "The clock of %s runs at %s of true time.\n", server.Name, c.Rate())
		}
	}
	return b.String()
}

// checks lists the expected verdicts and the limits of the checks.
func checks(s spec.Scenario) string {
	var b strings.Builder
	c := s.Checks
	fmt.Fprintf(&b, "Expected: linearizable %s, sequential %s, staleness %s (with a lag of %v), durable "+
		"%s,\ninvariants %s, recovery %s, leaks %s.\n",
		c.Linearizable, c.Sequential, c.Staleness, c.Lag, c.Durable, c.Invariants, c.Recovery, c.Leaks)
	if s.Workload.Groups[spec.BankClients] > 0 {
		fmt.Fprintf(&b, "Transactions are linearizable: %s.\n", c.Transactions)
	}
	if s.Workload.Groups[spec.Contenders] > 0 {
		fmt.Fprintf(&b, "The lock and its sessions are linearizable: %s.\n", c.Locks)
		fmt.Fprintf(&b, "No write of a lock's holder arrives after one of a later holder: %s.\n", c.Exclusive)
	}
	progress := cmp.Or(c.Progress, spec.Holds) // it is checked also if the file does not mention it
	fmt.Fprintf(&b, "A sound majority serves reads and writes in time, also during faults: %s.\n", progress)
	if c.Bounds != "" {
		fmt.Fprintf(&b, "Dead services and dead nodes are detected in time, also during faults: %s.\n", c.Bounds)
	}
	if c.Reigns != "" {
		fmt.Fprintf(&b, "A leader keeps its leadership unless a fault targets it by name: %s.\n", c.Reigns)
	}
	if s.Strict {
		b.WriteString("Warnings, such as one about a fault that was never injected, fail the run.\n")
	}
	if c.Outage.Duration > 0 {
		fmt.Fprintf(&b, "During the fault phase, no write outage lasts longer than %v.\n", c.Outage)
	}
	if c.Behind.Duration > 0 {
		fmt.Fprintf(&b, "No default read is older than %v.\n", c.Behind)
	}
	return b.String()
}

// stepsOf describes a stepwise run.
func stepsOf(s spec.Scenario) string {
	var b strings.Builder
	fmt.Fprintf(&b, "\n\n%s and %s take one step at a time, up to the first wrong one.\n",
		text.Count(s.Topology.Servers, "server"), text.Count(s.Topology.Agents, "client agent"))
	b.WriteString(settings(s))
	for i, step := range s.Steps {
		fmt.Fprintf(&b, "%4d  %s\n", i+1, steps.Describe(step))
	}
	if n := s.Stepwise.Generate; n > 0 {
		fmt.Fprintf(&b, "The seed generates %s of these kinds: %s.\n", text.Count(n, "step"),
			cmp.Or(strings.Join(s.Stepwise.Kinds, ", "), "all"))
	}
	return b.String()
}
