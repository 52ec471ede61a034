// Package audit has the audits: scripted tests of single features in a cluster that nothing else disturbs.
//
//   - audit.go: the list of audits, and the workload that runs them; auditor.go: their client.
//   - files.go: the audits that are lists of steps, in the YAML files. A new one should be such a list.
//   - the other files: those that look into raft's log, at disks or at sockets, that race requests, that disturb single
//     links, or that depend on the size of the cluster.
package audit

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/base"
	"tribune/scenarios/workload/steps"
	"tribune/sim"
	"tribune/sim/trace"
)

// Start is when the first audit starts. A cluster without faults is ready by then.
const Start = 10 * time.Second

// An Audit tests the documented behaviour of one feature, in a scenario with no faults except clock jumps.
// So it can require exact results and deadlines, which the other workloads cannot do during faults.
type Audit struct {
	Name        string
	Checks      string // the behaviour that it verifies, for descriptions
	Needs       Requirement
	MaxDuration time.Duration  // upper bound on its duration
	run         func(*auditor) // nil for a list of steps
}

// A Requirement is a condition on a scenario. Every scenario meets the zero value.
type Requirement struct {
	Text string // describes the condition, such as "client agents"
	met  func(spec.Scenario) bool
}

// Met reports whether a scenario meets the requirement.
func (r Requirement) Met(s spec.Scenario) bool { return r.met == nil || r.met(s) }

var (
	needsAgents = Requirement{"client agents", func(s spec.Scenario) bool { return s.Topology.Agents > 0 }}
	// Beyond 128 members, agents sync with the catalog less often than resyncLimit allows.
	needsSmallPool = Requirement{"client agents, and at most 128 agents in all", func(s spec.Scenario) bool {
		return needsAgents.Met(s) && s.Topology.Servers+s.Topology.Agents <= 128
	}}
	needsServers = Requirement{"three servers or more", func(s spec.Scenario) bool { return s.Topology.Servers >= 3 }}
)

// All lists the audits.
func All() []Audit {
	return []Audit{
		registrationsAudit, antiEntropyAudit, agentPermissionsAudit, eventFiltersAudit, forceLeaveAudit, membersAudit,
		absentNodesAudit, sessionsAudit, tombstonesAudit, externalServicesAudit, compactionAudit, graceAudit,
		restoredLocksAudit, translationAudit, connectionsAudit, equalQueriesAudit, outagesAudit, largeValuesAudit,
	}
}

// Runner is the workload that runs the audits of a scenario, one after the other.
type Runner struct {
	*base.Env
	base.NoResults
	node    *sim.Node
	done    chan struct{}
	running string // the current audit; "" before the first and after the last
}

// New returns the workload that runs the audits of a scenario.
func New(s *base.Env) base.Workload {
	w := &Runner{Env: s}
	if len(s.Plan.Scenario.Workload.Audits) > 0 {
		w.node = s.AddNode("auditor")
		w.done = make(chan struct{})
		s.RestoresPending += restoringAudits(s.Plan.Scenario)
	}
	return w
}

// Describe describes the audits of a scenario in sentences.
func Describe(s spec.Scenario) string {
	var lines []string
	for _, name := range s.AuditNames() {
		lines = append(lines, fmt.Sprintf("The audit %s requires that %s.", name, findAudit(name).Checks))
	}
	return strings.ReplaceAll(strings.Join(lines, "\n"), "`", "")
}

// findAudit returns the audit with the given name, which must exist.
func findAudit(name string) Audit {
	all := All()
	return all[slices.IndexFunc(all, func(a Audit) bool { return a.Name == name })]
}

// Start implements base.Workload. Audits run outside any simulated machine, so that they see undistorted virtual time and
// can restart agents; only their requests run on the auditor's node.
func (w *Runner) Start() []*sim.Node {
	if w.node == nil {
		return nil
	}
	w.node.Boot()
	w.World.Go(func() {
		time.Sleep(Start)
		driver := steps.New(w.Cluster, w.Monitor, w.node)
		for _, w.running = range w.Plan.Scenario.AuditNames() {
			a := &auditor{Env: w.Env, node: w.node, driver: driver, rng: w.World.Stream("audit " + w.running)}
			if run := findAudit(w.running).run; run != nil {
				run(a)
			} else {
				a.err = a.runFile(w.running)
			}
			driver.CloseConns()
			w.recordResult(a.err)
		}
		w.running = ""
		close(w.done)
	})
	return nil
}

// Done returns a channel that is closed when the last audit has ended, or nil if the scenario has no audits.
func (w *Runner) Done() <-chan struct{} { return w.done }

func (w *Runner) recordResult(err error) {
	if err != nil {
		invariant.Audit.Violate(w.World, "%s: %v", w.running, err)
		return
	}
	w.World.Recordf(trace.Op, "auditor", "", "the audit %s passed", w.running)
}

// Settle implements base.Workload.
func (w *Runner) Settle(*verdict.Recovered) {
	if w.running != "" {
		w.recordResult(fmt.Errorf("still running at %v", w.World.Now()))
	}
}
