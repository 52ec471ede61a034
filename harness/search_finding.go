package harness

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"tribune/internal/text"
	"tribune/sim/casefile"
	"tribune/sim/likelihood"
	"tribune/sim/runs"
)

// Finding is a case that fails, before and after shrinking.
type Finding struct {
	Kind     string // see Problem.Kind
	Failed   int    // number of cases with a problem of this kind; more than 1 only in a survey
	Found    Case   // the case before shrinking
	Smallest Result // the result of the smallest case that fails
	Cases    int    // number of cases tried, including this one
	Tries    int    // number of candidate runs whose results the shrinking used
	Stopped  bool   // shrinking ran out of time, or was canceled
	Name     string // file that holds the smallest case; only a suggested name if the case was not saved

	isSaved  bool   // the file Name exists
	from     string // the file of the saved case that the finding stems from, if any
	heldUp   string // describes a slow case because of which the shrinking ran out of time
	loadHint string // names the load of the smallest case
}

// newFinding returns the finding for a case with a problem of a kind, after a search has tried a number of cases.
// If the search saves findings, it writes the file at once, so that it survives if the test program is killed.
func (all Systems) newFinding(ctx context.Context, c Case, name, kind string, cases int, o Search) *Finding {
	f := &Finding{Kind: kind, Found: c, Smallest: Result{Case: c, Problem: kind}, Cases: cases, Failed: 1, Name: name}
	dir := o.findingsDir()
	if dir == "" {
		return f
	}
	f.Name = availableName(filepath.Join(dir, f.Name), func(name string) bool { return all.failsAgain(ctx, name, kind) })
	if err := f.write(); err != nil {
		o.Logf("%s: cannot save the case: %v", c.System, err)
		return f
	}
	f.isSaved = true
	o.Logf("%s: the case is saved in %s, and updated as it shrinks", c.System, f.Name)
	return f
}

// describeFinding fills in what Finding.String says about the smallest case so far.
func (all Systems) describeFinding(ctx context.Context, s System, o Search, f *Finding) error {
	if f.Smallest.Fingerprint == "" { // the case was not shrunk, so there is no full result yet
		r, err := all.runWithRetry(context.WithoutCancel(ctx), f.Found, runs.Options{Passages: maxHits})
		if err != nil {
			return err
		}
		f.Smallest = r
	}
	f.Smallest.explain()
	f.loadHint = s.loadHint(f.Smallest.Case, o.Bounds)
	return nil
}

// completeFinding is describeFinding for a case that shrinks no further. It also tests the advice, which takes further runs.
func (all Systems) completeFinding(ctx context.Context, s System, o Search, f *Finding) error {
	if err := all.describeFinding(ctx, s, o, f); err != nil {
		return err
	}
	all.testAdvice(ctx, s, &f.Smallest)
	return nil
}

// shrinkAndSave shrinks the case of a finding, and fills in the rest of it. It writes a saved case again with each reduction.
func (all Systems) shrinkAndSave(ctx context.Context, s System, o Search, f *Finding) error {
	if err := all.shrink(ctx, s, o, f); err != nil {
		return err
	}
	if err := all.completeFinding(ctx, s, o, f); err != nil {
		return err
	}
	f.Smallest.Case = f.Smallest.Case.withOptional(f.Smallest.missed)
	if !f.isSaved {
		return nil
	}
	return f.write()
}

// availableName returns the first of NAME.yaml, NAME-2.yaml and so on that does not exist or is replaceable.
func availableName(name string, replaceable func(name string) bool) string {
	base := strings.TrimSuffix(name, ".yaml")
	for n := 2; ; n++ {
		if _, err := os.Stat(name); err != nil || replaceable(name) {
			return name
		}
		name = fmt.Sprintf("%s-%d.yaml", base, n)
	}
}

// failsAgain reports whether the case in a file still fails in the same way. If not, the file may be a
// regression test for a fixed bug or for a different bug, and must be kept.
func (all Systems) failsAgain(ctx context.Context, name, failure string) bool {
	c, err := Load(name)
	if err != nil {
		return false
	}
	r, _, err := all.run(ctx, c, runs.Options{Passages: maxHits})
	return err == nil && r.reported.Kind == failure
}

// write writes the smallest case to its file, atomically.
func (f *Finding) write() error {
	if err := os.MkdirAll(filepath.Dir(f.Name), 0o755); err != nil {
		return err
	}
	temporary := f.Name + ".new"
	if err := os.WriteFile(temporary, f.File(), 0o644); err != nil {
		return err
	}
	return os.Rename(temporary, f.Name)
}

// oneLine formats a case on one line. Equal cases give equal lines.
func oneLine(c Case) string {
	return strings.ReplaceAll(strings.TrimSpace(string(casefile.Write(c, Case{}, ""))), "\n", "; ")
}

// String describes the finding: the problem, the faults, and the case as a file.
func (f *Finding) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n", f.Smallest.Describe())
	for _, fault := range f.Smallest.Faults {
		until := fmt.Sprintf("%.3fs", fault.Until.Seconds())
		if fault.IsPermanent() {
			until = "the end"
		}
		fmt.Fprintf(&b, "%9.3fs to %10s  %s\n", fault.At.Seconds(), until, fault.Description())
	}
	if hasRun := f.Smallest.Fingerprint != ""; hasRun && len(f.Smallest.Faults) == 0 {
		fmt.Fprintln(&b, "no fault is needed")
	}
	b.WriteString(f.loadHint)
	fmt.Fprintf(&b, "\n%s:\n\n%s", f.provenance(), f.File())
	if f.heldUp != "" {
		fmt.Fprintf(&b, "\n%s\n", f.heldUp)
	}
	fmt.Fprintf(&b, "\nto replay it and print its events: %s\n", replayCommand(f.Name))
	fmt.Fprintf(&b, "add -%s FILE.html for a timeline, -%s 'goto 5s; nodes' to inspect its nodes,\n", pageFlag, debugFlag)
	fmt.Fprintf(&b, "or -%s %d to estimate when it went wrong (takes many runs)\n", likelihoodFlag,
		likelihood.DefaultFutures)
	return b.String()
}

// provenance says how the case was found, and what to do with its file.
func (f *Finding) provenance() string {
	if f.from != "" && f.from == f.Name {
		return fmt.Sprintf("the saved case %s fails; delete it if the program need not survive it", f.Name)
	}
	found := "found after " + text.Count(f.Cases, "case")
	if f.from != "" {
		found = "found in a variation of the saved case " + f.from
	}
	found += ", shrunk in " + text.Count(f.Tries, "attempt")
	if f.Stopped {
		found += " until it timed out or was canceled: it may shrink further"
	}
	switch {
	case !f.isSaved:
		return fmt.Sprintf("%s; save it as the file %s", found, f.Name)
	case filepath.Dir(f.Name) == savedDir:
		return fmt.Sprintf("%s; commit the file %s, which the test now runs first", found, f.Name)
	}
	return fmt.Sprintf("%s; as the file %s", found, f.Name)
}

// File returns the smallest case as the text of a file that Load reads.
func (f *Finding) File() []byte { return casefile.Write(f.Smallest.Case, Case{}, f.Smallest.Problem) }
