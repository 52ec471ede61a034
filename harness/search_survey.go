package harness

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"tribune/internal/text"
	"tribune/sim/explore"
	"tribune/sim/nemesis"
)

// Survey is the result of a search that goes on after a finding.
type Survey struct {
	System string
	// Cases is the number of generated cases that ran. Here and in Finding.Failed, a case and its further runs, such as that with bursts,
	// count as one.
	Cases int
	// Findings has one finding for each kind of problem that is not accepted, in the order of their discovery.
	Findings []*Finding
	// Accepted counts the cases that had a problem that an entry of System.Accept matches, and Goals those that
	// reached a goal.
	Accepted map[Accepted]int
	Goals    map[string]int

	failedSaved int // saved cases that failed, which Finding.Failed counts too
}

// maxBroken is the number of cases without a result at which a survey ends.
const maxBroken = 5

// Survey is like [Systems.Find], but runs all cases. It groups their problems by kind, and then shrinks the first case of
// each kind, for up to o.Shrink each. If ctx or the -timeout of go test leave less time, the findings share it.
//
// A kind is not a bug: one bug can show as several kinds, and several bugs as one. A run can have several kinds, so a saved case
// names its own in Case.Focus.
//
// If the search ends early, or if some cases end without a result, Survey returns what it has found, and an error. It ends once
// its first case, or five cases, have no result. The survey is nil only if nothing ran.
func (all Systems) Survey(ctx context.Context, system string, o Search) (*Survey, error) {
	subject, o, err := all.prepareSearch(ctx, system, o)
	if err != nil {
		return nil, err
	}
	ctx, slow, end := subject.begin(ctx, o)
	defer end()
	saved, err := subject.checkSaved(ctx, o, keepGoing)
	survey := &Survey{System: system, Findings: saved}
	for _, f := range saved {
		survey.failedSaved += f.Failed
	}
	if err != nil {
		return survey, err
	}
	exploreCtx, stop := context.WithCancel(ctx)
	defer stop()
	s := &surveyor{subject: subject, search: o, survey: survey, stop: stop}
	e, err := subject.explore(exploreCtx, o, s, keepGoing, func(r explore.Run[Case]) { s.record(ctx, r) })
	s.errs = append(s.errs, err, slow.endError(ctx))
	s.survey.Accepted, s.survey.Goals = subject.progress.totals()
	unshrunk := s.survey.Findings[len(saved):]
	for i, f := range unshrunk {
		remaining := len(unshrunk) - i
		s.errs = append(s.errs, slow.duringShrinking(f, func() error { return s.shrink(ctx, f, remaining) }))
	}
	err = errors.Join(s.errs...)
	switch findings := len(s.survey.Findings); {
	case findings > 0:
		subject.progress.logEnd(findings, nil)
	case err == nil:
		gaps := e.Untested()
		subject.progress.logEnd(0, gaps)
		err = untestedError(system, s.survey.Cases, gaps)
	}
	return s.survey, err
}

// TestAll calls [Systems.Survey], and logs its table. It fails the test for each finding, and for an error. It saves and
// reruns cases as [Systems.Test] does. By default progress goes to t.Logf.
func (all Systems) TestAll(t testing.TB, system string, o Search) {
	t.Helper()
	s, err := all.Survey(t.Context(), system, o.forTest(t))
	if s != nil {
		for _, f := range s.Findings {
			t.Error(f)
		}
		t.Logf("\n%v", s)
	}
	if err != nil {
		t.Error(err)
	}
}

// surveyor is the explore.Subject of a survey.
type surveyor struct {
	subject
	search Search
	survey *Survey
	stop   func()  // ends the exploration
	errs   []error // at first, those of the cases without a result
}

// Run runs a case. Its problems are only features and no failure, so that the exploration varies failing cases too: a
// frequent problem would otherwise leave none to vary. The only failure is a run without a result.
func (s *surveyor) Run(ctx context.Context, c Case) (explore.Outcome, error) {
	outcome, err := s.subject.Run(ctx, c)
	if err != nil {
		return explore.Outcome{Failure: "no result", Cause: err.Error()}, ctx.Err()
	}
	outcome.Failure = ""
	return outcome, nil
}

// record counts a case, and saves it if it is the first with a kind of problem.
func (s *surveyor) record(ctx context.Context, r explore.Run[Case]) {
	if !r.Supplement {
		s.survey.Cases++
	}
	s.progress.countCase(r)
	if r.Differs { // the exploration ends
		s.errs = append(s.errs, s.all.divergenceError(context.WithoutCancel(ctx), r.Case))
		return
	}
	if r.Outcome.Failure != "" {
		s.errs = append(s.errs, fmt.Errorf("case %d: %s", r.Number, r.Outcome.Cause))
		// Without a result in the first case, the test itself is probably wrong.
		isFirst := s.survey.Cases == 1 && !r.Supplement
		if isFirst || len(s.errs) == maxBroken {
			s.stop()
		}
	}
	r.Case = s.excuses.caseOfFailure(r.Case)
	news := 0 // kinds that this case is the first to have
	for _, kind := range withoutPrefix(problemFeature, r.Outcome.Features) {
		if i := slices.IndexFunc(s.survey.Findings, func(f *Finding) bool { return f.Kind == kind }); i >= 0 {
			if !s.progress.isRepeated(problemFeature + kind) {
				s.survey.Findings[i].Failed++
			}
			continue
		}
		r.Case.Focus = kind
		name := fmt.Sprintf("%s-%d.yaml", s.name, r.Number)
		if news++; news > 1 {
			name = fmt.Sprintf("%s-%d.%d.yaml", s.name, r.Number, news)
		}
		s.search.Logf("%s: case %d fails: %s", s.name, r.Number, kind)
		f := s.all.newFinding(ctx, r.Case, name, kind, s.survey.Cases, s.search)
		// There may be no time for this later. After an error shrinkAndSave tries again, and returns it.
		_ = s.all.describeFinding(ctx, s.system, s.search, f)
		s.survey.Findings = append(s.survey.Findings, f)
	}
}

// shrink shrinks a finding, within its share of the time that is left for the given number of findings.
func (s *surveyor) shrink(ctx context.Context, f *Finding, remaining int) error {
	if ctx.Err() != nil { // there is no time even to run the case again
		f.Stopped = true
		return nil
	}
	o := s.search
	if deadline, ok := ctx.Deadline(); ok {
		o.Shrink = min(o.Shrink, time.Until(deadline)/time.Duration(remaining))
	}
	if o.Shrink > 0 {
		o.Logf("%s: shrinking the case of: %s", s.name, f.Kind)
	}
	return s.all.shrinkAndSave(ctx, s.system, o, f)
}

// String returns a table of the findings, followed by the accepted problems and the goals.
func (s *Survey) String() string {
	var b strings.Builder
	cases := text.Count(s.Cases, "case")
	if s.failedSaved > 0 {
		cases += " and " + text.Count(s.failedSaved, "saved case")
	}
	fmt.Fprintf(&b, "%s: %s in %s\n", s.System, text.Count(len(s.Findings), "finding"), cases)
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	row := func(format string, args ...any) { _, _ = fmt.Fprintf(w, format+"\n", args...) } // b cannot fail
	if len(s.Findings) > 0 {
		row("\nCASES\tFIRST\tPROBLEM\tFAULTS\tFILE")
	}
	for _, f := range s.Findings {
		row("%d\t%d\t%s\t%s\t%s", f.Failed, f.Cases, f.Kind, f.faultKinds(), f.Name)
	}
	if len(s.Accepted) > 0 {
		row("\nCASES\tACCEPTED")
	}
	for _, a := range sortedAccepted(s.Accepted) {
		row("%d\t%v", s.Accepted[a], a)
	}
	if len(s.Goals) > 0 {
		row("\nCASES\tGOAL")
	}
	for _, name := range slices.Sorted(maps.Keys(s.Goals)) {
		row("%d\t%s", s.Goals[name], name)
	}
	_ = w.Flush() // b cannot fail
	return b.String()
}

// sortedAccepted returns the keys of counts, sorted by their descriptions.
func sortedAccepted(counts map[Accepted]int) []Accepted {
	return slices.SortedFunc(maps.Keys(counts), func(a, b Accepted) int { return strings.Compare(a.String(), b.String()) })
}

// faultKinds names the kinds of faults in the smallest case, or counts the faults if there are many kinds.
func (f *Finding) faultKinds() string {
	const maxKinds = 3
	var kinds []string
	faults := nemesis.AllFaults(f.Smallest.Case.Faults, f.Smallest.Case.Branches)
	for _, fault := range faults {
		if !slices.Contains(kinds, fault.Kind) {
			kinds = append(kinds, fault.Kind)
		}
	}
	switch {
	case len(kinds) == 0:
		return "none"
	case len(kinds) > maxKinds:
		return text.Count(len(faults), "fault")
	}
	return strings.Join(kinds, ", ")
}
