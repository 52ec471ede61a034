package report

import (
	"fmt"
	"strings"
	"time"

	"tribune/page"
	"tribune/scenarios/plan/explain"
	"tribune/scenarios/verdict"
)

// Text returns the report as plain text.
func Text(run Run, d page.Data) string {
	r := run.Result
	var b strings.Builder
	b.WriteString(d.Plan)
	if run.Mutant != "" {
		fmt.Fprintf(&b, "\nThe agents had the deliberate bug %s.\n", run.Mutant)
	}
	b.WriteString("\nVerdicts\n")
	for _, v := range d.Verdicts {
		mark := "ok"
		if !v.OK {
			mark = "FAILED"
		}
		fmt.Fprintf(&b, "  %-7s %s: %s, expected %s. %s\n", mark, v.Check, v.Got, v.Expected, v.Text)
		for i, f := range v.Findings {
			if i == 10 {
				fmt.Fprintf(&b, "          and %d more\n", len(v.Findings)-i)
				break
			}
			fmt.Fprintf(&b, "          %s: %s\n", f.Kind, f.Text)
		}
	}
	if lines := r.Measures.Lines(); len(lines) > 0 {
		fmt.Fprintf(&b, "\nMeasures\n  %s\n", strings.Join(lines, "\n  "))
		if timing := explain.RaftTiming(run.Plan.Scenario); timing != "" {
			fmt.Fprintf(&b, "Note: %s\n", timing)
		}
	}
	if notes := explain.Unmeasured(run.Scenario, r.Measures); len(notes) > 0 { // the plan has the other notes
		fmt.Fprintf(&b, "Note: %s\n", strings.Join(notes, "\nNote: "))
	}
	if len(r.Deadlocks) > 0 && !r.OK() {
		fmt.Fprintf(&b, "\nStuck goroutines\n  %s\n", strings.ReplaceAll(strings.Join(r.Deadlocks, "\n"), "\n", "\n  "))
	}
	if c := run.Likelihood; len(c) > 0 {
		fmt.Fprintf(&b, "\nHow likely the failure was\n%s  %s\n", c.Table(), c.Summary())
	}
	if d.Died != nil {
		fmt.Fprintf(&b, "\nThe run crashed (%s). This report is from its trace.\nOutput of the process:\n\n%s\n",
			d.Died.End, d.Died.Output)
	}
	fmt.Fprintf(&b, "\nKey/value operations: %v.\n", r.Ops)
	fmt.Fprintf(&b, "%v of virtual time in %v of real time.\n", r.Virtual, run.Took.Round(time.Millisecond))
	if d.Died == nil {
		b.WriteString(statistics(run))
	}
	if d.Steps != "" {
		fmt.Fprintf(&b, "\nSteps\n%s\n", d.Steps)
	}
	b.WriteString("\nFaults\n")
	for _, f := range r.Faults {
		fmt.Fprintf(&b, "  %9.3fs to %9.3fs  %s\n", f.At.Seconds(), f.Until.Seconds(), f.Description())
	}
	if len(d.Tour) > 0 {
		b.WriteString("\nTour\n" + tourLines(d.Tour, r.Toured.Faults))
	}
	b.WriteString("\nLeaders\n")
	for _, l := range r.Leaders {
		fmt.Fprintf(&b, "  %9.3fs to %9.3fs  term %d  %s\n", l.At.Seconds(), l.Until.Seconds(), l.Term, l.Server)
	}
	for _, deposition := range r.Depositions {
		fmt.Fprintf(&b, "  %v\n", deposition)
	}
	b.WriteString("\nCommands\n")
	for _, c := range d.Replay {
		fmt.Fprintf(&b, "  %s\n      %s\n", c.Line, c.About)
	}
	fmt.Fprintf(&b, "\nIn this directory: %s (open it in a browser), %s (print it with `simctl trace`), %s\n(includes "+
		"the operations)", PageFile, TraceFile, ResultFile)
	if d.Died != nil {
		fmt.Fprintf(&b, ", %s (complete output of the process)", DeathFile)
	}
	if d.PictureFile != "" {
		fmt.Fprintf(&b, ", %s (the history that is not linearizable)", PictureFile)
	}
	b.WriteString(".\n")
	return b.String()
}

// tourLines lists the phases of a tour, each with the faults that began in it.
func tourLines(phases []page.Phase, faults []verdict.Fault) string {
	var b strings.Builder
	for _, p := range phases {
		until := time.Duration(p.Until)
		fmt.Fprintf(&b, "  %9.3fs to %9.3fs  %s\n", time.Duration(p.From).Seconds(), until.Seconds(), p.Text)
		for ; len(faults) > 0 && faults[0].At < until; faults = faults[1:] {
			f := faults[0]
			fmt.Fprintf(&b, "  %9.3fs to %9.3fs    %s\n", f.At.Seconds(), f.Until.Seconds(), f.Description())
		}
	}
	return b.String()
}

// statistics returns the fingerprint and the metrics, which only a complete run has.
func statistics(run Run) string {
	r := run.Result
	return fmt.Sprintf("Fingerprint %s\nSchedule %v: %d turns of goroutines, %d preemptions; about %.0f "+
		"distinct pairs and %.0f\ndistinct sequences of four successive turns.\n\n%s",
		r.Fingerprint, run.Plan.Scenario.Schedule, r.Figures.Turns.Count, r.Figures.Turns.Preempted,
		r.Figures.Turns.Pairs.Estimate(), r.Figures.Turns.Windows.Estimate(), r.Figures.Text())
}
