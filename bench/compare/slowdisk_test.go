//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/procfs"

	"tribune/internal/testenv"
)

// syncOnNewThread is the handler of a fake server. It responds with an error unless both kinds of sync are delayed.
func syncOnNewThread(w http.ResponseWriter, _ *http.Request) {
	runtime.LockOSThread() // the thread ends with the connection, so the next one needs another
	for _, sync := range []func(fd int) error{syscall.Fsync, syscall.Fdatasync} {
		started := time.Now()
		_ = sync(syscall.Stdout) // a pipe, so this fails at once however slow the disk is
		if time.Since(started) < syncDelay {
			w.WriteHeader(http.StatusBadRequest) // a permanent error
			return
		}
	}
}

// needStrace skips a test on a machine that cannot trace. It does not use probeSlowDisk, whose faults must fail tests.
func needStrace(t *testing.T) {
	t.Helper()
	output, err := exec.CommandContext(t.Context(), "strace", "-f", "--seccomp-bpf", "-qq", "-e", "trace=fsync", "true").CombinedOutput()
	if err != nil || len(output) > 0 {
		t.Skipf("strace cannot trace here: %v: %s", err, output)
	}
}

// pathStudy returns a short study of one system, with the paths whose names contain only.
func pathStudy(t *testing.T, only string, sys system) *study {
	return &study{
		options:  options{part: partPaths, only: only, rounds: 1, duration: time.Millisecond, report: t.TempDir()},
		dir:      t.TempDir(),
		systems:  []system{sys},
		versions: []string{"1"},
		results:  results{},
	}
}

func TestPartsWithTheSlowDisk(t *testing.T) {
	for part, want := range map[string]int{partAll: 3, partPaths: 3, partSummary: 3, partQuick: 0, partSite: 0} {
		if got := (options{part: part}).selectedPaths(slowDiskSetup); len(got) != want {
			t.Errorf("part %s has the paths %v on the slow disk, want %d", part, got, want)
		}
	}
}

func TestUnusableStraceIsNoted(t *testing.T) {
	for _, c := range []struct{ name, script, want string }{
		{"missing", "", "strace is not in PATH"},
		{"too old", "echo 'invalid option' >&2; exit 1", "invalid option"},
		{"ptrace forbidden", "echo 'Operation not permitted' >&2; echo 5ms", "Operation not permitted"},
		{"silent failure", "exit 1", "exit status 1"},
		{"no delay", "echo 1ms", "took only 1ms"},
	} {
		t.Run(c.name, func(t *testing.T) {
			strace := filepath.Join(emptyPath(t), "strace")
			if c.script != "" {
				if err := os.WriteFile(strace, []byte("#!/bin/sh\n"+c.script), 0o700); err != nil {
					t.Fatal(err)
				}
			}
			s := pathStudy(t, "at the leader", fakeSystem{base, "fail"})
			s.addSlowDisk(t.Context())
			checkContains(t, fmt.Sprint(s.missing), strings.Join(s.missing, " "), c.want, "Install strace")
			if got := s.measurableSetups(); !slices.Equal(got, []setup{plainSetup}) {
				t.Errorf("measurableSetups() = %q, want only %q", got, plainSetup)
			}
		})
	}
}

func TestLongOtherRowsAreMeasuredWithoutStrace(t *testing.T) {
	testenv.Long(t)
	emptyPath(t)
	s := pathStudy(t, string(sequentialWrite), fakeSystem{base, "serve"})
	s.addSlowDisk(t.Context())
	var out strings.Builder
	if err := s.runAndReport(t.Context(), &out); err != nil {
		t.Fatal(err)
	}
	const note = "Writes with 3ms added to each sync were not measured"
	checkContains(t, "the output", out.String(), note, string(sequentialWrite))
	checkContains(t, "index.html", readFile(t, s.options.report, "index.html"), note, string(sequentialWrite))
}

func TestRunWithoutResultsFails(t *testing.T) {
	s := pathStudy(t, string(onSlowDisk), fakeSystem{base, "fail"})
	if err := s.runAndReport(t.Context(), t.Output()); err == nil {
		t.Error("runAndReport() of only the slow disk, which is missing = nil, want an error")
	}
}

func TestLongSlowDiskIsMeasuredAndReported(t *testing.T) {
	testenv.Long(t)
	needStrace(t)
	const row = string(sequentialWrite + onSlowDisk)
	s := pathStudy(t, row, fakeSystem{base, "sync"})
	s.addSlowDisk(t.Context())
	var out strings.Builder
	if err := s.runAndReport(t.Context(), &out); err != nil {
		t.Fatal(err)
	}
	checkContains(t, "the output", out.String(), row, "fsync with 3ms added")
	checkContains(t, "index.html", readFile(t, s.options.report, "index.html"), row, "under strace")
	checkContains(t, "throughput.svg", readFile(t, s.options.report, "throughput.svg"), string(onSlowDisk))
}

func TestWritesFasterThanTheDelayAreRejected(t *testing.T) {
	for latency, wantErr := range map[time.Duration]bool{syncDelay / 2: true, 2 * syncDelay: false} {
		err := checkDelayed(etcd{}, map[metric]float64{concurrentMedian: latency.Seconds()})
		if (err != nil) != wantErr {
			t.Errorf("checkDelayed() with a median of %v = %v, want an error: %v", latency, err, wantErr)
		}
	}
}

func TestLongTracerIsNotTheServerAndEndsWithIt(t *testing.T) {
	testenv.Long(t)
	needStrace(t)
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	c, err := start(ctx, slowDiskSystem{fakeSystem{base, "sync"}}, 1, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer c.close()
	l, err := c.connect()
	if err != nil {
		t.Fatal(err)
	}
	defer l.close()
	if err := l.await(c.ctx, kvWrite); err != nil {
		t.Fatal(err)
	}
	server := c.processes[0].Process.Pid
	if got := commandLine(t, server); len(got) == 0 || got[0] != os.Args[0] {
		t.Errorf("the measured process runs %q, want the server %s", got, os.Args[0])
	}
	tracer, err := tracerOf(server)
	if err != nil || tracer == 0 {
		t.Fatalf("tracerOf(the server) = %d, %v; want a process", tracer, err)
	}
	interrupt()
	c.wg.Wait()
	for _, pid := range []int{server, tracer} {
		if got := commandLine(t, pid); len(got) > 0 {
			t.Errorf("after the interrupt: process %d still runs %q", pid, got)
		}
	}
}

// commandLine returns the command line of a process, or none if it has exited.
func commandLine(t *testing.T, pid int) (args []string) {
	t.Helper()
	proc, err := procfs.NewProc(pid)
	if err == nil {
		args, err = proc.CmdLine()
	}
	exited := errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.ESRCH)
	if err != nil && !exited {
		t.Fatal(err)
	}
	return args
}
