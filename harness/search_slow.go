package harness

import (
	"context"
	"fmt"
	"os"
	"time"

	"tribune/sim/explore/watchdog"
)

// slowCases names and saves the cases that hold up a search. Virtual time advances in them, or watchdogTimeout would
// end their runs.
type slowCases struct {
	*watchdog.Watchdog[Case]
	system string
	search Search
}

// slowCasesKey is the key of the *slowCases in the context of a search. That context reaches all runs of the search,
// also those that shrink or repeat a case.
type slowCasesKey struct{}

// watchSlowCases returns the context for the runs of a search. The caller must call Stop of the second result.
func watchSlowCases(ctx context.Context, system string, o Search) (context.Context, *slowCases) {
	s := &slowCases{system: system, search: o}
	s.Watchdog = watchdog.New(ctx, s.warn)
	return context.WithValue(ctx, slowCasesKey{}, s), s
}

// trackRun records a run until end is called, if ctx belongs to a search.
func trackRun(ctx context.Context, c Case) (end func()) {
	if s, ok := ctx.Value(slowCasesKey{}).(*slowCases); ok {
		return s.Track(ctx, c)
	}
	return func() {}
}

// warn writes to standard error, since go test holds back the log of a test until that ends, and drops it at a timeout.
func (s *slowCases) warn(r watchdog.SlowRun[Case]) {
	problem := "a case is slow, perhaps since its program loops without a pause"
	if r.Overdue {
		problem = "the search is out of time, but the check of a case has not returned"
	}
	fmt.Fprintf(os.Stderr, "%s: %s%s: %s\n", s.system, caveatPrefix, problem, s.save(r))
}

func describeRun(r watchdog.SlowRun[Case]) string {
	return fmt.Sprintf("seed %d has run for %v", r.Case.Seed, r.Took.Round(100*time.Millisecond))
}

// save saves the case of a run, and describes the run and how to repeat it.
func (s *slowCases) save(r watchdog.SlowRun[Case]) string {
	c := r.Case
	c.Allow.MissedFaults = c.Allow.MissedFaults || c.generated // the file does not record c.generated
	repeat := saveCase(s.search.Folder, c, "slow", "This case held up a search.")
	return fmt.Sprintf("%s; %v", describeRun(r), repeat)
}

// endError returns nil unless ctx has ended. Its error then names the case that the search had been waiting for longest.
func (s *slowCases) endError(ctx context.Context) error {
	if ctx.Err() == nil {
		return nil
	}
	r, ok := s.TakeInterrupted()
	if !ok {
		return context.Cause(ctx)
	}
	describe := describeRun // a deadline interrupts an ordinary case each time, which is not worth a file
	if r.Outlier {
		describe = s.save
	}
	return fmt.Errorf("%w\nthe search was waiting for a case: %s", context.Cause(ctx), describe(r))
}

// duringShrinking calls shrink. If that runs out of time because of one slow candidate, it names that case in the log
// and in the finding.
func (s *slowCases) duringShrinking(f *Finding, shrink func() error) error {
	s.TakeInterrupted() // forgets the runs that earlier steps have abandoned
	err := shrink()
	if r, ok := s.TakeInterrupted(); ok && f.Stopped && r.Outlier {
		f.heldUp = "the shrinking was waiting for a case: " + s.save(r)
		s.search.Logf("%s: %s%s", s.system, caveatPrefix, f.heldUp)
	}
	return err
}
