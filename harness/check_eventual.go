package harness

import (
	"slices"
	"time"

	"tribune/harness/internal/checker"
	"tribune/sim/nemesis"
)

// converges reports whether the nodes may return old values, and are compared after the faults.
func (c Consistency) converges() bool { return c == Eventual || c == Durable }

// checkEventual is the default check for the consistencies Eventual and Durable.
func (r *Result) checkEventual(s System) error {
	run := checker.EventualRun{
		History:    r.History,
		Generated:  r.history().generated(),
		AtEnd:      r.observed.AtEnd,
		Healed:     r.Healed,
		HasCluster: s.cluster.exists(),
	}
	if err := validateHistory(run.Generated); err != nil {
		return err
	}
	if s.Consistency == Durable {
		down := s.Allow.Union(r.Case.Allow).Down
		afterFaults, atEnd := r.observed.AfterFaults.WithoutFailuresOf(down), run.AtEnd.WithoutFailuresOf(down)
		return r.adoptAnomalies(s, checker.Durable(run, afterFaults, atEnd))
	}

	anomalies := checker.Eventual(run)
	dropped := checker.DroppedWrites(run, r.lastEnds())
	switch {
	case run.HasCluster || len(dropped) == 0: // with a cluster, the check above demands more
	case len(s.serving()) < len(s.Nodes): // a proxy may have read from one replica, and written to another
	case r.hadExactClocks(s):
		anomalies = append(anomalies, dropped...)
	case !s.judge(anomalyProblem(dropped[0])).isAccepted(): // the store may resolve conflicts by wall clocks
		r.addDoubt(doubt{kind: KindLostWrite, excuse: clocksExcuse(s)})
	}
	return r.adoptAnomalies(s, anomalies)
}

// hadExactClocks reports whether the run has had nothing that clocksExcuse removes.
func (r *Result) hadExactClocks(s System) bool {
	changesClock := func(f nemesis.FaultRecord) bool { return s.changesClock(f.Kind) }
	return r.Case.Skew.Duration == 0 && !slices.ContainsFunc(r.Faults, changesClock)
}

// lastEnds returns, by node, when its last process has ended by itself.
func (r *Result) lastEnds() map[string]time.Duration {
	ends := map[string]time.Duration{}
	for _, e := range r.Ends {
		if !e.Stopped {
			ends[e.Node] = e.At
		}
	}
	return ends
}
