package commands

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/cmd/simctl/internal/compare"
	"tribune/internal/text"
	"tribune/scenarios/plan/earlier"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim"
	"tribune/sim/exercise/untested"
)

// A releasePair is one variant on an earlier revision, and on this build.
//
// A run sees less of an earlier release, and sees it later: it polls the catalog, for example. That must not pass for a
// difference. So this build runs in the role of an earlier release too, as with -from current.
type releasePair struct{ earlier, current *variant }

func (p releasePair) trial(firstSeeds []uint64) compare.Trial {
	return compare.Trial{
		Variant:    p.current.Variant,
		Earlier:    p.earlier.column(p.earlier.options.from),
		Current:    p.current.column("this build"),
		FirstSeeds: firstSeeds,
		Failures:   p.failures(),
		OnlyLosses: p.current.failure != nil,
	}
}

// trialsOf returns the trial of each pair.
func trialsOf(pairs []releasePair, firstSeeds []uint64, accepted []compare.AcceptedLoss) []compare.Trial {
	var trials []compare.Trial
	for _, p := range pairs {
		trials = append(trials, p.trial(firstSeeds))
	}
	if pairs[0].current.failure == nil {
		return trials
	}
	return compare.ShareLosses(trials, accepted)
}

// failures says which checks this build has failed, if any. The remarks have the details.
func (p releasePair) failures() []string {
	current := columnOf("", p.current.runs).Failures()
	if current == "" {
		return nil
	}
	earlier := cmp.Or(columnOf("", p.earlier.runs).Failures(), "no check")
	return []string{fmt.Sprintf("%s; %s fails %s", current, p.earlier.options.from, earlier)}
}

// failUntested fails the runs for the gaps that both releases share. The tour is no such gap: it is not the file that leaves
// it out, but the role of an earlier release.
func (p releasePair) failUntested() {
	isOmitted := func(g untested.Gap) bool { return strings.HasPrefix(g.Subject, verdict.OmittedPrefix) }
	for i, run := range p.current.runs {
		p.current.runs[i].Gaps = slices.DeleteFunc(run.Gaps, isOmitted)
	}
	failUntestedVariants(p.earlier, p.current)
}

// compareReleases compares each variant with itself on the revision c.from. acceptedFile may be "".
func (c *comparison) compareReleases(ctx context.Context, acceptedFile string) error {
	var losses []compare.AcceptedLoss
	if acceptedFile != "" {
		var err error
		if losses, err = compare.ReadAccepted(acceptedFile); err != nil {
			return fmt.Errorf("%w: -accept: %w", cmdline.ErrInput, err)
		}
	}
	pairs, err := c.pairUp()
	if err != nil {
		return err
	}
	remarks := slices.Concat(c.remarks, c.mutantNote(), timingRemarks(c.variants))
	libraries, err := earlier.ChangedLibraries(c.from)
	if err != nil {
		return err
	}
	if len(libraries) > 0 {
		remarks = append(remarks, fmt.Sprintf("NOTE changes of libraries are not compared, since %s runs with those of this build: %s",
			c.from, strings.Join(libraries, ", ")))
	}
	cmdline.EnsureRuntime()
	if err := c.buildPairs(pairs); err != nil {
		return err
	}
	c.runPairs(ctx, pairs, c.seeds, losses)

	for _, p := range pairs {
		// If only this build cannot work, that is a failed run and not a mistake in the file.
		if err := refuseUnworkable(p.current.runs); err != nil && refuseUnworkable(p.earlier.runs) != nil {
			return err
		}
		p.failUntested()
		remarks = append(remarks, p.remarks()...)
	}
	trials := trialsOf(pairs, c.seeds, losses)
	var cells []compare.Cell
	for i, p := range pairs {
		cells = append(cells, compare.Cell{Trial: trials[i], Limits: p.current.limits})
	}
	result := compare.NewReleases(c.from, trials, losses)
	result.Interrupted = ctx.Err() != nil
	result.Grid = c.printGrid(cells, remarks)
	c.printf("\n%s\n", result.Text(remarks, columns))
	if err := result.Write(c.report, c.command, remarks); err != nil {
		return fmt.Errorf("write the comparison: %w", err)
	}
	c.printPageHint()
	if !result.OK() {
		return cmp.Or(ctx.Err(), cmdline.ErrFailed)
	}
	return ctx.Err()
}

// loadTrials is like loadVariants, for variants that are each compared with an earlier release.
func (c *comparison) loadTrials(files []string) error {
	wanted, err := compare.TrialVariants(files, c.settings)
	if err != nil {
		return fmt.Errorf("%w: %w", cmdline.ErrInput, err)
	}
	for _, v := range wanted {
		o := c.runOptions
		o.settings = v.Settings
		loaded, err := cmdline.Load([]string{v.File}, o.duration, o.settings...)
		if err != nil {
			return err
		}
		c.variants = append(c.variants, &variant{Variant: v, options: o, scenario: loaded[0]})
	}
	return nil
}

// pairUp prepares each variant for both releases. It drops those that cannot be compared, with a remark, so that a whole
// directory can be given.
func (c *comparison) pairUp() ([]releasePair, error) {
	var pairs []releasePair
	var kept []*variant
	var obstacle string
	for _, v := range c.variants {
		if reason := whyIncomparable(v.scenario); reason != "" {
			obstacle = v.Name + " is not compared: " + reason
			c.remarks = append(c.remarks, "NOTE "+obstacle)
			continue
		}
		p := releasePair{earlier: new(*v), current: v}
		p.earlier.scenario = new(*v.scenario)
		p.earlier.options.mutant = ""
		p.current.options.from = sim.CurrentRelease
		for _, side := range []*variant{p.earlier, p.current} {
			if err := cmdline.ResolveRelease(side.scenario, side.options.from); err != nil {
				return nil, fmt.Errorf("%w (for %s)", err, v.Name)
			}
		}
		pairs = append(pairs, p)
		kept = append(kept, v)
	}
	if len(pairs) == 0 {
		return nil, fmt.Errorf("%w: %s", cmdline.ErrInput, obstacle)
	}
	c.variants = kept
	return pairs, nil
}

// whyIncomparable returns why a scenario cannot run on one release at a time with the same measures, or "".
func whyIncomparable(s *spec.Scenario) string {
	switch {
	case s.IsStepwise():
		return "it has steps, and only a run with a fault phase has measures"
	case s.Storm:
		return "it is a storm, so each seed is another scenario"
	case s.Upgrades():
		return "its section upgrade mixes two releases; use simctl run -from"
	}
	asEarlier := *s
	asEarlier.Upgrade.From = sim.CurrentRelease
	if err := format.Check(asEarlier); err != nil {
		return "it cannot run on an earlier release: " + err.Error()
	}
	return ""
}

// buildPairs builds the program of each release.
func (o runOptions) buildPairs(pairs []releasePair) error {
	earlierBinary, err := cmdline.Build("", pairs[0].earlier.scenario)
	if err != nil {
		return err
	}
	currentBinary, err := cmdline.Build(o.mutant)
	if err != nil {
		return err
	}
	for _, p := range pairs {
		o.warn([]string{p.current.Name}, []*spec.Scenario{p.current.scenario})
		p.earlier.options.binary = earlierBinary
		p.current.options.binary = currentBinary
	}
	return nil
}

// runPairs runs all pairs on the first seeds, and then those that may differ on the following ones.
func (o runOptions) runPairs(ctx context.Context, pairs []releasePair, firstSeeds []uint64, accepted []compare.AcceptedLoss) {
	o.printf("%s on %s and on this build, with %s, %d in parallel\n", text.Count(len(pairs), "scenario"), o.from,
		text.Count(len(firstSeeds), "seed"), o.parallel)
	open := pairs
	for seeds := firstSeeds; ; {
		var sides []*variant
		for _, p := range open {
			sides = append(sides, p.earlier, p.current)
		}
		o.runVariants(ctx, sides, seeds)
		open = nil
		for i, trial := range trialsOf(pairs, firstSeeds, accepted) {
			if trial.Open(accepted...) {
				open = append(open, pairs[i])
			}
		}
		if len(open) == 0 || ctx.Err() != nil {
			return
		}
		last := seeds[len(seeds)-1]
		seeds = make([]uint64, compare.RoundSeeds)
		for i := range seeds {
			seeds[i] = last + 1 + uint64(i)
		}
		fmt.Fprintf(o.Err, "%s may differ: trying the fresh seeds %d..%d\n", text.Count(len(open), "scenario"), seeds[0],
			seeds[len(seeds)-1])
	}
}

// remarks returns the failures and warnings of this build, and a note if runs of the earlier revision have failed.
func (p releasePair) remarks() []string {
	all := p.current.warnings(nil)
	if failed := p.earlier.failed(); len(failed) > 0 {
		all = append(all, fmt.Sprintf("NOTE %s fails on %s in %d of %d runs, such as seed %d: %s", p.earlier.Name,
			p.earlier.options.from, len(failed), len(p.earlier.runs), failed[0].Seed, firstFailure(failed[0])))
	}
	return all
}
