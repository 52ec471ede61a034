package mutantcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/scenarios/mutants"
	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim/explore"
	"tribune/sim/launch"
)

// mutantSuite runs scenarios with the wanted mutants.
type mutantSuite struct {
	options  suiteOptions
	baseline mutants.Rates // the earlier measurements
	wanted   []mutants.Mutant
	files    map[string]spec.Scenario
	correct  map[string]func() (binary string, err error) // by file: builds the program without a mutant, once
	parallel int                                          // number of parallel runs of one mutant
	programs *programs                                    // nil if each mutant is built alone
	storms   *storms
	table    *suiteTable

	measured mutants.Rates // the baseline plus the new measurements

	mu       sync.Mutex // guards controls
	controls map[controlKey]func() (mutants.Trial, error)
}

// controlKey identifies a run without a mutant.
type controlKey struct {
	file string
	seed uint64
}

// mutantResult is the result of one mutant.
type mutantResult struct {
	mutant      mutants.Mutant
	trials      []mutants.Trial // in the order of their seeds; for run, up to the first that catches the mutant
	falseAlarms []uint64        // seeds that fail without the bug
	rate        mutants.Rate
	halved      bool // the detection rate fell significantly, to half the baseline's or less
	err         error
}

// failure returns why the result fails the command, or "".
func (r mutantResult) failure() string {
	switch {
	case r.err != nil:
		return "error"
	case len(r.falseAlarms) > 0:
		return "false alarm"
	case r.rate.Caught == 0 && r.mutant.Escapes == "":
		return "not caught"
	case r.halved:
		return "rate halved"
	}
	return ""
}

func newMutantSuite(c *console, o suiteOptions, baseline mutants.Rates, wanted []mutants.Mutant,
	files map[string]spec.Scenario) *mutantSuite {
	s := &mutantSuite{options: o, baseline: baseline, measured: baseline, wanted: wanted, files: files,
		controls: map[controlKey]func() (mutants.Trial, error){}}
	s.correct = map[string]func() (string, error){}
	for name, scenario := range files {
		s.correct[name] = sync.OnceValues(func() (string, error) { return cmdline.Build("", &scenario) })
	}
	s.parallel = max(1, o.parallel/len(wanted))
	s.table = newSuiteTable(c, o, baseline, len(wanted))
	s.storms = &storms{from: files[stormFile], bound: uint64(o.bound), parallel: s.parallel, onRun: s.table.countRun}
	return s
}

// maxBuiltAlone is the number of mutants that take about as long to build alone as the program with all mutants.
const maxBuiltAlone = 2

func (s *mutantSuite) run(ctx context.Context) (err error) {
	if len(s.wanted) > maxBuiltAlone {
		if s.programs, err = newPrograms(ctx, s.table.line); err != nil {
			return err
		}
	}
	s.table.printHeader()
	results := make([]chan mutantResult, len(s.wanted))
	for i := range results {
		results[i] = make(chan mutantResult, 1)
	}
	var wg sync.WaitGroup
	var next atomic.Int64
	for range min(s.options.parallel, len(s.wanted)) {
		wg.Go(func() {
			for i := next.Add(1) - 1; i < int64(len(results)); i = next.Add(1) - 1 {
				results[i] <- s.testMutant(ctx, s.wanted[i])
			}
		})
	}
	var all []mutantResult
	var saveErr error
	for _, result := range results {
		r := <-result
		if all = append(all, r); ctx.Err() == nil {
			s.table.printRow(r)
			saveErr = errors.Join(saveErr, s.save(r))
		}
	}
	wg.Wait()
	if err := errors.Join(ctx.Err(), saveErr); err != nil {
		return err
	}
	if !s.table.summary(all) {
		return cmdline.ErrFailed
	}
	return nil
}

// save writes the measurements of a mutant to the file of -rates, if -update is given and the mutant had neither an
// error nor a false alarm. It is called after each mutant, since the suite takes long and may be interrupted.
func (s *mutantSuite) save(r mutantResult) error {
	if !s.options.rates.update || r.err != nil || len(r.falseAlarms) > 0 {
		return nil
	}
	if s.options.seeds > 0 {
		s.measured = s.measured.With(r.rate)
		s.measured.Command = s.options.command()
		s.measured.Machine = machine()
	}
	s.measured = s.measured.WithFirst(r.mutant, r.trials)
	return s.measured.WriteFile(s.options.rates.file)
}

// testMutant builds a mutant, and runs its scenario and the storms that the options ask for.
func (s *mutantSuite) testMutant(ctx context.Context, m mutants.Mutant) mutantResult {
	r := mutantResult{mutant: m, err: ctx.Err()}
	if r.err != nil {
		return r
	}
	s.table.begin(m.Name)
	defer s.table.end(m.Name)
	ctx, binary, err := s.programs.program(ctx, m, s.files[m.Scenario])
	if err != nil {
		r.err = err
		return r
	}
	last := cmp.Or(s.options.seeds, m.MaxSeeds)
	r.err = s.runSeeds(ctx, &r, binary, last)
	r.rate = mutants.NewRate(m, r.trials)
	if s.options.plain && r.err == nil {
		r.rate.Plain, r.err = s.storms.search(ctx, binary, nil)
	}
	if s.options.guided && r.err == nil {
		var corpus []explore.Run[stormCase]
		if corpus, r.err = s.storms.corpus(ctx); r.err == nil {
			r.rate.Guided, r.err = s.storms.search(ctx, binary, corpus)
		}
	}
	if baseline, known := s.baseline.Of(m.Name); known && !s.options.rates.update && s.options.seeds > 0 {
		r.halved = mutants.Halved(baseline, r.rate)
	}
	return r
}

// runSeeds runs a mutant's scenario with seeds 1 to last; for run, it stops at the first catch. Parallel
// runs are evaluated in the order of their seeds, so parallelism does not change the result.
func (s *mutantSuite) runSeeds(ctx context.Context, r *mutantResult, binary string, last int) error {
	for first := 1; first <= last; first += s.parallel {
		batch := make([]mutants.Trial, min(s.parallel, last-first+1))
		falseAlarms := make([]bool, len(batch))
		errs := make([]error, len(batch))
		var wg sync.WaitGroup
		for i := range batch {
			wg.Go(func() {
				seed := uint64(first + i)
				if batch[i], errs[i] = s.trial(ctx, binary, r.mutant.Scenario, seed); errs[i] != nil {
					return
				}
				var control mutants.Trial
				control, errs[i] = s.control(ctx, r.mutant.Scenario, seed)
				falseAlarms[i] = len(control.Checks) > 0
			})
		}
		wg.Wait()
		for i, t := range batch {
			if errs[i] != nil {
				return fmt.Errorf("seed %d: %w", first+i, errs[i])
			}
			if falseAlarms[i] {
				r.falseAlarms = append(r.falseAlarms, uint64(first+i))
				t.Checks = nil
			}
			if required := r.mutant.Check; required != "" && !slices.Contains(t.Checks, required) {
				t.Checks = nil
			}
			r.trials = append(r.trials, t)
			if len(t.Checks) > 0 && s.options.seeds == 0 {
				return nil
			}
		}
	}
	return nil
}

// trial runs a scenario with a seed. A crash of its process counts as a failed check.
func (s *mutantSuite) trial(ctx context.Context, binary, file string, seed uint64) (mutants.Trial, error) {
	r, err := runner.Run(ctx, binary, runner.Order{Scenario: s.files[file], Seed: seed}, launch.Perturb{},
		runner.Listener{})
	s.table.countRun(r.Virtual)
	t := trialOf(r)
	if crash := (*runner.ExitError)(nil); errors.As(err, &crash) && ctx.Err() == nil {
		t.Checks = append(t.Checks, verdict.Run)
		err = nil
	}
	return t, err
}

func trialOf(r verdict.Result) mutants.Trial {
	t := mutants.Trial{Virtual: r.Virtual}
	for _, v := range r.Verdicts {
		if !v.OK {
			t.Checks = append(t.Checks, r.Names(v)...)
		}
	}
	return t
}

// control runs a scenario without a mutant. The result is shared by all mutants of that scenario.
func (s *mutantSuite) control(ctx context.Context, file string, seed uint64) (mutants.Trial, error) {
	key := controlKey{file, seed}
	s.mu.Lock()
	run, known := s.controls[key]
	if !known {
		run = sync.OnceValues(func() (mutants.Trial, error) {
			binary, err := s.correct[file]()
			if err != nil {
				return mutants.Trial{}, err
			}
			return s.trial(ctx, binary, file, seed)
		})
		s.controls[key] = run
	}
	s.mu.Unlock()
	return run()
}
