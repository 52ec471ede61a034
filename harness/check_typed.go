package harness

import (
	"slices"
	"time"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
)

// checkTyped checks the history of a system with a typedWorkload. It reports whether the system's data is consistent; if
// it is not, a comparison of the nodes would mistake one that has diverged for one that lags.
func (r *Result) checkTyped(s System, w typedWorkload) (anomalies []linearizability.Anomaly, consistent bool) {
	result := w.check(checker.Run{
		History: r.detailedHistory(),
		Accepts: func(a linearizability.Anomaly) bool { return s.judge(anomalyProblem(a)).isAccepted() },
		Faults:  r.disturbances(s),
		Pauses:  r.clientPauses(),
		Clocks:  r.clocks(),
		Settle:  s.Settle,
	})
	if len(r.observed.Overdue) == 0 { // otherwise that says why a final read is missing
		r.weakened = result.Weakened
	}
	return result.Anomalies, !result.Contradictory
}

// detailedHistory returns the history with the details of its operations.
func (r *Result) detailedHistory() []checker.Op {
	details := map[opKey][]checker.Detail{}
	for _, d := range r.observed.Details {
		details[d.Of] = append(details[d.Of], d.Detail)
	}
	history := make([]checker.Op, len(r.History))
	for i, o := range r.History {
		history[i].Op = o
		if waiting := details[keyOf(o)]; len(waiting) > 0 {
			history[i].Detail, details[keyOf(o)] = waiting[0], waiting[1:]
		}
	}
	return history
}

// faultPeriod returns the period of a fault that began and ended at given times; until is 0 if its end was not recorded.
func (r *Result) faultPeriod(at, until time.Duration) checker.Period {
	if until == 0 {
		until = max(at, r.Healed)
	}
	return checker.Period{From: at, Until: until}
}

// disturbances returns the periods of the faults and of the nodes' own exits, each with the time to recover from it.
func (r *Result) disturbances(s System) (all []checker.Period) {
	for _, f := range r.Faults {
		period := r.faultPeriod(f.At, f.Until)
		period.Until += s.Settle
		all = append(all, period)
	}
	for _, e := range r.Ends {
		all = append(all, checker.Period{From: e.At, Until: e.At + restartDelay + s.Settle})
	}
	return all
}

// clientPauses returns the pauses of the holders of locks, and those that faults have caused.
func (r *Result) clientPauses() []checker.Pause {
	all := slices.Clone(r.observed.Pauses)
	for _, f := range r.Faults {
		for client := 1; client <= r.Case.Clients; client++ {
			if f.Kind == "pause" && slices.Contains(f.Nodes, clientName(client)) {
				all = append(all, checker.Pause{Client: client, Period: r.faultPeriod(f.At, f.Until)})
			}
		}
	}
	return all
}

// clocks returns the deviations of the nodes' clocks.
func (r *Result) clocks() checker.Clocks {
	clocks := checker.Clocks{Skew: r.Case.Skew.Duration}
	for _, f := range r.Faults {
		switch f.Kind {
		case "clock-jump":
			clocks.Jumps = append(clocks.Jumps, checker.Jump{At: f.At, By: f.By})
		case "clock-drift":
			clocks.Drifts = append(clocks.Drifts, checker.Drift{Period: r.faultPeriod(f.At, f.Until), Rate: f.Rate})
		}
	}
	return clocks
}
