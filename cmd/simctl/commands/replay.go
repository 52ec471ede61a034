package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/scenarios/plan/draw"
	"tribune/scenarios/report"
	"tribune/scenarios/runner"
	"tribune/sim/launch"
	"tribune/sim/trace"
)

func (c *Console) replay(ctx context.Context, args []string) error {
	f := cmdline.Flags("replay", "[options] REPORT",
		`Replays the run of a report, with the mutant that its agents had, and compares
the fingerprints. If they differ, it names the first event that differs. Then
either the program has changed, and a warning is printed, or the simulator has a
bug. A run that crashed must crash again, in the same way.`)
	verbose := f.Bool("v", false, "print debug logs, if the run was recorded with -v")
	var mutant string
	cmdline.MutantVar(f, &mutant)
	rest, err := cmdline.Parse(f, args)
	if err != nil {
		return err
	}
	if len(rest) != 1 {
		return fmt.Errorf("%w: give the directory of a report", cmdline.ErrInput)
	}
	dir := report.Folder(rest[0])
	runInfo, recorded, err := report.Read(dir)
	if err != nil {
		return fmt.Errorf("%w: %w", cmdline.ErrInput, err)
	}
	if *verbose && !runInfo.Verbose {
		return fmt.Errorf("%w: the run was recorded without -v, which changes the fingerprint; "+
			"simctl trace -kind log %s prints what was logged", cmdline.ErrInput, dir)
	}
	cmdline.EnsureRuntime()
	binary, err := c.rebuild(runInfo, mutant)
	if err != nil {
		return err
	}
	newTrace, err := unlinkedTempFile()
	if err != nil {
		return err
	}
	defer func() { _ = newTrace.Close() }() // already unlinked
	disp := c.newDisplay(draw.Plan(runInfo.Scenario, runInfo.Seed), "")
	listener := runner.Listener{Progress: disp.progress, Trace: newTrace}
	if *verbose {
		listener.Line = disp.print
	}
	r, err := runner.Run(ctx, binary, runInfo.Order, launch.Perturb{}, listener)
	disp.line.Clear()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if recorded.Fingerprint == "" {
		return c.compareCrashes(dir, err)
	}
	if err != nil {
		return err
	}
	if r.Fingerprint == recorded.Fingerprint {
		c.printf("the same run: fingerprint %s\n", r.Fingerprint)
		return nil
	}
	c.printf("the run diverged: fingerprint %s, recorded %s\n", r.Fingerprint, recorded.Fingerprint)
	old, err := openTrace(dir)
	if err != nil {
		return err
	}
	defer func() { _ = old.Close() }() // only read
	if err := c.printDifference(old, newTrace); err != nil {
		return err
	}
	return cmdline.ErrFailed
}

// rebuild returns the program for repeating a reported run, with the mutant from the command line or else
// from the report. It prints a warning if the report was made by a different build.
func (c *Console) rebuild(runInfo report.Made, mutant string) (binary string, err error) {
	if binary, err = cmdline.Build(cmp.Or(mutant, runInfo.Mutant), &runInfo.Scenario); err != nil {
		return "", err
	}
	program, err := launch.Identity(binary)
	if err == nil && program != runInfo.Program {
		fmt.Fprintln(c.Err, "NOTE the report was made by another build of this program, so the replay may diverge")
	}
	return binary, err
}

// unlinkedTempFile returns an open temporary file that is already unlinked, so it is never left behind.
func unlinkedTempFile() (*os.File, error) {
	f, err := os.CreateTemp("", "tribune-trace-*")
	if err != nil {
		return nil, fmt.Errorf("creating a temporary trace file: %w", err)
	}
	return f, os.Remove(f.Name())
}

// compareCrashes compares the crash in the report in dir with err, the error of its replay.
func (c *Console) compareCrashes(dir string, err error) error {
	text, rerr := os.ReadFile(filepath.Join(dir, report.DeathFile))
	if rerr != nil {
		return fmt.Errorf("%w: %w", cmdline.ErrInput, rerr)
	}
	recorded, _, _ := strings.Cut(string(text), "\n")
	var crash *runner.ExitError
	switch {
	case err == nil:
		c.printf("the replay completed; the recorded run crashed: %s\n", recorded)
		return cmdline.ErrFailed
	case !errors.As(err, &crash):
		return err
	case crash.Cause() != recorded:
		c.printf("the replay crashed differently: %s\nthe recorded run crashed: %s\n", crash.Cause(), recorded)
		return cmdline.ErrFailed
	}
	c.printf("the run crashed again: %s\n", recorded)
	return nil
}

// printDifference prints the first event at which two traces differ.
func (c *Console) printDifference(recorded, replayed *os.File) error {
	if _, err := replayed.Seek(0, io.SeekStart); err != nil {
		return err
	}
	if _, err := recorded.Seek(0, io.SeekStart); err != nil {
		return err
	}
	text, err := trace.Difference(recorded, replayed)
	if text != "" {
		c.println(text)
	}
	return err
}
