package workload

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tribune/scenarios/workload/audit"
	"tribune/scenarios/workload/base"
	"tribune/scenarios/workload/logins"
	"tribune/scenarios/workload/tenants"

	"tribune/scenarios/cluster"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/verdict"
	"tribune/sim"
)

type (
	// A Workload is a set of clients that exercise one feature of the cluster. A run calls its methods Start, Settle
	// and Report, in this order.
	Workload = base.Workload
	// A Group is a group of clients.
	Group = base.Group
	// An Audit tests the documented behaviour of one feature, in a scenario with no faults except clock jumps.
	Audit = audit.Audit
	// A Requirement is a condition that an audit puts on its scenario.
	Requirement = audit.Requirement
)

// AuditStart is when the first audit starts.
const AuditStart = audit.Start

// FaultPhase returns the length of a scenario's fault phase: its End, or longer if its audits may need that. So a file
// keeps working when an audit grows.
func FaultPhase(s spec.Scenario) time.Duration {
	if len(s.Workload.Audits) == 0 {
		return s.End()
	}
	needed := AuditStart
	for _, a := range Audits() {
		if s.HasAudit(a.Name) {
			needed += a.MaxDuration
		}
	}
	return max(s.End(), needed)
}

// Audits lists the audits.
func Audits() []Audit { return audit.All() }

// row is a workload in the table.
type row struct {
	new    func(*base.Env) Workload
	groups []Group // its client groups; the KV clients belong to none
	// describe, if not nil, returns this workload's text for Describe.
	describe func(spec.Scenario) string
	// needsWriters indicates that Settle must run before the writing clients are stopped.
	needsWriters bool
}

// table lists the workloads in the order in which they start.
func table() []row {
	return []row{
		{new: newKeys, describe: describeKeys},
		{new: newServices, groups: []Group{registrarsGroup}, describe: describeServices},
		{new: newBank, groups: []Group{bankClientsGroup}},
		{new: newRenames, groups: []Group{renamersGroup}},
		{new: newLocks, groups: []Group{contendersGroup}, describe: describeLocks,
			needsWriters: true},
		{new: newPrograms, groups: []Group{programsGroup}, needsWriters: true},
		{new: newWatches, groups: []Group{watchersGroup, prefixWatchersGroup, healthWatchersGroup}},
		{new: newEvents, groups: []Group{eventSendersGroup}},
		{new: newEncryption, describe: describeEncryption},
		{new: newWAN, describe: describeWAN, needsWriters: true},
		{new: tenants.New, groups: []Group{tenants.Group}, needsWriters: true},
		{new: newSavers, groups: []Group{saversGroup}},
		{new: newRecoverers, groups: []Group{recoverersGroup}},
		{new: newRestorers, groups: []Group{restorersGroup}},
		{new: newViewers, groups: []Group{viewersGroup}, needsWriters: true},
		{new: newFuzzers, groups: []Group{fuzzersGroup, listersGroup, keepersGroup, clerksGroup}},
		{new: newAgentFuzzers, groups: []Group{agentFuzzersGroup}, needsWriters: true},
		{new: audit.New, describe: audit.Describe, needsWriters: true},
		{new: newFeatureProbe, describe: describeUpgrade, needsWriters: true},
		{new: newLoginProbe, needsWriters: true},
		{new: newIdentityProbe, needsWriters: true},
		{new: logins.New, groups: []Group{logins.Group}, needsWriters: true},
		{new: newResidents, describe: describeResidents, needsWriters: true},
		{new: newSentinels, describe: describeSentinels},
		{new: newNeighborhood, groups: []Group{neighborsGroup}},
	}
}

// Groups lists the groups of clients.
func Groups() (all []Group) {
	for _, entry := range table() {
		all = append(all, entry.groups...)
	}
	return all
}

// Meaning returns the requirement of an invariant, or "" if it is unknown.
func Meaning(name string) string {
	for _, i := range slices.Concat(invariant.All(), invariant.Replaced()) {
		if i.Name == name {
			return strings.ReplaceAll(i.Requirement, "`", "")
		}
	}
	return ""
}

// Describe describes the clients of a scenario in sentences.
func Describe(s spec.Scenario) string {
	var b strings.Builder
	for _, entry := range table() {
		if entry.describe == nil {
			continue
		}
		if text := entry.describe(s); text != "" {
			fmt.Fprintf(&b, "%s\n\n", text)
		}
	}
	for _, g := range Groups() {
		if n := s.Workload.Groups[g.Key]; n > 0 {
			name := g.String()
			fmt.Fprintf(&b, "%s%s (%d) %s.\n\n", strings.ToUpper(name[:1]), name[1:], n, g.Does)
		}
	}
	return b.String()
}

// Set is the workloads of one run.
type Set struct {
	*cluster.Cluster
	env       *base.Env
	workloads []Workload
	writers   []*sim.Node
	requests  []verdict.Requests // those of the fault phase
}

// New returns the workloads of a cluster, with clients that do not run yet.
func New(c *cluster.Cluster, m *cluster.Monitor) *Set {
	s := &Set{Cluster: c, env: base.New(c, m, Groups())}
	for _, entry := range table() {
		s.workloads = append(s.workloads, entry.new(s.env))
	}
	return s
}

// find returns the workload of a type that the table has.
func find[W Workload](s *Set) W {
	return s.workloads[slices.IndexFunc(s.workloads, func(w Workload) bool { _, ok := w.(W); return ok })].(W)
}

// Start starts the client agents, and the clients of all workloads. In a site the clients wait until all agents have
// started: their checks excuse an agent that is down only after a fault.
func (s *Set) Start() {
	find[*services](s).startMachines()
	s.At(s.Plan.Scenario.StartWindow(), s.startClients)
	s.env.Observer.Start()
}

func (s *Set) startClients() {
	for _, w := range s.workloads {
		s.writers = append(s.writers, w.Start()...)
	}
}

// Operations returns the numbers of operations on keys so far, and of those that did not succeed.
func (s *Set) Operations() (all, failed int) { return len(s.env.History), s.env.FailedOps }

// UnknownOperations returns how many of the failed Operations may have taken effect.
func (s *Set) UnknownOperations() int { return s.env.UnknownOps }

// Audited returns a channel that is closed when the last audit has ended, or nil if the scenario has no audits.
func (s *Set) Audited() <-chan struct{} { return find[*audit.Runner](s).Done() }

// Calm marks the end of the fault phase: the simulated services stop going down and up. If sessions depend on health
// checks, it also brings up the service that they depend on. Clients with a short timeout get more time.
func (s *Set) Calm() {
	if early := s.Plan.Scenario.StartWindow() - s.World.Now(); early > 0 {
		time.Sleep(early) // a branch has ended the fault phase before the clients have started
	}
	s.env.Observer.Heal()
	s.env.ExtendTimeouts()
	s.env.Machines.Calm = true
	s.requests = s.env.RequestCounts()
	if s.Plan.Scenario.Workload.Sessions == spec.SessionsHealth {
		s.env.Machines.JobsUp()
	}
}

// StopWriters calls Workload.Settle for the workloads that need running writers, and then stops the writers that
// Workload.Start returned.
func (s *Set) StopWriters(r *verdict.Recovered) {
	s.settle(r, true)
	s.StopClients(s.writers)
}

// Settle calls Workload.Settle for the workloads that do not need running writers.
func (s *Set) Settle(r *verdict.Recovered) { s.settle(r, false) }

func (s *Set) settle(r *verdict.Recovered, needsWriters bool) {
	for i, entry := range table() {
		if entry.needsWriters == needsWriters {
			s.workloads[i].Settle(r)
		}
	}
}

// Report makes the workloads' final checks, and adds the recorded operations and the request counts to the result.
func (s *Set) Report(r *verdict.Result) {
	for _, w := range s.workloads {
		w.Report(r)
	}
	r.Requests = s.requests
}

// Dismiss kills the clients that still run after their reports, so that they do not judge what follows. It returns the
// secret of the management token that they have used or bootstrapped, or "".
func (s *Set) Dismiss() (adminSecret string) {
	for _, n := range s.env.Nodes {
		n.Kill()
	}
	return s.env.AdminSecret
}
