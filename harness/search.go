package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
	"time"

	"tribune/sim/explore"
	"tribune/sim/explore/worker"
	"tribune/sim/nemesis"
)

// Search limits the search for a case that fails. The zero value tries 100 cases, and
// shrinks for up to five minutes.
type Search struct {
	First, Last uint64        // range of case numbers; a case generated from scratch has its number as its seed
	Shrink      time.Duration // real-time limit for shrinking; negative: do not shrink
	Parallel    int           // number of parallel runs, at most 16 while searching; 0: GOMAXPROCS
	// Time, if positive, is the real time after which the search ends, once the case that it is waiting for is done. Last then
	// has no default. Saved cases, [FirstStarts] and shrinking take their time on top. The flag -harness.time replaces Time, First and Last:
	// each such search begins at a new case.
	Time time.Duration
	// Folder is the directory in which the failing case is saved, at once and again after each reduction, and
	// any case that holds up the search. A file of an earlier search is replaced only if its case still fails in the same way.
	// If Folder is empty, Test and TestAll save a failing case in testdata/harness, and Find and Survey write no file.
	// Cases in any other directory are not run again.
	Folder string
	// Bounds limit the generated cases.
	Bounds Bounds
	// Unguided generates every case from scratch.
	Unguided bool
	// Branch makes the search replay runs up to the moments at which they reached rare states, and try short
	// branches with different random numbers and up to three further faults. About half of the cases are such branches.
	Branch bool
	// Cover lists package patterns, as for go test -coverpkg, whose code coverage guides the search. The search
	// rebuilds the test binary with coverage counters. Code in test files is not instrumented. Each basic block that runs counts
	// as a state, and with Branch, branches begin where a rare block first ran. The counters are read every 100 ms of
	// virtual time, and are found in the symbol table, so do not build with -ldflags=-s.
	Cover []string
	// Logf receives progress messages; it may be nil.
	Logf func(format string, args ...any)

	keepsCases bool // see forTest
}

// forTest returns the search of Test and TestAll, which keep their findings in savedDir and run those first.
func (o Search) forTest(t testing.TB) Search {
	o.keepsCases = true
	if o.Logf == nil {
		o.Logf = t.Logf
	}
	if filepath.Clean(o.Folder) == savedDir { // findings go there anyway, and other cases must not
		o.Folder = ""
	}
	return o
}

// findingsDir returns the directory in which failing cases are saved, or "". Cases that are slow or have no result go only to
// o.Folder: in savedDir they would hold up every later test.
func (o Search) findingsDir() string {
	if o.keepsCases {
		return cmp.Or(o.Folder, savedDir)
	}
	return o.Folder
}

// ErrDiverged means that two runs of one case differ: the program depends on something that
// the world does not control.
var ErrDiverged = errors.New("one case gave two different runs")

// Find searches for a case of a system that fails, and shrinks it as long as it fails in
// the same way. It returns nil if all cases pass, with [ErrUntested] if they have all left something unchecked.
// The first case and a few others run twice, to check that runs are reproducible. Find stops early when ctx is done,
// or shortly before the -timeout of go test. If no case has failed by then, it returns an error with the case that
// it was waiting for; otherwise it returns the smallest failing case so far. A case that runs for a minute is saved,
// with a warning on standard error.
//
// [Systems.Survey] goes on after a finding. In a test binary that simctl campaign has started, Find runs
// the campaign's cases within o.Bounds instead, and does not return.
func (all Systems) Find(ctx context.Context, system string, o Search) (*Finding, error) {
	subject, o, err := all.prepareSearch(ctx, system, o)
	if err != nil {
		return nil, err
	}
	ctx, slow, end := subject.begin(ctx, o)
	defer end()
	saved, err := subject.checkSaved(ctx, o, stopAtFirst)
	if len(saved) > 0 {
		return saved[0], err
	}
	if err != nil {
		return nil, err
	}
	cases := 0
	var failed *explore.Run[Case]
	e, err := subject.explore(ctx, o, subject, stopAtFirst, func(r explore.Run[Case]) {
		if !r.Supplement {
			cases++
		}
		subject.progress.countCase(r)
		if r.Outcome.Failure != "" || r.Differs {
			failed = &r
		}
	})
	switch {
	case err == nil && failed == nil && ctx.Err() == nil:
		gaps := e.Untested()
		subject.progress.logEnd(0, gaps)
		return nil, untestedError(system, cases, gaps)
	case err != nil || failed == nil:
		return nil, errors.Join(err, slow.endError(ctx))
	case failed.Differs:
		return nil, all.divergenceError(context.WithoutCancel(ctx), failed.Case)
	}
	subject.progress.logReach()
	o.Logf("%s: case %d fails: %s", system, failed.Number, failed.Outcome.Failure)
	name := fmt.Sprintf("%s-%d.yaml", system, failed.Number)
	f := all.newFinding(ctx, subject.excuses.caseOfFailure(failed.Case), name, failed.Outcome.Failure, cases, o)
	return f, slow.duringShrinking(f, func() error { return all.shrinkAndSave(ctx, subject.system, o, f) })
}

// prepareSearch returns the subject of a search, and o with its defaults. In a worker of a campaign it does not return.
func (all Systems) prepareSearch(ctx context.Context, system string, o Search) (subject, Search, error) {
	o = o.withTimeFlag()
	s, err := all.get(system)
	if err == nil {
		err = o.validate()
	}
	if err == nil {
		err = all.checkSameAsRuns(ctx, system)
	}
	if err != nil {
		return subject{}, o, err
	}
	if all[system].Faults.Kinds == nil && s.hasRevision() {
		s.Faults.Kinds = append(s.Faults.Kinds, nemesis.Upgrade, nemesis.Downgrade)
	}
	o = o.withDefaults()
	if worker.Requested() {
		all.serveCampaign(system, s, o)
	}
	if err := checkTimeLeft(o.Time); err != nil {
		return subject{}, o, fmt.Errorf("%s: %w", system, err)
	}
	cases := all.newSubject(system, s, o)
	cases.dir = o.Folder
	cases.coverBinary, err = all.buildWithCoverage(o.Cover)
	return cases, o, err
}

// defaultCases is the number of cases in a search with neither Last nor Time.
const defaultCases = 100

// withDefaults fills in the defaults of a search.
func (o Search) withDefaults() Search {
	o.First = cmp.Or(o.First, 1)
	if o.Time == 0 {
		o.Last = cmp.Or(o.Last, o.First+defaultCases-1)
	}
	o.Shrink = cmp.Or(o.Shrink, 5*time.Minute)
	o.Parallel = cmp.Or(o.Parallel, runtime.GOMAXPROCS(0))
	o.Logf = serialized(o.Logf)
	return o
}

// serialized returns a function that calls logf, if that is not nil, for one goroutine at a time.
func serialized(logf func(string, ...any)) func(string, ...any) {
	if logf == nil {
		return func(string, ...any) {}
	}
	var mu sync.Mutex
	return func(format string, args ...any) {
		mu.Lock()
		defer mu.Unlock()
		logf(format, args...)
	}
}

// afterFinding says what a search does when a case fails.
type afterFinding int

const (
	stopAtFirst afterFinding = iota
	keepGoing
)

// explore runs the generated cases of a search through runner, which is s or a wrapper of it.
func (s subject) explore(ctx context.Context, o Search, runner explore.Subject[Case], after afterFinding,
	report func(explore.Run[Case])) (*explore.Explorer[Case], error) {
	const repeatEvery = 50 // one case in this many runs twice
	options := explore.Options{
		First: o.First, Last: o.Last, Time: o.Time, Parallel: o.Parallel, Again: repeatEvery,
		Unguided: o.Unguided, Branch: o.Branch, KeepGoing: after == keepGoing,
	}
	var last explore.Run[Case]
	e := explore.New(runner, options, func(r explore.Run[Case]) {
		last = r
		report(r)
	})
	err := e.Explore(ctx)
	if o.Time > 0 && last.Number > 0 {
		end := last.Number
		if err != nil { // the next case has ended the search
			end++
		}
		o.Logf("%s: to repeat these cases, use harness.Search{First: %d, Last: %d}", last.Case.System, o.First, end)
	}
	hasStopped := err != nil || ctx.Err() != nil || last.Differs || after == stopAtFirst && last.Outcome.Failure != ""
	if hasStopped || last.Number < o.First+plainCases { // a short search stays cheap
		return e, err
	}
	return e, s.exploreFirstStarts(ctx, o, runner, after, func(r explore.Run[Case]) {
		r.Number = last.Number
		report(r)
	})
}

// Test calls [Systems.Find], and fails the test if that finds a case or returns an error. By default progress goes to t.Logf.
//
// Test saves a failing case in testdata/harness, where it becomes a regression test: before each search, Test runs the system's
// cases in that directory. It also runs up to 15 variations of each, since an unrelated edit can move the moment that a bug needs.
// A trigger that no longer fires is only logged, and a case whose load o.Bounds excludes is skipped. A case of an unknown system
// fails every search of the package: correct its system, or delete it.
func (all Systems) Test(t testing.TB, system string, o Search) {
	t.Helper()
	f, err := all.Find(t.Context(), system, o.forTest(t))
	if f != nil { // an error in shrinking or saving must not hide it
		t.Error(f)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// divergenceError describes the difference between two runs of a case.
func (all Systems) divergenceError(ctx context.Context, c Case) error {
	r, err := all.checkDeterminism(ctx, c)
	if !errors.Is(err, ErrDiverged) { // the repeated runs were identical, or ended with an error
		err = errors.Join(fmt.Errorf("%w: %s", ErrDiverged, oneLine(c)), err)
	}
	return r.withCaveats(err)
}
