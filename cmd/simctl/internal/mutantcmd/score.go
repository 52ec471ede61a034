package mutantcmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/cmd/simctl/internal/mutate"
	"tribune/cmd/simctl/internal/scoring"
	"tribune/internal/progress"
	"tribune/internal/text"
	"tribune/scenarios/mutants"
)

// scorePrinter prints the progress and the results of mutants generate and find.
type scorePrinter struct {
	*console
	line       *progress.Line
	equivalent map[string]string // by mutant name, the reason why it is equivalent to the original code
	describe   func(scoring.Result) string
	wanted     []mutate.Mutant
	maxRuns    int // for each mutant
	nameWidth  int // length of the longest mutant name

	failed      int           // number of failures in the baseline: the runs without a mutant
	baselineCPU time.Duration // CPU time of the baseline, including runs loaded from the journal

	mu          sync.Mutex // guards the fields below, which describe the current phase
	unit        string     // what done and total count
	done, total int
	doneAtStart int // value of done when the first executed run ended; excluded from the estimate
	runs        int // runs executed, excluding those loaded from the journal
	started     time.Time
}

// newScorePrinter prints the heading, and sets m.Ran to update the progress line. kind is a word such as "written".
func newScorePrinter(c *console, m *scoring.Measurement, kind string, runs int, wanted []mutate.Mutant) *scorePrinter {
	p := &scorePrinter{console: c, line: progress.New(c.err), describe: describeResult, wanted: wanted,
		maxRuns: min(m.MaxRuns, runs), unit: "runs without a mutant", total: runs}
	for _, m := range wanted {
		p.nameWidth = max(p.nameWidth, len(m.Name))
	}
	m.Ran = p.countRun
	c.printf("%d of %d %s mutants against %s; results are saved in %s\n", len(wanted), len(m.All), kind,
		text.Count(runs, "run"), m.Journal.Name())
	return p
}

// loadEquivalent loads the list of equivalent mutants, and reports those that are not among all.
func (p *scorePrinter) loadEquivalent(all []mutate.Mutant) {
	p.equivalent = mutants.Equivalent()
	for _, name := range slices.Sorted(maps.Keys(p.equivalent)) {
		if !slices.ContainsFunc(all, func(m mutate.Mutant) bool { return m.Name == name }) {
			p.printError("NOTE %s is listed as equivalent, but no such mutant exists; its code may have changed", name)
		}
	}
}

// measure runs the baseline and then the mutants, and prints each result.
func (p *scorePrinter) measure(ctx context.Context, m *scoring.Measurement, runs []scoring.Run) ([]scoring.Result, error) {
	defer p.line.Clear()
	if err := m.Baseline(ctx, runs, p.recordBaseline); err != nil {
		return nil, err
	}
	if p.failed == len(runs) {
		return nil, cmdline.ErrFailed
	}
	p.beginMutants()
	return m.Test(ctx, p.wanted, p.printResult)
}

// baselineError returns cmdline.ErrFailed if a run failed without a mutant.
func (p *scorePrinter) baselineError() error {
	if p.failed > 0 {
		return cmdline.ErrFailed
	}
	return nil
}

func (p *scorePrinter) countRun() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.runs++; p.runs == 1 {
		p.doneAtStart, p.started = p.done, time.Now()
	}
	p.show()
}

func (p *scorePrinter) advance() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.done++
	p.show()
}

func (p *scorePrinter) show() {
	if p.runs == 0 {
		return
	}
	p.line.Show(func() string {
		// The first item began before p.started, so the estimate leaves it out.
		left := progress.Left(time.Since(p.started), p.done-p.doneAtStart-1, p.total-p.doneAtStart-1)
		return fmt.Sprintf("  %d of %d %s done, %s executed; %s", p.done, p.total, p.unit, text.Count(p.runs, "run"),
			cmp.Or(left, "no estimate yet"))
	})
}

// recordBaseline records a run without a mutant, and prints it if it failed.
func (p *scorePrinter) recordBaseline(r scoring.Run, t scoring.Trial) {
	p.baselineCPU += t.CPU
	if !t.Passed {
		p.failed++
		p.line.Clear()
		p.printf("FAILED without a mutant, so it is not used: %s\n", replayCommand(r, ""))
	}
	p.advance()
}

// beginMutants begins the phase after the baseline.
func (p *scorePrinter) beginMutants() {
	p.line.Clear()
	p.printf("%d of %d runs pass without a mutant; each mutant gets at most %d of them\n\n",
		p.total-p.failed, p.total, p.maxRuns)
	p.unit, p.done, p.total, p.runs = "mutants", 0, len(p.wanted), 0
}

// printResult prints the result of a mutant.
func (p *scorePrinter) printResult(r scoring.Result) {
	p.line.Clear()
	p.printf("%-9s  %-*s  %s\n", r.Outcome, p.nameWidth, r.Mutant.Name, p.describe(r))
	if !r.Outcome.Survived() {
		if len(p.wanted) == 1 && r.By.Test == nil { // go test has no flag for a mutant
			p.printf("To replay it: %s\n", replayCommand(r.By, r.Mutant.Name))
		}
		if p.equivalent[r.Mutant.Name] != "" {
			p.printf("  WARNING it is listed as equivalent; the list is wrong, or this run fails for another reason\n")
		}
	}
	p.advance()
}

func describeResult(r scoring.Result) string {
	switch r.Outcome {
	case mutants.Unreached:
		return "no run reached it"
	case mutants.Unchanged:
		return text.Count(r.Reached, "run") + " reached it, never with values for which it makes a difference"
	case mutants.Missed:
		return fmt.Sprintf("%s reached it, and in %d it could change a value or branch; %d tried with the mutant, "+
			"of which %d had another fingerprint",
			text.Count(r.Reached, "run"), r.Candidates, r.Tried, r.Diverged)
	}
	return fmt.Sprintf("run %d: %s, seed %d: %s", r.Tried, r.By.Order.Scenario.Name, r.By.Order.Seed,
		cmp.Or(strings.Join(r.Checks, ", "), "the run hung"))
}

func replayCommand(r scoring.Run, mutant string) string {
	if r.Test != nil {
		return fmt.Sprintf("go test -run '^%s$' %s", r.Test.Name, r.Test.Package)
	}
	return fmt.Sprintf("%s run%s -seed %d %s", cmdline.Invocation(os.Args[0]), cmdline.MutantOption(mutant), r.Order.Seed,
		text.ShellQuote(r.File))
}

// diffOf returns the unified diff of a generated mutant, for git apply.
func diffOf(m mutate.Mutant) string {
	return fmt.Sprintf("--- a/%[1]s\n+++ b/%[1]s\n%s", strings.TrimPrefix(m.File, "tribune/"), m.Diff())
}

// printSurvivors prints the mutants that neither runs nor Go tests caught, with their diffs, by file and line.
// "Model-labelled" means that a language model classified the mutant as equivalent.
func (p *scorePrinter) printSurvivors(results []scoring.Result, tests goTestResults) {
	p.line.Clear()
	results = slices.DeleteFunc(slices.Clone(results), func(r scoring.Result) bool {
		return !r.Outcome.Survived() || tests.caughtBy[r.Mutant.Name] != ""
	})
	slices.SortFunc(results, func(a, b scoring.Result) int {
		return cmp.Or(cmp.Compare(a.Mutant.File, b.Mutant.File), cmp.Compare(a.Mutant.Line, b.Mutant.Line))
	})
	for _, r := range results {
		p.printf("\nSURVIVED %s: %s\n", r.Mutant.Name, describeResult(r))
		if reason := p.equivalent[r.Mutant.Name]; reason != "" {
			p.printf("equivalent (model-labelled): %s\n", reason)
		}
		p.print(diffOf(r.Mutant))
	}
}

// printCost prints the cost of the measurement, and how to replay a catch.
func (p *scorePrinter) printCost(results []scoring.Result) {
	var runs int
	var cpu time.Duration
	for _, r := range results {
		runs += r.Tried
		cpu += r.CPU
	}
	p.printf("Processor time of the runs: %v without mutants, %v in %s with them.\n",
		p.baselineCPU.Round(time.Second), cpu.Round(time.Second), text.Count(runs, "run"))
	if i := slices.IndexFunc(results, func(r scoring.Result) bool { return r.Outcome == mutants.Caught }); i >= 0 {
		p.printf("To replay a caught mutant: %s\n", replayCommand(results[i].By, results[i].Mutant.Name))
	}
}
