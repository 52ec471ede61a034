package harness

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"tribune/harness/internal/checker"
	"tribune/internal/text"
	"tribune/linearizability"
	"tribune/sim/exercise"
	"tribune/sim/runs"
)

// A correct program may refuse a load, or be too slow for it. So if a case fails only in such a way, its load runs again without
// faults. If the program does not serve it then either, the search warns and goes on without that load. Lost or wrong data is
// always a finding: no run can tell a limit by design from a bug, so the finding names the line that leaves the load out.

// isOverload reports whether a problem may only mean that a program refuses a load, or is too slow for it.
func (r Result) isOverload(p Problem) bool {
	switch p.Kind {
	case KindNoRecovery, KindNothingWorks: // a process that cannot start again has lost its data
		return !slices.ContainsFunc(r.health, health.crashLoops)
	case KindKeepsFailing: // and so has one that serves, but no longer gives the data out
		return !slices.ContainsFunc(r.overdue, r.isAboutReading)
	case KindVacantRole, KindWeakened, KindUndecided, KindLagsAfterFaults, KindLagsInTheEnd, KindNoResponseInTheEnd:
		return true
	}
	return false
}

// isAboutReading reports whether an anomaly of the final phase concerns an operation that returns data.
func (r Result) isAboutReading(a linearizability.Anomaly) bool {
	kind := r.History[a.Ops[0]].Kind
	return kind == linearizability.Get || kind == checker.Dequeue
}

// isOnlyOverloaded reports whether a run shows nothing else than the problems of isOverload. It also makes the checks that those
// problems have cut short.
func (r Result) isOnlyOverloaded(s System) bool {
	r.Problems = slices.Clone(r.Problems)
	for _, g := range r.observedGaps {
		if g.Severity == exercise.Failure {
			r.add(s.judge(textProblem(g.Text)))
		}
	}
	if r.stalled() {
		if w, isTyped := s.Workload.(typedWorkload); isTyped {
			anomalies, _ := r.checkTyped(s, w)
			r.addAnomalies(s, anomalies)
		} else if r.checkHistory(s) != nil {
			return false
		}
	}
	return !slices.ContainsFunc(r.Problems, func(p Problem) bool { return !p.isAccepted() && !r.isOverload(p) })
}

// A loadTrial adds one load to a case without faults.
type loadTrial struct {
	load Hazard
	add  func(control *Case)
}

// loadTrials returns a trial for each load of a case. They double what they can, since the case may have stayed near a limit.
func (s System) loadTrials(c Case) (trials []loadTrial) {
	add := func(applies bool, load Hazard, add func(*Case)) {
		if applies {
			trials = append(trials, loadTrial{load, add})
		}
	}
	add(c.Once > 0, OldData, func(control *Case) { control.Once = min(2*c.Once, s.maxOnce()) })
	add(c.Size > 0, LargeValues, func(control *Case) { control.Size = min(2*c.Size, s.loads.maxValueSize) })
	add(c.Writes > 0, ManyWrites, func(control *Case) { control.Writes = c.Writes })
	add(c.isStretched(), LongRuns, func(control *Case) { control.Duration, control.Stretch = c.Duration, c.Stretch })
	return trials
}

// blamesLoad reports whether a case has failed only because its load is more than the program bears even without faults. The
// search then goes on without that load. r and err are the result of the case.
func (s subject) blamesLoad(ctx context.Context, c Case, r Result, err error) bool {
	isSuspect := err != nil || r.fails() && r.isOnlyOverloaded(s.system)
	if !c.hasLoad() || !isSuspect || ctx.Err() != nil {
		return false
	}
	control := Case{System: c.System, Seed: c.Seed, Clients: c.Clients, Surroundings: c.Surroundings, generated: true}
	if !c.isStretched() {
		control.Duration = c.Duration
	}
	if r, err := s.all.runWithRetry(ctx, control, runs.Options{}); err != nil || r.fails() { // it needs no load to fail
		return false
	}
	for _, trial := range s.system.loadTrials(c) {
		trial.add(&control)
		r, err := s.all.runWithRetry(ctx, control, runs.Options{})
		switch {
		case ctx.Err() != nil:
			return false
		case err != nil:
			s.leaveOut(trial.load, control, err.Error())
			return true
		case !r.fails():
		case r.isOnlyOverloaded(s.system):
			s.leaveOut(trial.load, control, r.Problem)
			return true
		default: // the load has damaged data
			return false
		}
	}
	return false
}

// leaveOut makes the search go on without a load, for which a case without faults has a problem.
func (s subject) leaveOut(load Hazard, control Case, problem string) {
	s.loads.drop(load)
	warningText := fmt.Sprintf("the search has left out %s, with which the program fails even without faults: %s. "+
		"That is a bug, unless the program has such a limit; then add to the Search: %s; %v",
		load, shorten(problem), s.bounds.excludeLine(load), saveCase(s.dir, control, "load", "This case fails without faults."))
	s.progress.noteLeftOut(load, warning{text: warningText, seed: control.Seed})
}

// excludeLine returns the field of a Search that leaves out loads, besides the hazards that b excludes.
func (b Bounds) excludeLine(loads ...Hazard) string {
	var constants []string
	for _, h := range Hazards() {
		if !b.includes(h) || slices.Contains(loads, h) {
			constants = append(constants, "harness."+h.constant())
		}
	}
	return fmt.Sprintf("Bounds: harness.Bounds{Exclude: []harness.Hazard{%s}}", strings.Join(constants, ", "))
}

// constant returns the name of a hazard in Go.
func (h Hazard) constant() (name string) {
	for word := range strings.FieldsSeq(string(h)) {
		name += strings.ToUpper(word[:1]) + word[1:]
	}
	return name
}

// sameLimit returns, for a load, the other one that the same limit of a program would fail next. Both kinds of writing fill a capacity,
// and long runs outlast the lifetime of any key.
func sameLimit(load Hazard) Hazard {
	switch load {
	case LargeValues:
		return ManyWrites
	case ManyWrites:
		return LargeValues
	}
	return LongRuns
}

// loadHint returns the note that follows a finding with a load, or "".
func (s System) loadHint(c Case, b Bounds) string {
	var loads []Hazard
	var descriptions []string
	for _, trial := range s.loadTrials(c) {
		loads = append(loads, trial.load, sameLimit(trial.load))
		descriptions = append(descriptions, s.describeLoad(c, trial.load))
	}
	if len(loads) == 0 {
		return ""
	}
	return fmt.Sprintf("note: this case has %s.\n"+
		"  If the program has a lower limit by design, such as a lifetime, a capacity or a longest outage,\n"+
		"  add to the Search: %s\n", strings.Join(descriptions, ", "), b.excludeLine(loads...))
}

func (s System) describeLoad(c Case, load Hazard) string {
	switch {
	case load == LargeValues:
		return "values of up to " + formatBytes(c.Size)
	case load == ManyWrites:
		return text.Count(c.Writes, "further write")
	case load == LongRuns:
		return fmt.Sprint("a duration of ", c.Duration)
	case s.loads.old == oldMessages:
		return "a backlog of " + text.Count(c.Once, "message")
	case s.loads.old == oldLock:
		return "a lock that is held throughout"
	}
	return text.Count(c.Once, "old key")
}
