package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"tribune/scenarios/mutants"
	"tribune/scenarios/runner"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim/explore"
	"tribune/sim/launch"
)

// campaign runs scenarios with the wanted mutants.
type campaign struct {
	options  mutantsOptions
	baseline mutants.Rates // the earlier measurements
	wanted   []mutants.Mutant
	files    map[string]spec.Scenario
	width    int // number of parallel runs of one mutant
	storms   *storms
	table    *campaignTable

	measured mutants.Rates // the baseline plus the new measurements

	mu      sync.Mutex // guards without
	without map[trialKey]func() (mutants.Trial, error)
}

// trialKey names a run of the agent without a bug.
type trialKey struct {
	file string
	seed uint64
}

// mutantResult is the result of one mutant.
type mutantResult struct {
	mutant      mutants.Mutant
	trials      []mutants.Trial // in the order of the seeds; without -rate up to the first that is caught
	falseAlarms []uint64        // seeds that fail without the bug too
	rate        mutants.Rate
	halved      bool
	err         error
}

// ok reports whether the list of mutants expects this result.
func (c mutantResult) ok() bool {
	return c.err == nil && len(c.falseAlarms) == 0 && !c.halved && (c.rate.Caught > 0 || c.mutant.Escapes != "")
}

func newCampaign(c *Console, o mutantsOptions, baseline mutants.Rates, wanted []mutants.Mutant,
	files map[string]spec.Scenario) *campaign {
	h := &campaign{options: o, baseline: baseline, measured: baseline, wanted: wanted, files: files,
		without: map[trialKey]func() (mutants.Trial, error){}}
	h.width = max(1, o.parallel/len(wanted))
	h.table = newCampaignTable(c, o, baseline, len(wanted))
	h.storms = &storms{from: files[stormFile], bound: uint64(o.bound), parallel: h.width, ran: h.table.ran}
	return h
}

func (h *campaign) run(ctx context.Context) error {
	h.table.head()
	results := make([]chan mutantResult, len(h.wanted))
	for i := range results {
		results[i] = make(chan mutantResult, 1)
	}
	var wait sync.WaitGroup
	var next atomic.Int64
	for range min(h.options.parallel, len(h.wanted)) {
		wait.Go(func() {
			for i := next.Add(1) - 1; i < int64(len(results)); i = next.Add(1) - 1 {
				results[i] <- h.testMutant(ctx, h.wanted[i])
			}
		})
	}
	var all []mutantResult
	var failed error
	for _, result := range results {
		c := <-result
		if all = append(all, c); ctx.Err() == nil {
			h.table.row(c)
			failed = errors.Join(failed, h.save(c))
		}
	}
	wait.Wait()
	if err := errors.Join(ctx.Err(), failed); err != nil {
		return err
	}
	if !h.table.summary(all) {
		return errFailed
	}
	return nil
}

// save writes the measurements of a mutant into the file, if that is wanted: at once, since a campaign takes
// long and may be interrupted.
func (h *campaign) save(c mutantResult) error {
	if !h.options.update || c.err != nil || len(c.falseAlarms) > 0 {
		return nil
	}
	if h.options.rate > 0 {
		h.measured = h.measured.With(c.rate)
		h.measured.Command = h.options.command()
		h.measured.Machine = machine()
	}
	h.measured = h.measured.WithFirst(c.mutant, c.trials)
	return h.measured.WriteFile(h.options.rates)
}

// testMutant tests a mutant.
func (h *campaign) testMutant(ctx context.Context, m mutants.Mutant) mutantResult {
	c := mutantResult{mutant: m, err: ctx.Err()}
	if c.err != nil {
		return c
	}
	h.table.begin(m.Name)
	defer h.table.end(m.Name)
	binary, err := buildMutant(m.Name)
	if err != nil {
		c.err = err
		return c
	}
	last := cmp.Or(h.options.rate, m.MaxSeeds)
	c.err = h.seeds(ctx, &c, binary, last)
	c.rate = mutants.NewRate(m, c.trials)
	if h.options.plain && c.err == nil {
		c.rate.Plain, c.err = h.storms.search(ctx, binary, nil)
	}
	if h.options.guided && c.err == nil {
		var corpus []explore.Run[stormCase]
		if corpus, c.err = h.storms.corpus(ctx); c.err == nil {
			c.rate.Guided, c.err = h.storms.search(ctx, binary, corpus)
		}
	}
	if baseline, known := h.baseline.Of(m.Name); known && !h.options.update && h.options.rate > 0 {
		c.halved = mutants.Halved(baseline, c.rate)
	}
	return c
}

// seeds runs a mutant's scenario with one seed after the other, to the first that catches it or, for rates,
// all. Runs in parallel are evaluated in their order, so their number does not change the result.
func (h *campaign) seeds(ctx context.Context, c *mutantResult, binary string, last int) error {
	for first := 1; first <= last; first += h.width {
		wave := make([]mutants.Trial, min(h.width, last-first+1))
		falseAlarms := make([]bool, len(wave))
		errs := make([]error, len(wave))
		var wait sync.WaitGroup
		for i := range wave {
			wait.Go(func() {
				seed := uint64(first + i)
				if wave[i], errs[i] = h.trial(ctx, binary, c.mutant.Scenario, seed); errs[i] != nil {
					return
				}
				var plain mutants.Trial
				plain, errs[i] = h.control(ctx, c.mutant.Scenario, seed)
				falseAlarms[i] = len(plain.Checks) > 0
			})
		}
		wait.Wait()
		for i, t := range wave {
			if errs[i] != nil {
				return fmt.Errorf("seed %d: %w", first+i, errs[i])
			}
			if falseAlarms[i] {
				c.falseAlarms = append(c.falseAlarms, uint64(first+i))
				t.Checks = nil
			}
			c.trials = append(c.trials, t)
			if len(t.Checks) > 0 && h.options.rate == 0 {
				return nil
			}
		}
	}
	return nil
}

// trial runs a scenario with a seed. A run that dies has failed, too.
func (h *campaign) trial(ctx context.Context, binary, file string, seed uint64) (mutants.Trial, error) {
	r, err := runner.Run(ctx, binary, runner.Order{Scenario: h.files[file], Seed: seed}, launch.Perturb{},
		runner.Listener{})
	h.table.ran(r.Virtual)
	t := trialOf(r)
	if died := (*runner.Death)(nil); errors.As(err, &died) && ctx.Err() == nil {
		t.Checks = append(t.Checks, verdict.Run)
		err = nil
	}
	return t, err
}

func trialOf(r verdict.Result) mutants.Trial {
	t := mutants.Trial{Virtual: r.Virtual}
	for _, v := range r.Verdicts {
		if !v.OK {
			t.Checks = append(t.Checks, v.Check)
		}
	}
	return t
}

// control runs a scenario without a bug: once for all mutants that share it.
func (h *campaign) control(ctx context.Context, file string, seed uint64) (mutants.Trial, error) {
	key := trialKey{file, seed}
	h.mu.Lock()
	run, known := h.without[key]
	if !known {
		run = sync.OnceValues(func() (mutants.Trial, error) { return h.trial(ctx, "", file, seed) })
		h.without[key] = run
	}
	h.mu.Unlock()
	return run()
}
