package harness

import (
	"fmt"
	"slices"
	"strings"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
)

// diagnose returns the problem of a run in which no operation succeeded after the faults, with the reason as far as it is known.
func (r *Result) diagnose(s System) Problem {
	ops := r.history().afterFaults()
	text := fmt.Sprintf("no operation succeeded after the faults ended (%d tried)", len(ops))
	text += r.describeEnds()
	if r.observed.Loopback != "" {
		text += "; " + r.observed.Loopback
	}
	asked := "" // the node of the last operation
	if n := len(ops); n > 0 {
		text += fmt.Sprintf("; the last operation failed with: %s", ops[n-1].Error)
		asked = ops[n-1].ServedBy
	}
	hasWorked := slices.ContainsFunc(r.History, func(o linearizability.Op) bool { return o.Outcome == linearizability.OK })
	if !hasWorked {
		text += "; none has ever succeeded" + r.adviseOnSetup(s, asked)
	}
	isOverdue := len(r.observed.Overdue) > 0
	switch {
	case isOverdue:
		text += "; then " + r.observed.Overdue[0].Text // which names the settings itself
	case hasWorked:
		text += checker.SettleHint
	}
	p := newProblem(KindNothingWorks, text)
	p.mayBeLate = isOverdue || hasWorked
	return p
}

// adviseOnSetup returns a clause that names the part of the test to check, given the final state of a node that has never
// served an operation.
func (r *Result) adviseOnSetup(s System, node string) string {
	const settings = "the Args, Env and Files of its sim.Main"
	i := slices.IndexFunc(r.observed.Health, func(h health) bool { return h.Node == node })
	if i < 0 {
		return ""
	}
	switch h := r.observed.Health[i]; {
	case len(h.Listeners) > 0 && !slices.ContainsFunc(h.Listeners, isReachable):
		return fmt.Sprintf(": let %s listen on all addresses, through %s", node, settings)
	case len(h.Listeners) > 0:
		return fmt.Sprintf(", and %s listens on %s: check the port and the requests of the Workload or of Do",
			node, strings.Join(h.Listeners, ", "))
	case !h.Running || h.At-h.Started < restartDelay: // its processes keep exiting
		return fmt.Sprintf(", and %s does not keep running: check %s", node, settings)
	case s.cluster.exists():
		return fmt.Sprintf(", and %s runs, but listens on no TCP port: check %s; if the program has no port, "+
			"remove Workload, Generate, Do and Anomalies from the System", node, settings)
	}
	return fmt.Sprintf(", and %s runs, but listens on no TCP port: check %s", node, settings)
}

// describeEnds returns clauses about the processes that ended on their own, or "" if there are none. It leaves out those
// that were asked to stop: many programs then exit with an error, which explains nothing.
func (r *Result) describeEnds() (text string) {
	ends := slices.DeleteFunc(slices.Clone(r.Ends), func(e End) bool { return e.Stopped })
	if n := len(ends); n > 0 {
		text = fmt.Sprintf("; processes that ended with an error: %d, most recently on %s with: %s", n, ends[n-1].Node, ends[n-1].Text)
	}
	if r.observed.LastExit != "" {
		text += "; " + r.observed.LastExit
	}
	return text
}
