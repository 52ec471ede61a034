package checker

import (
	"tribune/linearizability"
	"tribune/linearizability/isolation"
)

// Transactions checks a history of interactive transactions. Of each kind it returns the anomaly with the fewest transactions,
// since each takes many lines.
func Transactions(run Run, rules isolation.Rules) (r Result) {
	history := make([]isolation.Txn, len(run.History))
	for i, o := range run.History {
		history[i] = isolation.Txn{
			ID: o.ID, Client: o.Client, Node: o.ServedBy, Session: o.Session,
			Call: o.Call, Return: o.Return, Outcome: o.Outcome, Error: o.Error,
			Steps: o.Steps, Settled: o.Settled,
		}
	}
	result, err := isolation.Check(history, rules)
	if result.Verdict == linearizability.Undecided {
		why := result.Limit
		if err != nil {
			why = err.Error()
		}
		undecided := linearizability.Anomaly{Kind: linearizability.AnomalyKind(linearizability.Undecided), Text: why}
		return Result{Anomalies: []linearizability.Anomaly{undecided}}
	}

	type group struct {
		kind       linearizability.AnomalyKind
		isAccepted bool // so that an accepted anomaly does not hide the others of its kind
	}
	seen := map[group]bool{}
	for _, a := range result.Anomalies {
		g := group{a.Kind, run.Accepts != nil && run.Accepts(a)}
		if !seen[g] {
			seen[g] = true
			r.Anomalies = append(r.Anomalies, a)
		}
	}
	return r
}
