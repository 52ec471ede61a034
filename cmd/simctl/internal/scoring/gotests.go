package scoring

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"tribune/cmd/simctl/internal/mutate"
)

// A GoTest is a test, an example or a fuzz target with its seeds, in a binary built with mutate.Schemata.
type GoTest struct {
	Package string // import path
	Dir     string // the package's directory
	Binary  string
	Name    string
}

// String returns a text such as "tribune/impl/fsm/kv.TestLock".
func (t GoTest) String() string { return t.Package + "." + t.Name }

// ListGoTests returns a run for each test in the binary of a package, except the long tests.
func ListGoTests(ctx context.Context, pkg, dir, binary string) ([]Run, error) {
	cmd := exec.CommandContext(ctx, binary, "-test.list=^(Test|Example|Fuzz)")
	cmd.Dir = dir
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("list the tests of %s: %w", pkg, err)
	}
	var runs []Run
	for name := range strings.FieldsSeq(string(out)) {
		if !strings.HasPrefix(name, "TestLong") {
			runs = append(runs, Run{Test: &GoTest{Package: pkg, Dir: dir, Binary: binary, Name: name}})
		}
	}
	return runs, nil
}

// GoTests is the Executor for runs that are Go tests. Each test has its own process.
type GoTests struct {
	// Mutants is the number of mutants in the binaries.
	Mutants int
}

const (
	// baselineTimeout limits a test without a mutant, as go test does.
	baselineTimeout = 10 * time.Minute
	// timeoutMargin turns a limit of processor time into one of real time, with room for a busy machine. A test needs
	// the latter, since it may wait forever without using the processor.
	timeoutMargin = time.Minute
	// testMemory limits the bytes that a test may allocate, in case a mutant makes a loop endless.
	testMemory = 4 << 30
)

// Baseline implements Executor.
func (g GoTests) Baseline(ctx context.Context, r Run) (Trial, error) {
	var t Trial
	hits, err := mutate.Count(g.Mutants, func(env string) (err error) {
		t, err = r.Test.run(ctx, env, baselineTimeout)
		return err
	})
	t.setHits(hits)
	return t, err
}

// Mutant implements Executor.
func (GoTests) Mutant(ctx context.Context, r Run, n int, limit time.Duration) (Trial, error) {
	return r.Test.run(ctx, mutate.Select(n), limit+timeoutMargin)
}

// run runs the test with an additional environment variable.
func (t GoTest) run(ctx context.Context, env string, timeout time.Duration) (Trial, error) {
	limited, cancel := context.WithCancel(ctx)
	defer cancel()
	cmd := exec.CommandContext(limited, t.Binary, "-test.run=^"+t.Name+"$", "-test.failfast")
	cmd.Dir = t.Dir
	// A property test must draw the same cases as without the mutant, and must leave no file among the sources.
	cmd.Env = append(cmd.Environ(), env, "RAPID_SEED=1", "RAPID_NOFAILFILE=true", "RAPID_SHRINKTIME=1ms")
	// In a process group of its own, the test does not get the terminal's Ctrl-C, which would count as a catch.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	if err := cmd.Start(); err != nil {
		return Trial{}, fmt.Errorf("start %v: %w", t, err)
	}
	timer := time.AfterFunc(timeout, cancel) // after the start, which an expired timeout would prevent
	defer timer.Stop()
	// This fails only if the test has ended, or has a lower limit already.
	_ = unix.Prlimit(cmd.Process.Pid, unix.RLIMIT_DATA, &unix.Rlimit{Cur: testMemory, Max: testMemory}, nil)
	err := cmd.Wait()

	var trial Trial
	var exitErr *exec.ExitError
	switch {
	case ctx.Err() != nil:
		return Trial{}, ctx.Err()
	case err == nil:
		trial.Passed = true
	case limited.Err() != nil:
		trial.Hung = true
	case errors.As(err, &exitErr) && exitErr.Exited():
		trial.Violated = []string{t.Name}
	default: // killed from outside, which says nothing about the mutant
		return Trial{}, fmt.Errorf("run %v: %w", t, err)
	}
	trial.CPU = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	return trial, nil
}
