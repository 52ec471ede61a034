package runner

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tribune/scenarios/spec"
	"tribune/scenarios/workload/tour"
)

// exercise checks recovery.tour and recovery.each_leads, if the cluster has recovered in all other ways. It comes after the
// reports of the clients and the monitor, which must not take its elections and chores for failures.
//
// dismiss ends the run's clients, and returns the secret of a management token or "". progress sends the run's progress.
func (r *run) exercise(dismiss func() string, progress func()) {
	r.omitUnfitChores()
	recovered := &r.result.Recovery
	switch {
	case !recovered.Converge.OK || len(recovered.Missing()) > 0:
		r.omitExercise()
	case r.tour == nil:
		r.leadInTurn()
	default:
		begin := func(phase string, limit time.Duration) {
			r.deadline.Begin(phase, limit)
			progress()
		}
		recovered.Tour = r.tour.Take(tour.Run{
			AdminSecret: dismiss(), Record: &r.result.Toured, Begin: begin, Omit: r.omit, LeadInTurn: r.leadInTurn,
		})
		r.result.Leaders = r.monitor.Leaders()
		r.result.Depositions = r.monitor.Depositions()
	}
}

// omit records that the run leaves out something that its scenario asks for. The text completes "not checked:".
func (r *run) omit(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(r.result.Omitted, text) {
		r.result.Omitted = append(r.result.Omitted, text)
	}
}

// omitUnfitChores records the chores that the scenario's file names, and that this run's cluster does not allow.
func (r *run) omitUnfitChores() {
	named := r.order.Scenario.Recovery.Chores // the plan of a storm has only those that fit
	if named == nil {
		return
	}
	for _, name := range *named {
		if r.tour == nil {
			r.omit("the chore %q, since this storm takes no tour", name)
		} else if lacking := tour.Lacks(r.plan.Scenario, name); lacking != "" {
			r.omit("the chore %q, which needs %s", name, lacking)
		}
	}
}

// omitExercise records why exercise does nothing, unless that reason fails the run anyway.
func (r *run) omitExercise() {
	s := &r.plan.Scenario
	var reason string
	switch {
	case len(r.result.Recovery.Missing()) > 0:
		if s.Checks.Recovery != spec.Violated {
			return
		}
		reason = "the cluster did not recover"
	case len(r.cluster.World.Violations()) > 0: // only a stepwise run ends at a violation
		if s.Checks.Invariants != spec.Violated {
			return
		}
		reason = "the steps end with a violation"
	default:
		reason = "the steps end with an agent stopped or cut off"
	}
	if s.HasTour() {
		r.omit("the tour, since %s", reason)
	}
	if s.Recovery.EachLeads {
		r.omit("recovery.each_leads, since %s", reason)
	}
}

// leadInTurn checks recovery.each_leads, if the scenario has it. It reports false if that fails.
func (r *run) leadInTurn() bool {
	s := &r.plan.Scenario
	if !s.Recovery.EachLeads {
		return true
	}
	var outdated []string
	for dc := range max(len(s.Datacenters), 1) {
		if !r.cluster.AllUpgraded(s.ServersOf(dc)) {
			outdated = append(outdated, spec.DatacenterName(dc))
		}
	}
	if len(outdated) > 0 {
		r.omit("recovery.each_leads in %s, where a server ends on an earlier release", strings.Join(outdated, ", "))
	}
	servers := len(r.plan.Servers) + len(r.plan.RemoteServers())
	r.deadline.Begin("each voter's turn as the leader", time.Duration(servers)*s.Recovery.TurnLimit())
	r.result.Recovery.EachLeads = r.cluster.LeadInTurn()
	return len(r.result.Recovery.Missing()) == 0
}
