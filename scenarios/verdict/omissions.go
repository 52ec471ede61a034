package verdict

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tribune/impl/text"
	"tribune/linearizability"
	"tribune/scenarios/internal/invariant"
	"tribune/scenarios/spec"
	"tribune/sim/exercise"
)

// qualify adds to the texts of those checks that hold what they have left out.
func (r *Result) qualify(omission string, checks ...string) {
	for i, v := range r.Verdicts {
		if v.Got == spec.Holds && slices.Contains(checks, v.Check) {
			r.Verdicts[i].Text = strings.TrimPrefix(v.Text+"; "+omission, "; ")
		}
	}
}

// reportStaleReads says that the check linearizable has left out stale reads. That is a gap if they are the reads that
// the scenario is about, and not just those of some watchers.
func (r *Result) reportStaleReads(s spec.Scenario) {
	count := 0
	for _, o := range r.History {
		if o.Kind == linearizability.Get && o.Mode == "stale" && o.Outcome == linearizability.OK {
			count++
		}
	}
	if count == 0 || s.Checks.Linearizable == spec.Either {
		return
	}
	reads := text.Count(count, "stale read")
	r.qualify(reads+" left out", "linearizable")
	if s.Workload.Reads == "stale" {
		r.Exercised.Add(exercise.Warning, s.Allow.Unchecked,
			"not checked: the linearizability of %s, which that mode does not promise; see sequential and staleness", reads)
	}
}

// reportLosses says what the checks have left out because an operator may have lost writes.
func (r *Result) reportLosses(allow exercise.Allow) {
	if len(r.Losses) == 0 {
		return
	}
	seconds := func(d time.Duration) string { return fmt.Sprintf("%.1f s", d.Seconds()) }
	var spans []string
	for _, l := range r.Losses {
		spans = append(spans, seconds(l.From)+" to "+seconds(l.To))
	}
	periods := strings.Join(slices.Compact(spans), ", ")
	r.qualify(periods+" left out", "linearizable", "sequential", "staleness", "durable")
	r.qualify("only until "+seconds(r.firstLoss()), "transactions", "locks")
	r.qualify("only until writes may have been lost", "exclusive")
	r.qualify("some only until writes may have been lost", "invariants")
	r.Exercised.Add(exercise.Warning, allow.Unchecked,
		"not checked: the writes from %s, which an operator's restore, recovery or bootstrap may have lost, or an "+
			"agent's move to another cluster; nor, from then on, transactions, locks, fuzzers, "+
			"reads that are not consistent, and %d or more invariants",
		periods, len(invariant.OfKeptWrites()))
}
