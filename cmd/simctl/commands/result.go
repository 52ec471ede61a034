package commands

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/cmd/simctl/internal/compare"
	"tribune/internal/progress"
	"tribune/internal/text"
	"tribune/page"
	"tribune/scenarios/plan/explain"
	"tribune/scenarios/report"
	"tribune/scenarios/runner"
	"tribune/scenarios/spec/measure"
	"tribune/scenarios/verdict"
	"tribune/sim/exercise"
)

// columns is the width of the printed results.
const columns = 100

// printResult prints the verdicts and statistics of a run.
func (o runOptions) printResult(run report.Run) {
	r := run.Result
	for _, v := range r.Verdicts {
		if v.Check == verdict.Exercised {
			o.printExercised(v, r.Exercised)
			continue
		}
		label := fmt.Sprintf("  ok     %-12s ", v.Check)
		if !v.OK {
			label = fmt.Sprintf("  FAILED %-12s ", v.Check)
		}
		outcome := v.Got
		if !v.OK {
			outcome += ", expected " + v.Expected
		} else if v.Expected == "violated" {
			outcome += ", as expected"
		}
		findings := report.Findings(r, v)
		repeated := len(findings) > 0 && (v.Check == "invariants" || v.Check == "recovery") // by the first finding
		if v.Text != "" && !repeated {
			outcome += ": " + v.Text
		}
		o.printRow(label, outcome)
		o.printFindings(findings)
	}
	if len(r.Deadlocks) > 0 && !r.OK() { // the report lists them all
		o.printf("  stuck        %s\n", strings.ReplaceAll(r.Deadlocks[0], "\n", "\n"+findingIndent))
	}
	o.printMeasures(r.Measures)
	o.printDistinct(timingLabel, explain.RaftTiming(run.Plan.Scenario))
	o.printDistinct(firstJoinsLabel, explain.FirstJoins(run.Plan.Scenario))
	o.printf("  operations   %v\n", r.Ops)
	o.printf("  cluster      %s injected, %s\n", text.Count(len(r.Faults), "fault"), text.Count(len(r.Leaders), "election"))
	for _, d := range r.Depositions {
		o.printf("  leader       %v\n", d)
	}
	took, turns := run.Took.Seconds(), r.Figures.Turns
	if o.details {
		o.printf("  schedule     %v: %d turns of goroutines, %d preemptions; "+
			"about %.0f distinct sequences of two turns and %.0f of four\n",
			run.Plan.Scenario.Schedule, turns.Count, turns.Preempted, turns.Pairs.Estimate(), turns.Windows.Estimate())
	}
	o.printf("  speed        %v virtual in %v: %s, %.0f events per second\n",
		r.Virtual.Round(time.Second), run.Took.Round(time.Millisecond),
		progress.Speed(r.Virtual, run.Took), float64(r.Events)/took)
	o.printf("  fingerprint  %s\n", r.Fingerprint)
}

// printMeasures prints the table of a run's measures, if it has any.
func (o runOptions) printMeasures(results measure.Results) {
	label := "measures"
	for _, line := range results.Lines() {
		o.printf("  %-12s %s\n", label, line)
		label = ""
	}
	o.printRest(results.Split)
}

// printRest prints the main measures of the applications that a single fault has not hit, if it has hit any.
func (o runOptions) printRest(split *measure.Split) {
	if split == nil || len(split.Machines) == 0 {
		return
	}
	var values []string
	for _, v := range split.Rest {
		if v.Zone == "" && slices.Contains(compare.MainMeasures(), v.Name) {
			values = append(values, fmt.Sprint(v.Name, " ", v))
		}
	}
	if len(values) > 0 {
		hit := text.Count(len(split.Machines), "machine")
		o.printList("  rest         ", fmt.Sprintf("without the %s that the fault hit: %s", hit, strings.Join(values, ", ")))
	}
}

// The labels of the rows that say how a run differs from a real cluster.
const (
	timingLabel     = "  timing       "
	firstJoinsLabel = "  start        "
)

// printDistinct prints a row for each distinct text that is not empty.
func (o runOptions) printDistinct(label string, texts ...string) {
	for _, text := range slices.Compact(slices.Sorted(slices.Values(texts))) {
		if text != "" {
			o.printRow(label, text)
		}
	}
}

// printConditions prints how the timings and the first joins of runs differ from those of a real cluster.
func (o runOptions) printConditions(runs []report.Summary) {
	var timings, firstJoins []string
	for _, run := range runs {
		timings = append(timings, run.Timing)
		firstJoins = append(firstJoins, run.FirstJoins)
	}
	o.printDistinct(timingLabel, timings...)
	o.printDistinct(firstJoinsLabel, firstJoins...)
}

// printExercised prints what a run exercised, and below it what it did not.
func (o runOptions) printExercised(v verdict.Verdict, e exercise.Summary) {
	mark := "ok"
	if !v.OK {
		mark = "FAILED"
	}
	label := fmt.Sprintf("  %-6s %-12s ", mark, v.Check)
	operations, faults, _ := strings.Cut(e.String(), "; ")
	if len(label+v.Got+": "+e.String()) <= columns {
		o.printRow(label, v.Got+": "+e.String())
	} else {
		o.printList(label, v.Got+": "+operations)
		o.printList(strings.Repeat(" ", len(label)), faults)
	}
	for _, g := range e.Gaps {
		o.printRow(fmt.Sprintf("%s%s: ", findingIndent, g.Severity), g.Text)
	}
}

// printPass prints the short form of a passing run, for -seeds: all checks but exercised in one row.
func (o runOptions) printPass(r verdict.Result) {
	var checks []string
	for _, v := range r.Verdicts {
		switch {
		case v.Check == verdict.Exercised:
		case v.Got != v.Expected:
			checks = append(checks, v.Check+" ("+v.Got+")")
		default:
			checks = append(checks, v.Check)
		}
	}
	o.printRow("  ok     ", strings.Join(checks, ", "))
	o.printExercised(r.Verdicts[len(checks)], r.Exercised)
	o.printf("  fingerprint  %s\n", r.Fingerprint)
}

// findingIndent begins the lines below a check.
const findingIndent = "           "

// printFindings prints the first few findings; the HTML report lists them all.
func (o runOptions) printFindings(all []page.Finding) {
	const maxFindings = 3
	for _, f := range all[:min(len(all), maxFindings)] {
		first, rest, _ := strings.Cut(f.Text, "\n")
		o.printRow(fmt.Sprintf("%s%s: ", findingIndent, f.Kind), first)
		for line := range strings.Lines(rest) { // of a step
			o.println(findingIndent + "  " + strings.TrimSpace(line))
		}
	}
	if len(all) > maxFindings {
		o.printf("%sand %d more\n", findingIndent, len(all)-maxFindings)
	}
}

// printRow prints a label and a text. The text wraps with a hanging indent, unless -details is given.
func (o runOptions) printRow(label, text string) { o.printWords(label, strings.Split(text, " ")) }

// printList is printRow for a text that wraps only after its commas.
func (o runOptions) printList(label, text string) {
	o.printWords(label, strings.Split(strings.ReplaceAll(text, ", ", ",\n"), "\n"))
}

func (o runOptions) printWords(label string, words []string) {
	line := label + words[0]
	for _, word := range words[1:] {
		if !o.details && len(line)+1+len(word) > columns {
			o.println(line)
			line = strings.Repeat(" ", len(label)-1)
		}
		line += " " + word
	}
	o.println(line)
}

// printCrash prints the beginning of the output of a crashed process.
func (c *Console) printCrash(exitErr *runner.ExitError) {
	const limit = 12
	c.printf("  FAILED the run ended without a result: %v\n", exitErr.Err)
	lines := strings.Split(exitErr.Output, "\n")
	for _, line := range lines[:min(len(lines), limit)] {
		c.printf("    %s\n", line)
	}
	if left := len(lines) - limit; left > 0 {
		c.printf("    and %s, in %s of the report\n", text.Count(left, "more line"), report.DeathFile)
	}
}

// printSummary prints PASS or FAIL for all runs, and how to get the report of the first failed run or, if all passed,
// of the first run.
func (o runOptions) printSummary(all []report.Summary) {
	failed := slices.DeleteFunc(slices.Clone(all), func(s report.Summary) bool { return s.OK })
	o.println()
	if len(all) > 1 {
		o.printf("%d of %d runs as expected\n", len(all)-len(failed), len(all))
	}
	run := all[0]
	if len(failed) == 0 {
		o.println("PASS: every check came out as expected" + withWarnings(all))
	} else {
		run = failed[0]
		o.printf("FAIL: %s failed%s\n", text.Count(len(failed), "run"), withWarnings(all))
	}
	if run.Report != "" {
		o.printf("To see the report: xdg-open %s\n", text.ShellQuote(filepath.Join(run.Report, report.PageFile)))
		return
	}
	dir := cmdline.ReportDir
	if cmdline.CheckWritableDir("-report", dir) != nil {
		dir = filepath.Join(os.TempDir(), dir)
	}
	args := append([]string{"run", "-report", dir, "-seed", fmt.Sprint(run.Seed)}, o.flags()...)
	if o.mutant != "" {
		args = append(args, "-mutant", o.mutant)
	}
	o.printf("For a report: %s %s %s\n", cmdline.Invocation(os.Args[0]), shellWords(args), text.ShellQuote(run.File))
}

// withWarnings returns the end of a summary that counts the warnings of runs, or "" if they have none.
func withWarnings(all []report.Summary) string {
	n := 0
	for _, s := range all {
		n += len(s.Warnings)
	}
	if n == 0 {
		return ""
	}
	return ", with " + text.Count(n, "warning") + " (see above)"
}
