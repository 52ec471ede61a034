//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs"
)

// syncDelay is what the slow disk adds to each sync. It is about the latency of a network disk.
const syncDelay = 3 * time.Millisecond

// onSlowDisk ends the names of the paths that are measured on the slow disk.
const onSlowDisk operation = ", 3 ms added to each sync"

// slowDiskSystem is a system whose servers run under strace, which delays their syncs.
type slowDiskSystem struct{ system }

func (s slowDiskSystem) command(cluster []server, i int) []string {
	return withSlowDisk(s.system.command(cluster, i))
}

// syncCalls lists the system calls that sync, for strace.
const syncCalls = "fsync,fdatasync"

// straceHint says what to do if probeSlowDisk fails.
const straceHint = "Install strace 5.3 or later, and run where ptrace and seccomp filters are allowed."

// injectDelay returns the expression that makes strace add a delay to each sync.
func injectDelay(delay time.Duration) string {
	return fmt.Sprintf("inject=%s:delay_exit=%d", syncCalls, delay.Microseconds())
}

// withSlowDisk returns a command line that runs a command with syncDelay added to each of its syncs.
func withSlowDisk(command []string) []string {
	strace := []string{
		"strace",
		// The started process becomes the command, so signals reach the server, and its usage is not the tracer's.
		// The tracer is a separate process, which exits when the server has.
		"-D",
		// Trace all threads, but stop them only at the listed system calls.
		"-f", "--seccomp-bpf",
		// strace stops a new thread at every system call until it has made a listed one, and some threads never
		// sync. Each thread of a Go program calls gettid when it starts.
		"-e", "trace=gettid," + syncCalls,
		"-e", injectDelay(syncDelay),
		// Print only warnings and errors.
		"-qq", "-e", "signal=none", "-e", "status=none",
		"--",
	}
	return append(strace, command...)
}

// addSlowDisk makes the slow disk available to the study if a selected path needs it, or notes it as missing.
func (s *study) addSlowDisk(ctx context.Context) {
	if len(s.selectedPaths(slowDiskSetup)) == 0 {
		return
	}
	latency, err := probeSlowDisk(ctx, s.dir)
	if err != nil {
		s.noteMissing(fmt.Sprintf("Writes with %v added to each sync were not measured: %v. %s", syncDelay, err, straceHint))
		return
	}
	s.slowFsyncLatency = latency
}

func (s *study) hasSlowDisk() bool { return s.slowFsyncLatency > 0 }

// probeVariable names a directory in the environment of the child process that probeSlowDisk starts.
const probeVariable = "TRIBUNE_COMPARE_PROBE_DIR"

// probeSlowDisk runs this program on the slow disk, and returns the latency of its fsync in dir.
func probeSlowDisk(ctx context.Context, dir string) (time.Duration, error) {
	self, err := os.Executable()
	if err != nil {
		return 0, err
	}
	command := withSlowDisk([]string{self})
	probe := exec.CommandContext(ctx, command[0], command[1:]...)
	probe.Env = append(os.Environ(), probeVariable+"="+dir)
	var stderr strings.Builder
	probe.Stderr = &stderr
	output, err := probe.Output()
	if errors.Is(err, exec.ErrNotFound) {
		return 0, errors.New("strace is not in PATH")
	}
	// If strace cannot attach or cannot filter system calls, it complains, but may run the command all the same.
	if stderr.Len() > 0 {
		complaint, _, _ := strings.Cut(stderr.String(), "\n")
		return 0, fmt.Errorf("a trial under strace printed %q", complaint)
	}
	if err != nil {
		return 0, fmt.Errorf("a trial under strace failed: %w", err)
	}
	latency, err := time.ParseDuration(strings.TrimSpace(string(output)))
	if err != nil {
		return 0, fmt.Errorf("parse the output of a trial under strace: %w", err)
	}
	if latency < syncDelay {
		return 0, fmt.Errorf("an fsync under strace took only %v", latency)
	}
	return latency, nil
}

// exitIfProbe prints the latency of an fsync and exits, if probeSlowDisk has started this process.
func exitIfProbe() {
	dir := os.Getenv(probeVariable)
	if dir == "" {
		return
	}
	latency, err := measureFsyncLatency(dir)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	fmt.Println(latency)
	os.Exit(0)
}

// checkDelayed returns an error if the writes of a system on the slow disk cannot have waited for a delayed sync.
func checkDelayed(sys system, metrics map[metric]float64) error {
	latency := time.Duration(metrics[concurrentMedian] * float64(time.Second))
	if latency >= syncDelay {
		return nil
	}
	return fmt.Errorf("%s acknowledged writes after %v, less than the %v added to each sync; "+
		"check that it waits for fsync or fdatasync", sys.name(), latency, syncDelay)
}

// tracerSeconds returns the processor time of the process that traces a process, or 0 if there is none.
func tracerSeconds(pid int) (float64, error) {
	tracer, err := tracerOf(pid)
	if err != nil || tracer == 0 {
		return 0, err
	}
	proc, err := procfs.NewProc(tracer)
	if err != nil {
		return 0, err
	}
	stat, err := proc.Stat()
	return stat.CPUTime(), err
}

// tracerOf returns the ID of the process that traces a process, or 0 if there is none.
func tracerOf(pid int) (int, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(status)) {
		if value, ok := strings.CutPrefix(line, "TracerPid:"); ok {
			return strconv.Atoi(strings.TrimSpace(value))
		}
	}
	return 0, nil
}

// describeSlowDisk returns the paragraph of the method about the slow disk.
func describeSlowDisk() string {
	return fmt.Sprintf("For the rows with %v added to each sync, as on a network disk, each system gets a new cluster whose "+
		"servers run under strace. It holds a thread for that time after each fsync or fdatasync, while the other threads "+
		"go on. Processor time and memory are those of the servers, without strace.", syncDelay)
}
