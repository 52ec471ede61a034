package mutantcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"tribune/scenarios/mutants"
	"tribune/scenarios/search"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim/explore"
)

// storms tests mutants with storms: scenarios that were not written for them.
type storms struct {
	from     spec.Scenario
	bound    uint64 // maximum number of storms in one search
	parallel int
	onRun    func(virtual time.Duration) // called after each run

	once       sync.Once // guards the fields below
	corpusRuns []explore.Run[stormCase]
	err        error
}

// corpus explores s.bound storms without a mutant, and returns the passing runs that reached new states. It explores
// only once, for all mutants.
func (s *storms) corpus(ctx context.Context) ([]explore.Run[stormCase], error) {
	s.once.Do(func() { s.err = s.explore(ctx, s.subject("")) })
	return s.corpusRuns, s.err
}

// explore stores in s.corpusRuns the passing runs that reached new states. A nondeterministic run is an error, since
// it would invalidate the comparison with a mutant.
func (s *storms) explore(ctx context.Context, subject explore.Subject[stormCase]) (err error) {
	const repeatEvery = 50 // run the first case and every 50th twice
	options := explore.Options{First: 1, Last: s.bound, Parallel: s.parallel, KeepGoing: true, Again: repeatEvery}
	e := explore.New(subject, options, func(r explore.Run[stormCase]) {
		switch {
		case r.Differs:
			err = fmt.Errorf("a bug in the simulator: one case gave two different runs, seed %d", r.Case.Seed)
		case len(r.New) > 0 && r.Outcome.Failure == "":
			s.corpusRuns = append(s.corpusRuns, r)
		}
	})
	exploreErr := e.Explore(ctx)
	return errors.Join(err, exploreErr, ctx.Err())
}

// search runs storms with a mutant until one catches it or s.bound have run. If corpus is nil, each storm is generated
// from scratch.
func (s *storms) search(ctx context.Context, binary string, corpus []explore.Run[stormCase]) (*mutants.Found, error) {
	found := &mutants.Found{Runs: int(s.bound)}
	var virtual time.Duration
	subject := s.subject(binary)
	e := explore.New(subject, explore.Options{First: 1, Last: s.bound, Parallel: s.parallel,
		Unguided: corpus == nil}, func(r explore.Run[stormCase]) {
		t := subject.trial(r.Number)
		virtual += t.Virtual
		if r.Outcome.Failure != "" {
			check := r.Outcome.Failure // fallback for a run that ended without a result
			if len(t.Checks) > 0 {
				check = t.Checks[0]
			}
			found.Run = int(r.Number)
			found.Check = check
			found.Virtual = virtual.Round(time.Second).String()
		}
	})
	for _, r := range corpus {
		e.Add(r.Case, r.Outcome.Features)
	}
	return found, errors.Join(e.Explore(ctx), ctx.Err())
}

func (s *storms) subject(binary string) *stormSubject {
	return newStormSubject(search.Subject{From: s.from, Binary: binary}, s.onRun)
}

// stormCase is a case with its number in the search.
type stormCase struct {
	number uint64
	spec.Scenario
}

// stormSubject wraps search.Subject to find the first storm that fails with a mutant. A storm counts
// only if it passes without the mutant.
type stormSubject struct {
	inner search.Subject
	onRun func(virtual time.Duration)

	mu     sync.Mutex
	caught []uint64 // numbers of the cases that caught the mutant
	trials map[uint64]mutants.Trial
}

var _ explore.Subject[stormCase] = (*stormSubject)(nil)

func newStormSubject(inner search.Subject, onRun func(virtual time.Duration)) *stormSubject {
	return &stormSubject{inner: inner, onRun: onRun, trials: map[uint64]mutants.Trial{}}
}

// Fresh implements explore.Subject.
func (s *stormSubject) Fresh(number uint64) stormCase {
	return stormCase{number, s.inner.Fresh(number)}
}

// Vary implements explore.Subject.
func (s *stormSubject) Vary(number uint64, parent, other stormCase) stormCase {
	return stormCase{number, s.inner.Vary(number, parent.Scenario, other.Scenario)}
}

// Run implements explore.Subject. With a mutant, it skips the cases after one that caught it.
func (s *stormSubject) Run(ctx context.Context, c stormCase) (explore.Outcome, error) {
	s.mu.Lock()
	skip := slices.ContainsFunc(s.caught, func(number uint64) bool { return number < c.number })
	s.mu.Unlock()
	if skip {
		return explore.Outcome{}, nil
	}
	outcome, t, err := s.run(ctx, s.inner, c)
	if err != nil {
		return explore.Outcome{}, err
	}
	if outcome.Failure != "" && s.inner.Binary != "" {
		control, _, err := s.run(ctx, search.Subject{From: s.inner.From}, c)
		if err != nil {
			return explore.Outcome{}, err
		}
		if control.Failure != "" {
			outcome.Failure = ""
			t.Checks = nil
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.trials[c.number] = t
	if outcome.Failure != "" && s.inner.Binary != "" {
		s.caught = append(s.caught, c.number)
	}
	return outcome, nil
}

// trial returns the result of a case.
func (s *stormSubject) trial(number uint64) mutants.Trial {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.trials[number]
}

func (s *stormSubject) run(ctx context.Context, subject search.Subject,
	c stormCase) (explore.Outcome, mutants.Trial, error) {
	var t mutants.Trial
	subject.Judged = func(_ spec.Scenario, r verdict.Result) { t = trialOf(r) }
	outcome, err := subject.Run(ctx, c.Scenario)
	s.onRun(t.Virtual)
	return outcome, t, err
}
