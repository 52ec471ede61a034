package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/internal/progress"
	"tribune/internal/text"
	"tribune/scenarios/report"
	"tribune/scenarios/spec"
	"tribune/sim/runs/coverage"
)

// checkCover checks the option -cover.
func (o runOptions) checkCover() error {
	if o.cover != "" && o.mutant != "" {
		return fmt.Errorf("%w: give -cover or -mutant, not both: a mutant's lines differ from the sources", cmdline.ErrInput)
	}
	return cmdline.CheckOutputFile("-cover", o.cover)
}

// buildProgram returns the program that executes the runs, or "" for this program.
func (o runOptions) buildProgram(all []*spec.Scenario) (binary string, err error) {
	if o.cover == "" {
		return cmdline.Build(o.mutant, all...)
	}
	return cmdline.BuildWithCoverage(progress.New(o.Err), all...)
}

// runFunc executes runs and returns their summaries.
type runFunc func(context.Context, []job) ([]report.Summary, error)

// withCoverage wraps run to write the profile of -cover, if that option is given.
func (o runOptions) withCoverage(run runFunc) runFunc {
	if o.cover == "" {
		return run
	}
	return func(ctx context.Context, jobs []job) ([]report.Summary, error) {
		collector, err := coverage.NewCollector()
		if err != nil {
			return nil, err
		}
		summaries, err := run(collector.Context(ctx), jobs)
		// Write the coverage of the completed runs even after an interruption.
		if werr := o.writeCover(context.WithoutCancel(ctx), collector); werr != nil {
			err = errors.Join(err, fmt.Errorf("-cover %s: %w", o.cover, werr))
		}
		return summaries, errors.Join(err, collector.Close())
	}
}

func (o runOptions) writeCover(ctx context.Context, collector *coverage.Collector) error {
	profile, err := collector.Profile(ctx, cmdline.AgentPackages)
	if err != nil {
		return err
	}
	if err := os.WriteFile(o.cover, profile, 0o666); err != nil {
		return err
	}
	packages, err := coverage.Summarize(profile)
	if err != nil {
		return err
	}
	o.print(coverSummary(packages, o.details))
	o.printf("To see the lines: go tool cover -html %s\n", text.ShellQuote(o.cover))
	return nil
}

// coverSummary returns the total coverage and a table of packages, those with the most uncovered statements first.
// Unless all is set, the table is truncated.
func coverSummary(packages []coverage.Package, all bool) string {
	const maxRows = 8
	uncovered := func(p coverage.Package) int { return p.Statements - p.Covered }
	percent := func(p coverage.Package) float64 { return 100 * float64(p.Covered) / float64(max(p.Statements, 1)) }
	var total coverage.Package
	for _, p := range packages {
		total.Statements += p.Statements
		total.Covered += p.Covered
	}
	packages = slices.Clone(packages)
	slices.SortStableFunc(packages, func(a, b coverage.Package) int { return cmp.Compare(uncovered(b), uncovered(a)) })
	var b strings.Builder
	fmt.Fprintf(&b, "\nCoverage: %d of the agent's %d statements ran (%.1f %%).\n", total.Covered, total.Statements,
		percent(total))
	fmt.Fprintf(&b, "  %-28s %9s %8s\n", "package", "never ran", "covered")
	for i, p := range packages {
		if i == maxRows && !all {
			fmt.Fprintf(&b, "  and %d more, which -details lists\n", len(packages)-maxRows)
			break
		}
		fmt.Fprintf(&b, "  %-28s %9d %6.1f %%\n", strings.TrimPrefix(p.Path, "tribune/"), uncovered(p), percent(p))
	}
	return b.String()
}
