package harness

import (
	"context"
	"fmt"
	"slices"

	"tribune/linearizability"
)

// A case with bursts, or a shrunk one, can end before a correct program has begun to serve. So if such a case may only lack time,
// it fails only if it also fails at full length.

// runLongEnough runs a case that may be shorter than the system's Duration. If it returns the result of the case at full length,
// that passes, or has another problem, for which the short one had no time.
func (s subject) runLongEnough(ctx context.Context, c Case) (Result, error) {
	r, err := s.run(ctx, c)
	if err != nil || !r.mayLackTime(s.system) {
		return r, err
	}
	long, err := s.all.runWithout(ctx, c, s.system.brevityExcuse())
	if err != nil { // the advice that follows has the short case
		return long, fmt.Errorf("repeated with the duration %v and %d clients: %w", long.Case.Duration, long.Case.Clients, err)
	}
	if long.reported.Kind == r.reported.Kind {
		return r, nil
	}
	return long, nil
}

// brevityExcuse is that a case is shorter, or has fewer clients, than the system asks for.
func (s System) brevityExcuse() excuse {
	return excuse{"its brevity", func(c *Case) {
		c.Duration.Duration = s.Duration
		c.Clients = max(c.Clients, s.Clients)
	}}
}

// mayLackTime reports whether a run may have failed only because it is too short.
func (r *Result) mayLackTime(s System) bool {
	if !r.fails() || r.Case.Duration.Duration >= s.Duration {
		return false
	}
	return !slices.ContainsFunc(r.Problems, r.needsNoTime) && !r.servedBeforeHealing(s)
}

// needsNoTime reports whether a problem fails a run of any length: a panic, an exit, a violation, or a wrong response.
func (r *Result) needsNoTime(p Problem) bool {
	switch {
	case p.isAccepted():
		return false
	case p.finding.Kind != "" || p.Kind == KindNotLinearizable:
		return true
	}
	return p.anomaly != nil && !p.mayBeLate
}

// servedBeforeHealing reports whether the system has begun to serve before the faults ended. It has not if it has only
// served some kinds of operations, such as reads, and refused another again and again.
func (r *Result) servedBeforeHealing(s System) bool {
	const conclusive = 5 // attempts; a fault may explain fewer
	failures := map[linearizability.Kind]int{}
	worked := map[linearizability.Kind]bool{}
	for _, o := range r.opsThatMustWork(s) {
		if succeeded(o) {
			worked[o.Kind] = true
		} else {
			failures[o.Kind]++
		}
	}
	for kind, n := range failures {
		if n >= conclusive && !worked[kind] {
			return false
		}
	}
	return len(worked) > 0
}
