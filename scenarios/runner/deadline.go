package runner

import (
	"time"

	"tribune/scenarios/workload/deadline"
)

// fixedWaits is more than all waits of a recovery that no key of a scenario sets, such as those for restores to end, for
// programs to get their locks, and for the idle catalog.
const fixedWaits = 10 * time.Minute

// withDeadline runs all that follows the fault phase. phases must call r.deadline.Begin before each wait. If they overrun
// the deadline, the result says so.
func (r *run) withDeadline(phases func()) {
	c := r.cluster
	clients := max(len(c.World.Nodes())-len(r.plan.MemberNames()), 0)
	stopTime := 2 * c.RecoveryTimeout() // see cluster.Cluster.StopClient
	err := deadline.Run(fixedWaits+time.Duration(clients)*stopTime, func(d *deadline.Deadline) {
		r.deadline = d
		phases()
	})
	if err == nil {
		return
	}
	r.result.Overdue = err.Error()
	if !c.Closed() {
		c.Close()
		r.monitor.Report(&r.result) // it waits for no agent
	}
	r.result.Leaders = r.monitor.Leaders() // the tour may have added some
	r.result.Depositions = r.monitor.Depositions()
}

// workloadLimit returns the time for which one pass over the workloads may wait by the scenario's limits.
func (r *run) workloadLimit() time.Duration {
	l := r.plan.Scenario.Recovery
	return l.Write.Duration + l.Converge.Duration + l.Lock.Duration + l.Services.Duration + l.Events.Duration + l.Members.Duration
}
