package harness

import (
	"context"
	"fmt"
	"hash/crc32"
	"slices"
	"sync"

	"tribune/sim/nemesis"
	"tribune/sim/runs"
)

// Some of what a run shows is a bug only if nothing in its case excuses it. A proxy may exit since a partition has cost it its
// lease, and a store may drop a write since its clock has jumped. The harness does not guess: runs are deterministic, so it runs
// the case again without the excuse.
//
// The verdict on a run still depends on that run alone. If the second run fails, its case is the finding. So that shrinks and
// replays like any other.

// An excuse is a part of a case that may explain what its run has shown.
type excuse struct {
	name   string // completes "the case without"
	remove func(c *Case)
}

// faultsExcuse is all faults of a case.
func faultsExcuse() excuse {
	return excuse{"faults", func(c *Case) {
		c.Duration.Duration = c.end()
		c.Faults, c.Branches = nil, nil
	}}
}

// disturbancesExcuse is all that can make a correct process give up on another. It leaves the load.
func disturbancesExcuse() excuse {
	return excuse{"faults, stalls, skew and disk latency", func(c *Case) {
		faultsExcuse().remove(c)
		c.Stall.Duration, c.Skew.Duration = 0, 0
		c.Sync.Duration, c.Write.Duration = 0, 0
	}}
}

// hasDisturbances reports whether the environment has something that disturbancesExcuse removes.
func (e Environment) hasDisturbances() bool {
	return max(e.Stall.Duration, e.Skew.Duration, e.Sync.Duration, e.Write.Duration) > 0
}

// clocksExcuse is all that makes the clocks of a system's nodes differ.
func clocksExcuse(s System) excuse {
	others := func(faults []nemesis.Fault) []nemesis.Fault {
		return slices.DeleteFunc(slices.Clone(faults), func(f nemesis.Fault) bool { return s.changesClock(f.Kind) })
	}
	return excuse{"faults and skew of clocks", func(c *Case) {
		c.Skew.Duration = 0
		c.Faults = others(c.Faults)
		c.Branches = slices.Clone(c.Branches)
		for i := range c.Branches {
			c.Branches[i].Faults = others(c.Branches[i].Faults)
		}
	}}
}

// effectsOf returns the effects of a kind of fault.
func (s System) effectsOf(kind string) nemesis.Effects {
	return s.topology().EffectsOf(nemesis.Fault{Kind: kind})
}

func (s System) changesClock(kind string) bool { return s.effectsOf(kind).Any(nemesis.ChangesClock) }

// runWithout runs a case again, without an excuse.
func (all Systems) runWithout(ctx context.Context, c Case, e excuse) (Result, error) {
	e.remove(&c)
	c.generated = true // a trigger may no longer fire
	c.origin = origin{}
	c.binary = ""
	r, err := all.runWithRetry(ctx, c, runs.Options{Passages: maxHits})
	r.isSecond = true
	return r, err
}

// A doubt is what would be a problem of a run, but for an excuse.
type doubt struct {
	kind   string // that of the problem, up to its colon
	cause  string // equal for doubts that probably have the same cause
	excuse excuse
}

// testExcuses takes the result of a case of the search, and returns the one that decides on that case. This is the result of a
// second run if that confirms a doubt.
func (s subject) testExcuses(ctx context.Context, c Case, r Result) (Result, error) {
	for _, d := range s.excuses.due(r) {
		second, err := s.all.runWithout(ctx, r.Case, d.excuse)
		if err != nil {
			return second, s.withAdvice(ctx, second.Case, fmt.Errorf("repeated without %s: %w", d.excuse.name, err))
		}
		// The doubt may have grown into another problem, as an exit does after which its node does not recover.
		if second.fails() && !second.mayLackTime(s.system) {
			r = second
			break
		}
		s.excuses.confirm(r, d.kind)
	}
	if r.isSecond && r.fails() {
		s.excuses.replace(c, r.Case)
	}
	return r, nil
}

// An excuseLog is what the second runs of a search have shown. Parallel runs share it.
type excuseLog struct {
	mu       sync.Mutex
	excused  map[doubtKey]int // the number of second runs that have excused a doubt
	replaced map[string]Case  // by oneLine of a case: that of its second run, which has failed
}

// A doubtKey identifies the doubts that one excuse probably fits. A costly load reaches other code, which may exit with the
// same words.
type doubtKey struct{ kind, cause, loads string }

func (d doubt) key(c Case) doubtKey {
	key := doubtKey{kind: d.kind, cause: d.cause}
	if c.hasCostlyLoad() && !c.hasBursts() {
		c.Once = 0
		key.loads = fmt.Sprint(c.loads())
	}
	return key
}

func newExcuseLog() *excuseLog {
	return &excuseLog{excused: map[doubtKey]int{}, replaced: map[string]Case{}}
}

// due returns the doubts of a run that are worth a second run, at most one of each kind. A program that exits at each fault
// would need one for most cases. So a doubt that was excused before is tested only in some cases. A hash picks those,
// since parallel runs end in any order.
func (l *excuseLog) due(r Result) (due []doubt) {
	const alwaysTested, thenOneIn = 2, 16
	if r.fails() || len(r.doubts) == 0 {
		return nil
	}
	isPicked := crc32.ChecksumIEEE([]byte(oneLine(r.Case)))%thenOneIn == 0
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, d := range r.doubts {
		isTested := isPicked || l.excused[d.key(r.Case)] < alwaysTested
		isNewKind := !slices.ContainsFunc(due, func(other doubt) bool { return other.kind == d.kind })
		if isTested && isNewKind {
			due = append(due, d)
		}
	}
	return due
}

// confirm records that a second run has excused a run's doubts of a kind.
func (l *excuseLog) confirm(r Result, kind string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, d := range r.doubts {
		if d.kind == kind {
			l.excused[d.key(r.Case)]++
		}
	}
}

func (l *excuseLog) replace(c, second Case) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.replaced[oneLine(c)] = second
}

// caseOfFailure returns the case whose own run has the problem that the search has found for c.
func (l *excuseLog) caseOfFailure(c Case) Case {
	l.mu.Lock()
	defer l.mu.Unlock()
	if second, ok := l.replaced[oneLine(c)]; ok {
		return second
	}
	return c
}

// addDoubt adds a doubt to the result, unless that has one with the same cause.
func (r *Result) addDoubt(d doubt) {
	if !slices.ContainsFunc(r.doubts, func(old doubt) bool { return old.kind == d.kind && old.cause == d.cause }) {
		r.doubts = append(r.doubts, d)
	}
}
