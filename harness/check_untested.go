package harness

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"tribune/internal/text"
	"tribune/linearizability"
	"tribune/sim/exercise"
	"tribune/sim/exercise/untested"
	"tribune/sim/nemesis"
)

// ErrUntested means that a search has found nothing in ten or more cases without a costly load, but that none of its runs has
// checked something that the System describes. The error says what, and has the line that accepts it.
var ErrUntested = errors.New("the search has tested too little")

// minCasesForGoals is the number of cases from which a search must reach each goal. Goals are often rare.
const minCasesForGoals = 100

// untestedError returns the error of a search whose cases all have some gaps, or nil if there are none.
func untestedError(system string, cases int, gaps []untested.Gap) error {
	if len(gaps) == 0 {
		return nil
	}
	var list strings.Builder
	for _, g := range gaps {
		fmt.Fprintf(&list, "\n%s\n%s%s", g.Text, acceptPrefix, g.Accept)
	}
	return fmt.Errorf("%s: %w in %s:%s", system, ErrUntested, text.Count(cases, "case"), &list)
}

// searchGaps returns what the run has not checked, although at least one run of a search must. A single case need not.
// It leaves out the gaps that System.Accept accepts, and returns their entries.
func (r *Result) searchGaps(s System) (gaps []untested.Gap, accepted []Accepted) {
	// A standby may well be down or deaf at the end of each run.
	mayBeStandby := func(g exercise.Gap) bool { return signature(g.Text) == KindNoRecovery }
	all := slices.Concat(
		slices.DeleteFunc(slices.Clone(r.Exercised.Gaps), mayBeStandby),
		r.observed.Gaps, r.faultGaps(s), r.historyGaps(s), r.nodeGaps(s), r.goalGaps(s),
	)
	for _, g := range exercise.Warnings(all) {
		if p := s.judge(textProblem(g.Text)); p.isAccepted() {
			accepted = append(accepted, p.Accepted)
		} else {
			gaps = append(gaps, g)
		}
	}
	return gaps, accepted
}

// faultGaps returns a gap if the system asks for faults, but the run has had none with an effect.
func (r *Result) faultGaps(s System) []exercise.Gap {
	hadEffect := slices.ContainsFunc(r.Faults, func(f nemesis.FaultRecord) bool { return f.NoEffect == "" })
	if hadEffect || len(s.Faults.Kinds) == 0 || s.Allow.MissedFaults {
		return nil
	}
	g := newGap(exercise.Warning, "no fault had an effect: check the Kinds, Targets and Triggers of Faults")
	g.Accept = allowMissedFaults
	return []exercise.Gap{g}
}

// historyGaps returns the gaps of a history that the check could hardly have rejected.
func (r *Result) historyGaps(s System) (gaps []exercise.Gap) {
	var metFaults, isRefutable bool
	for _, o := range r.History {
		if o.Outcome == linearizability.OK {
			metFaults = metFaults || o.Return < r.Healed
			isRefutable = isRefutable || o.Kind == linearizability.Get && o.Found || isConditional(o)
		}
	}
	if !metFaults && len(s.Faults.Kinds) > 0 {
		gaps = append(gaps, newGap(exercise.Warning, "no operation succeeded before the faults ended: raise Duration, which is %v", r.Case.end()))
	}
	_, isTyped := s.Workload.(typedWorkload)
	hasOtherCheck := isTyped || s.Check != nil || s.Anomalies != nil || s.Invariants != nil || len(s.Exclusive) > 0
	if !isRefutable && !hasOtherCheck {
		gaps = append(gaps, newGap(exercise.Warning, KindNoValue+": the check cannot fail unless Generate writes keys and reads them"))
	}
	return gaps
}

// nodeGaps returns a gap for each serving node that has never served.
func (r *Result) nodeGaps(s System) (gaps []exercise.Gap) {
	ops := r.history().generated()
	for _, node := range s.serving() {
		symptom := r.whyNeverServed(s, node, ops)
		if symptom == "" || slices.Contains(s.Allow.Down, node) {
			continue
		}
		g := newGap(exercise.Warning, KindNeverServes+": %s; Serving lists the nodes that clients ask", symptom)
		g.Subject, g.Accept = KindNeverServes+": "+node, allowDown(node)
		gaps = append(gaps, g)
	}
	return gaps
}

// whyNeverServed describes a node that has served none of ops. It returns "" for any other node, and for one that may be a standby,
// since it responds with a refusal.
func (r *Result) whyNeverServed(s System, node string, ops []linearizability.Op) string {
	ops = s.askedOf(node, ops)
	if len(ops) == 0 {
		// With the test's own Generate, clients stay with a node that responds, so a few runs never ask the broken one. They must
		// not excuse it. But the test may spare a node on purpose, or have too few clients to ask each in most runs.
		if r.observed.ChoosesNodes || r.Case.Clients < len(s.serving()) {
			return ""
		}
		return "no client asked " + node
	}
	last := ops[len(ops)-1]
	isSilent := s.timedOut(last) || strings.Contains(last.Error, syscall.ECONNREFUSED.Error())
	mayBeStandby := !isSilent && !s.separatesKeys // a node with keys of its own is none
	if mayBeStandby || slices.ContainsFunc(ops, succeeded) {
		return ""
	}
	return fmt.Sprintf("the last %s at %s failed with: %s", last.Kind, node, last.Error)
}

// goalGaps returns a gap for each of System.Goals that the run has not reached.
func (r *Result) goalGaps(s System) (gaps []exercise.Gap) {
	for _, goal := range s.Goals {
		if r.Goals[goal.Name] {
			continue
		}
		name := strconv.Quote(goal.Name)
		g := newGap(exercise.Warning, KindUnreachedGoal+": %s", name)
		g.Subject, g.MinRuns, g.AnyRun = g.Text, minCasesForGoals, true
		g.Accept = fmt.Sprintf("Accept: []harness.Accepted{{Kind: harness.KindUnreachedGoal, Text: %#q, Reason: \"...\"}}", name)
		gaps = append(gaps, g)
	}
	return gaps
}
