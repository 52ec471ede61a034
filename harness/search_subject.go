package harness

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"tribune/harness/internal/hazard"
	"tribune/sim"
	"tribune/sim/casefile"
	"tribune/sim/explore"
	"tribune/sim/nemesis"
)

// subject adapts a system to explore.Subject.
type subject struct {
	all         Systems
	system      System
	name        string
	dir         string // where cases that end without a result are saved; "": nowhere
	bounds      Bounds
	progress    *progress
	coverBinary string // the program with coverage counters; "": none
	loads       *loadPlan
	excuses     *excuseLog
}

var (
	_ explore.Repeater = subject{}
	_ explore.Planner  = subject{}
)

func (all Systems) newSubject(name string, s System, o Search) subject {
	return subject{
		all: all, system: s, name: name, bounds: o.Bounds, excuses: newExcuseLog(),
		progress: newProgress(name, s, o), loads: all.newLoadPlan(context.Background(), name, s, o),
	}
}

// begin returns the context for all runs of a search, including those by which it plans its loads. The context ends before the
// test's deadline, and slow watches its runs. The caller must call end.
func (s *subject) begin(ctx context.Context, o Search) (_ context.Context, slow *slowCases, end func()) {
	ctx, cancel := withTestDeadline(ctx)
	ctx, slow = watchSlowCases(ctx, s.name, o)
	s.loads = s.all.newLoadPlan(ctx, s.name, s.system, o)
	return ctx, slow, func() {
		slow.Stop()
		cancel()
	}
}

func (s subject) Fresh(number uint64) Case {
	c := s.withoutFaults(number)
	c.Faults = s.faults(c).Fresh(number)
	s.loads.addLoad(&c, number)
	return c
}

// withoutFaults returns the fresh case with the given number, without its faults and its load.
func (s subject) withoutFaults(number uint64) Case {
	c := Case{System: s.name, Seed: number, Clients: s.system.Clients, generated: true, verbatim: true}
	c.Duration.Duration = s.system.Duration
	s.bounds.generate(&c, number, s.system)
	return c
}

// faults returns the generator of the faults of a case.
func (s subject) faults(c Case) hazard.Generator { return s.loads.faults(c) }

func (s subject) Vary(number uint64, parent, other Case) Case {
	if len(s.system.Faults.Kinds) == 0 { // there are no faults to vary
		return s.Fresh(number)
	}
	if s.mustBeFresh(number, parent) {
		return s.Fresh(number)
	}
	if other.hasCostlyLoad() { // its faults suit no ordinary case
		other = parent
	}
	r := sim.Stream(number, "vary")
	c := parent
	c.Branches = nil // a variation diverges from the start, so the parent's branches no longer apply
	varied := s.faults(c).Vary(r, number, parent.Faults, other.Faults)
	c.Faults = s.system.applicableFaults(varied)
	if r.IntN(4) == 0 {
		c.Seed = number
	}
	s.bounds.vary(number, &c, s.Fresh(number))
	c.Once = s.loads.ordinaryOldData(number, c.Faults)
	return c
}

// mustBeFresh reports whether a case cannot stem from parent. Costly and planned cases thus keep to their share of a search.
func (s subject) mustBeFresh(number uint64, parent Case) bool {
	return parent.hasCostlyLoad() || s.loads.costlyLoad(number) != "" || s.faults(parent).HeldUp(number) != nil
}

// Repeats implements explore.Repeater.
func (s subject) Repeats(first, number uint64) bool { return s.loads.isFirstOfItsLoad(first, number) }

// Cost implements explore.Planner; see mustBeFresh.
func (s subject) Cost(number uint64) int {
	const marathon, otherLoad = 10, 3
	switch s.loads.costlyLoad(number) {
	case "":
		return 0
	case Marathons:
		return marathon
	}
	return otherLoad
}

func (s subject) Run(ctx context.Context, c Case) (explore.Outcome, error) {
	run := s.runLongEnough
	if !c.hasBursts() {
		run = s.run // its length is the one that the test has asked for
		c.onCaveat = s.progress.logCaveat
	}
	r, err := run(ctx, c)
	s.progress.countRun(r)
	if r.observed.WroteFile && !s.loads.hasDiskFaults() {
		s.progress.logCaveat("the program writes files only in some cases, so most have no faults of the disk: list them in Faults.Kinds")
	}
	fingerprint := r.Fingerprint // only one of two equal cases may get a second run
	if err != nil {
		err = s.withAdvice(ctx, c, err)
	} else {
		r, err = s.testExcuses(ctx, c, r)
	}
	outcome := explore.Outcome{Features: r.features(), Failure: r.reported.Kind, Fingerprint: fingerprint,
		Moments: append(nemesis.Moments(r.hits, r.Faults), r.blocks...), Cutoff: r.Case.end()}
	if err != nil || r.fails() { // its gaps are probably consequences
		return outcome, err
	}
	outcome.Unusual = c.hasCostlyLoad() // a few long runs do not make up for a Duration in which nothing serves
	var accepted []Accepted
	outcome.Gaps, accepted = r.searchGaps(s.system)
	for _, a := range accepted { // counted like problems, so that the entries do not seem obsolete
		if feature := acceptedFeature + a.String(); !slices.Contains(outcome.Features, feature) {
			outcome.Features = append(outcome.Features, feature)
		}
	}
	return outcome, nil
}

// withAdvice adds to the error of a case without a result how to run that case again, and what to change.
func (s subject) withAdvice(ctx context.Context, c Case, err error) error {
	if ctx.Err() != nil { // the search has ended the run
		return err
	}
	c.Allow.MissedFaults = true // the file does not record c.generated
	return s.withRemedies(c, errors.Join(err, saveCase(s.dir, c, "broken", "This case ended without a result.")))
}

// withRemedies adds to the error of a case without a result what to change.
func (s subject) withRemedies(c Case, err error) error {
	if wasKilled(err) {
		err = fmt.Errorf("%w\nthe machine probably lacks memory: lower Search.Parallel, or the -parallel of a campaign", err)
	}
	if hint := s.system.loadHint(c, s.bounds); hint != "" {
		err = fmt.Errorf("%w\n%s", err, hint)
	}
	return err
}

// wasKilled reports whether the process of a run has ended by SIGKILL, which Linux sends when memory runs out.
func wasKilled(err error) bool {
	exit, ok := errors.AsType[*exec.ExitError](err)
	if !ok {
		return false
	}
	status, ok := exit.Sys().(syscall.WaitStatus)
	return ok && status.Signaled() && status.Signal() == syscall.SIGKILL
}

// saveCase writes c to a file in dir whose name ends with a label, since a varied case cannot be generated again from its
// seed. It returns an error with the command that runs the case again, or with the case's text if it is not saved.
func saveCase(dir string, c Case, label, comment string) error {
	content := casefile.Write(c, Case{}, comment)
	if dir == "" {
		return fmt.Errorf("the case, as a file for -%s:\n%s", caseFlag, content)
	}
	name := filepath.Join(dir, fmt.Sprintf("%s-%d-%s.yaml", c.System, c.Seed, label))
	name = availableName(name, func(name string) bool {
		existing, err := os.ReadFile(name)
		return err == nil && bytes.Equal(existing, content)
	})
	if err := errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(name, content, 0o644)); err != nil {
		return fmt.Errorf("the case, which could not be saved (%w):\n%s", err, content)
	}
	return fmt.Errorf("to run the case again: %s", replayCommand(name))
}

// The beginnings of the features that an Outcome has besides Result.Reached, which begin with the names of triggers.
const (
	problemFeature  = "\x00problem "  // and the kind of a problem that is not accepted
	acceptedFeature = "\x00accepted " // and the description of an entry of System.Accept
	goalFeature     = "\x00goal "     // and the name of a goal

	undecidedFeature = "\x00undecided" // see Result.isTooDense
)

// features returns the states that guide a search, and that it counts.
func (r Result) features() []string {
	all := slices.Clone(r.Reached)
	for _, p := range r.Problems {
		feature := problemFeature + p.Kind
		if p.isAccepted() {
			feature = acceptedFeature + p.Accepted.String()
		}
		if !slices.Contains(all, feature) {
			all = append(all, feature)
		}
	}
	for _, name := range r.reachedGoals() {
		all = append(all, goalFeature+name)
	}
	if r.isTooDense() {
		all = append(all, undecidedFeature)
	}
	return all
}

// withoutPrefix returns the rest of each feature that has a prefix.
func withoutPrefix(prefix string, features []string) (rests []string) {
	for _, f := range features {
		if rest, ok := strings.CutPrefix(f, prefix); ok {
			rests = append(rests, rest)
		}
	}
	return rests
}
