package mutantcmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"tribune/internal/progress"
	"tribune/internal/text"
	"tribune/scenarios/mutants"
)

// suiteTable prints a table with one row for each mutant, and a progress line below it.
type suiteTable struct {
	*console
	options  suiteOptions
	baseline mutants.Rates
	count    int // number of mutants
	started  time.Time

	mu      sync.Mutex // guards the fields below
	running []string   // the mutants that are being tested
	done    int
	runs    int
	virtual time.Duration
	line    *progress.Line
}

func newSuiteTable(c *console, o suiteOptions, baseline mutants.Rates, count int) *suiteTable {
	return &suiteTable{console: c, options: o, baseline: baseline, count: count, started: time.Now(),
		line: progress.New(c.err)}
}

// formatRow formats a row, padding each cell to the width of its column.
func (t *suiteTable) formatRow(mutant, area string, rest ...string) string {
	row := fmt.Sprintf("%-28s  %-16s", mutant, area)
	widths := []int{13, 6, 13} // caught by, seeds, virtual time
	if t.options.seeds > 0 {
		widths = []int{13, 9, 5, 12, 13, 12} // caught by, caught, rate, interval, virtual time, before
	}
	for i, c := range rest {
		width := 20 // the results of storms
		if i < len(widths) {
			width = widths[i]
		}
		row += fmt.Sprintf("  %-*s", width, c)
	}
	return strings.TrimRight(row, " ")
}

func (t *suiteTable) printHeader() {
	names := []string{"caught by", "seeds", "virtual time"}
	if t.options.seeds > 0 {
		names = []string{"caught by", "caught", "rate", "95 %", "virtual time", "before"}
	}
	if t.options.plain {
		names = append(names, "plain")
	}
	if t.options.guided {
		names = append(names, "guided")
	}
	t.println(t.formatRow("mutant", "area", names...))
}

// printRow prints the result of a mutant.
func (t *suiteTable) printRow(result mutantResult) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.line.Clear()
	r := result.rate
	caughtBy := r.Check
	if r.Caught == 0 {
		caughtBy = "NOT CAUGHT"
	}
	rest := []string{caughtBy, fmt.Sprint(r.Seeds), r.ToCatch}
	if t.options.seeds == 0 {
		rest[2] = totalVirtual(result.trials).Round(time.Second).String()
	} else {
		rest = []string{caughtBy, fmt.Sprintf("%d of %d", r.Caught, r.Seeds), fmt.Sprintf("%.2f", r.Rate),
			fmt.Sprintf("%.2f to %.2f", r.Interval[0], r.Interval[1]), r.ToCatch, t.baselineCell(result)}
	}
	if t.options.plain {
		rest = append(rest, r.Plain.String())
	}
	if t.options.guided {
		rest = append(rest, r.Guided.String())
	}
	t.println(t.formatRow(result.mutant.Name, result.mutant.Area, rest...))
	for _, seed := range result.falseAlarms {
		t.printf("  FALSE ALARM  the agent without the bug fails: simctl run -seed %d %s/%s\n", seed,
			t.options.dir, result.mutant.Scenario)
	}
	if result.err != nil {
		first, _, _ := strings.Cut(result.err.Error(), "\n\n") // omits the goroutine dump of a crash
		t.printf("  FAILED  %s\n", first)
	}
}

// baselineCell returns the cell of the column "before": the mutant's rate in the baseline.
func (t *suiteTable) baselineCell(result mutantResult) string {
	baseline, known := t.baseline.Of(result.mutant.Name)
	switch {
	case !known:
		return "new"
	case result.halved:
		return fmt.Sprintf("%.2f HALVED", baseline.Rate)
	}
	return fmt.Sprintf("%.2f", baseline.Rate)
}

// totalVirtual returns the sum of the trials' virtual times.
func totalVirtual(trials []mutants.Trial) (sum time.Duration) {
	for _, t := range trials {
		sum += t.Virtual
	}
	return sum
}

// begin adds a mutant to those in the progress line.
func (t *suiteTable) begin(mutant string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.running = append(t.running, mutant)
	t.progress()
}

// end counts a mutant as done.
func (t *suiteTable) end(mutant string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.running = slices.DeleteFunc(t.running, func(name string) bool { return name == mutant })
	t.done++
	t.progress()
}

// countRun adds a run and its virtual time to the totals.
func (t *suiteTable) countRun(virtual time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.runs++
	t.virtual += virtual
	t.progress()
}

func (t *suiteTable) progress() {
	t.line.Show(func() string {
		took := time.Since(t.started)
		return fmt.Sprintf("  %d of %d mutants done, %s, %s; now %s; %s",
			t.done, t.count, text.Count(t.runs, "run"), progress.Speed(t.virtual, took),
			strings.Join(t.running, ", "),
			cmp.Or(progress.Left(took, t.done, t.count), "no estimate yet"))
	})
}

// summary prints the totals, the mutants that were not caught and the verdict, and reports whether all results are ok.
func (t *suiteTable) summary(all []mutantResult) bool {
	t.line.Clear()
	caught := 0
	var failures []string
	var timesToCatch []time.Duration
	var missed []mutants.Mutant
	for _, result := range all {
		if failure := result.failure(); failure != "" {
			failures = append(failures, fmt.Sprintf("%s (%s)", result.mutant.Name, failure))
		}
		if result.rate.Caught == 0 {
			missed = append(missed, result.mutant)
			continue
		}
		caught++
		timeToCatch := totalVirtual(result.trials)
		if t.options.seeds > 0 {
			timeToCatch, _ = mutants.TimeToCatch(result.trials)
		}
		timesToCatch = append(timesToCatch, timeToCatch)
		if result.mutant.Escapes != "" {
			t.printf("%s was caught, although it is listed as escaping: %s\n", result.mutant.Name,
				result.mutant.Escapes)
		}
	}
	t.printf("%d of %d caught", caught, len(all))
	if median, known := mutants.Median(timesToCatch, len(all)); known {
		t.printf("; median virtual time to the first catch: %v", median.Round(time.Second))
	}
	t.printf("; %s in %v\n", text.Count(t.runs, "run"), time.Since(t.started).Round(time.Second))
	if len(all) == len(mutants.All()) {
		missed = append(missed, mutants.Escaped()...)
	}
	for _, m := range missed {
		reason := m.Escapes
		if reason == "" {
			reason = fmt.Sprintf("%s should catch it within %d seeds", m.Scenario, m.MaxSeeds)
		}
		t.printf("  not caught: %s (%s): %s\n", m.Name, m.Area, reason)
	}
	if len(failures) > 0 {
		t.println("FAIL: " + strings.Join(failures, ", "))
		return false
	}
	t.println("PASS")
	return true
}
