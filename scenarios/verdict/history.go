package verdict

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"tribune/linearizability"
	"tribune/linearizability/versions"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/clocks"
	"tribune/scenarios/verdict/outage"
)

// linearizable checks writes and reads, except reads in stale mode, which need not be linearizable.
func (r *Result) linearizable(expected string) {
	checked := slices.DeleteFunc(slices.Clone(r.keptHistory()), func(o linearizability.Op) bool {
		return o.Kind == linearizability.Get && o.Mode == "stale"
	})
	result := linearizability.Check(checked, linearizability.DefaultBudget)
	text := fmt.Sprintf("%d operations", result.Ops)
	if len(result.Keys) > 0 {
		text += ", not linearizable: " + strings.Join(result.Keys, ", ")
	}
	if len(result.Relaxed) > 0 {
		text += fmt.Sprintf(" (refused CAS on %s not checked: the search took too long)",
			strings.Join(result.Relaxed, ", "))
		r.Weakened = append(r.Weakened, "linearizable")
	}
	anomalies := linearizability.Explain(checked, result, explainLimit)
	if result.Verdict == linearizability.Violated {
		r.Picture = result.Focus(checked, anomalies, explainLimit).Visualization()
	}
	r.verdict("linearizable", expected, string(result.Verdict), text, anomalies...)
}

// versions checks the properties that need no search: the order of reads, their age, and the durability of
// acknowledged writes.
func (r *Result) versions(s spec.Scenario) {
	c := s.Checks
	history := r.keptHistory()
	r.problems("sequential", c.Sequential, "", versions.Order(history))
	var modes []string
	for _, mode := range slices.Sorted(maps.Keys(r.Figures.Staleness)) {
		modes = append(modes, fmt.Sprintf("%s: %v", mode, r.Figures.Staleness[mode]))
	}
	r.problems("staleness", c.Staleness, strings.Join(modes, "; "), versions.TooOldBy(history, r.ageLimit(s)))
	r.durable(c.Durable, history)
}

// ageLimit returns the function that converts the age which a stale read reports, plus checks.lag, to true time.
func (r *Result) ageLimit(s spec.Scenario) func(linearizability.Op, time.Duration) time.Duration {
	servers := s.ServersOf(0)
	anyServer := clocks.Of(s, r.Faults, servers...)
	return func(read linearizability.Op, reported time.Duration) time.Duration {
		reporter := anyServer // a client agent does not say which server it has asked
		if slices.Contains(servers, read.ServedBy) {
			reporter = clocks.Of(s, r.Faults, read.ServedBy)
		}
		sinceContact := reporter.Longest(reported, read.Call)
		// The leader of that contact may have been deposed, and have counted its lease on its own clock.
		return sinceContact + anyServer.Longest(s.Checks.Lag.Duration, read.Call-sinceContact)
	}
}

// transactions checks transactions, each group of keys separately.
func (r *Result) transactions(expected string) {
	history := r.keptTransactions()
	result := linearizability.CheckTxns(history, linearizability.DefaultBudget)
	anomalies := linearizability.ExplainTxns(history, result, explainLimit)
	r.object("transactions", expected, fmt.Sprintf("%d transactions", result.Ops), result, anomalies)
}

// locks checks the lock and the sessions of its contenders.
func (r *Result) locks(expected string) {
	history := r.keptLockHistory()
	result := linearizability.CheckLock(history, linearizability.DefaultBudget)
	anomalies := linearizability.ExplainLock(history, result, explainLimit)
	r.object("locks", expected, fmt.Sprintf("%d operations", result.Ops), result, anomalies)
}

// writes returns the return times of successful KV writes, including CAS operations whose comparison failed.
func (r *Result) writes() (times []time.Duration) {
	for _, o := range r.History {
		if o.Kind != linearizability.Get && o.Outcome == linearizability.OK {
			times = append(times, o.Return)
		}
	}
	return times
}

// attempts returns the call and return times of all KV writes, successful or not.
func (r *Result) attempts() (times []outage.Span) {
	for _, o := range r.History {
		if o.Kind != linearizability.Get {
			times = append(times, outage.Span{From: o.Call, To: o.Return})
		}
	}
	return times
}
