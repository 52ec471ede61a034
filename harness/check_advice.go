package harness

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"tribune/harness/internal/checker"
	"tribune/internal/text"
	"tribune/sim/nemesis"
)

// orderedHint follows a problem in a run in which a power failure undid a change of a directory.
const orderedHint = "note: a power failure undid a change of a directory that was not synced, as POSIX allows. " +
	"ext4 keeps such a change once a file is synced; to rely on that, set Disk.Ordered in the System"

// timedLoopHint follows the error of a loop that works until some time has passed. No rule can give such a loop its time:
// it reads the clock exactly like a cheap loop with a timeout, which would then fail.
const timedLoopHint = `Computation takes no virtual time. If this loop works until some time has passed, switch it off, or let each step take up to 1 ms.
  Add to a case: compute: 1ms
  Add to the Search: Bounds: harness.Bounds{Compute: [2]time.Duration{time.Millisecond, time.Millisecond}}`

// A remedy is a change of the System that a hint suggests. The zero value changes nothing.
type remedy struct {
	Ordered bool
	Settle  time.Duration
}

func (s System) with(change remedy) System {
	s.Disk.Ordered = s.Disk.Ordered || change.Ordered
	s.Settle = max(s.Settle, change.Settle)
	return s
}

// excuse returns the settings that a remedy changes, as an excuse.
func (change remedy) excuse() excuse {
	return excuse{"the settings of the System", func(c *Case) { c.remedy = change }}
}

// testAdvice runs the case of a finding with each remedy that its description suggests, and withdraws those that do not help.
// It also runs the case without its faults. Advice stays if its run has no result, as at the end of ctx.
func (all Systems) testAdvice(ctx context.Context, s System, r *Result) {
	problemWithout := func(e excuse) string {
		second, err := all.runWithout(ctx, r.Case, e)
		if err != nil {
			return ""
		}
		return second.Problem
	}

	if r.observed.LostNames && problemWithout(remedy{Ordered: true}.excuse()) != "" {
		r.observed.LostNames = false
		r.notes = append(r.notes, "the case also fails if directories behave as on ext4")
	}
	generous := max(4*s.Settle, 5*time.Minute)
	suggestsOnlySettle := r.reported.mayBeLate && !r.observed.LacksLeaseTime
	if suggestsOnlySettle && problemWithout(remedy{Settle: generous}.excuse()) != "" {
		r.withdraw(checker.SettleHint)
		r.notes = append(r.notes, fmt.Sprint("the case also fails with a Settle of ", generous))
	}
	if len(r.Faults) == 0 {
		return
	}
	if problem := problemWithout(faultsExcuse()); problem != "" {
		problem = strings.ReplaceAll(problem, checker.SettleHint, "") // it is untested for that run
		r.notes = append(r.notes, "the case also fails without faults: "+text.Shorten(problem))
	}
}

// withdraw removes a hint from the texts of the problems.
func (r *Result) withdraw(hint string) {
	r.Problem = strings.ReplaceAll(r.Problem, hint, "")
	for i := range r.Problems {
		r.Problems[i].Text = strings.ReplaceAll(r.Problems[i].Text, hint, "")
	}
	for i := range r.Anomalies {
		r.Anomalies[i].Text = strings.ReplaceAll(r.Anomalies[i].Text, hint, "")
	}
}

// clockNotes describes the clocks that have jumped, and not back.
func (r Result) clockNotes() (notes []string) {
	offsets := map[string]time.Duration{}
	for _, f := range r.Faults {
		if f.IsPermanent() {
			for _, node := range f.Nodes {
				offsets[node] += f.By
			}
		}
	}
	for _, node := range slices.Sorted(maps.Keys(offsets)) {
		switch offset := offsets[node].Round(time.Millisecond); {
		case offset > 0:
			notes = append(notes, fmt.Sprintf("the clock of %s is still %v ahead after the faults", node, offset))
		case offset < 0:
			notes = append(notes, fmt.Sprintf("the clock of %s is still %v behind after the faults", node, -offset))
		}
	}
	return notes
}

// boltHint follows a problem in a run in which the power has failed, and a crash has interrupted bbolt.
const boltHint = "a power failure can damage the file of bbolt after an interrupted or failed commit; " +
	"Tribune's docs/results/bugs-found.md#durability-pitfalls has the remedy"

// libraryNotes returns the hints on pitfalls that most users of a library meet.
func (r Result) libraryNotes() []string {
	hasLostPower := slices.ContainsFunc(r.Faults, func(f nemesis.FaultRecord) bool { return f.Kind == "power" })
	hasInterruptedBolt := slices.ContainsFunc(r.Kills, func(k Kill) bool {
		return !slices.Contains(r.agents, k.Node) && strings.Contains(strings.Join(k.Files, "\n"), " bbolt.")
	})
	if hasLostPower && hasInterruptedBolt {
		return []string{boltHint}
	}
	return nil
}
