package main_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"tribune/internal/testenv"
)

// slowStep prints "up", and "clean" a while after a SIGTERM. A terminal sends SIGHUP when the first process of lock dies.
const slowStep = `sh -c 'trap "trap \"\" TERM; sleep 0.3; echo clean; exit" TERM; trap "" HUP; echo up; while :; do sleep 0.05; done'`

func needTools(t *testing.T) {
	t.Helper()
	for _, name := range []string{"setsid", "timeout"} {
		if _, err := exec.LookPath(name); err != nil {
			t.Skip(err)
		}
	}
	if _, err := os.Stat(fmt.Sprintf("/proc/self/task/%d/children", os.Getpid())); err != nil {
		t.Skipf("lock has no keeper on this kernel: %v", err)
	}
}

// onlyChild returns the child of a process that has one.
func onlyChild(t *testing.T, pid int) int {
	t.Helper()
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid)) // the pattern is valid
	for _, name := range threads {
		text, _ := os.ReadFile(name) // empty if the thread has ended
		if child, err := strconv.Atoi(strings.TrimSpace(string(text))); err == nil {
			return child
		}
	}
	t.Fatalf("process %d has no child or several, want one", pid)
	return 0
}

func sendSignal(t *testing.T, pid int, s syscall.Signal) {
	t.Helper()
	if err := syscall.Kill(pid, s); err != nil {
		t.Errorf("sending %v to %d: %v", s, pid, err)
	}
}

func TestLongJobEndsBeforeItsLockIsReleased(t *testing.T) {
	testenv.Long(t)
	needTools(t)
	server := startServer(t)
	for i, c := range []struct {
		name, script string
		target       int // of the signal: 0 for the first process, 1 for the keeper, 2 for the shell
		signal       syscall.Signal
		status       int
	}{
		{name: "below timeout", script: "timeout 1h " + slowStep + "; true", signal: syscall.SIGTERM},
		{name: "worker in its own session", script: "setsid " + slowStep + "; true", signal: syscall.SIGTERM},
		{name: "orphan", script: "(" + slowStep + " &); sleep 300", signal: syscall.SIGTERM},
		{name: "orphan of such a worker", script: `setsid sh -c '("$@" &); sleep 300' sh ` + slowStep + "; true", signal: syscall.SIGTERM},
		{name: "command in its own session", script: "exec setsid -w " + slowStep, signal: syscall.SIGTERM},
		{name: "killed lock", script: slowStep + "; true", signal: syscall.SIGKILL, status: -1},
		{name: "killed script", script: slowStep + "; true", target: 2, signal: syscall.SIGTERM},
	} {
		for _, onTerminal := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, terminal %t", c.name, onTerminal), func(t *testing.T) {
				t.Parallel()
				cmd := server.command("lock", "-verbose", fmt.Sprintf("jobs/%d-%t", i, onTerminal), c.script)
				_, wait := startJob(t, cmd, onTerminal, c.status)
				pid := cmd.Process.Pid
				for range c.target {
					pid = onlyChild(t, pid)
				}
				sendSignal(t, pid, c.signal)
				got := wait()
				if _, later, _ := strings.Cut(got, "\nclean\n"); !strings.Contains(later, "Cleanup succeeded\n") {
					t.Errorf("tribune lock %q: output = %q, want a line \"clean\" before the release", c.script, got)
				}
			})
		}
	}
}

func TestLongDeathOfKeeperStopsItsJob(t *testing.T) {
	testenv.Long(t)
	needTools(t)
	const script = "timeout 1h " + slowStep + "; true" // beyond the reach of the tether
	cmd := startServer(t).command("lock", "jobs", script)
	_, wait := startJob(t, cmd, false, -1)
	sendSignal(t, onlyChild(t, cmd.Process.Pid), syscall.SIGKILL)
	if got := wait(); !strings.Contains(got, "\nclean\n") {
		t.Errorf("tribune lock %q: output = %q, want a line \"clean\"", script, got)
	}
}

func TestLongLockSparesServicesAndRollbacks(t *testing.T) {
	testenv.Long(t)
	needTools(t)
	// service prints "survived" once the keeper is gone, unless it gets a signal.
	const service = `sh -c 'echo up >&2; while grep -qs "^State:.[^Z]" /proc/$0/status; do sleep 0.1; done; echo survived >&2' $PPID`
	// rollback lasts until a while after the death of the first process of lock, which is the keeper's parent.
	const rollback = `front=$(cut -d' ' -f4 /proc/$PPID/stat)
		trap '(echo stopping; while grep -qs "^State:.[^Z]" /proc/$front/status; do sleep 0.1; done; sleep 0.3; echo survived) & exit' TERM
		echo up; while :; do sleep 0.1; done`
	server := startServer(t)
	for i, c := range []struct {
		name, script string
		ready        string // further output to wait for
		stop, kill   bool
	}{
		{name: "job leaves a service", script: service + " &"},
		{name: "job fails", script: service + " & exit 1"},
		{name: "detached", script: "setsid -f " + service + " >/dev/null; echo detached; sleep 300", ready: "detached\n", stop: true},
		{name: "redirected", script: "setsid " + service + " >/dev/null & sleep 300", kill: true},
		{name: "killed during a rollback", script: rollback, stop: true, kill: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			status := 0
			if c.kill {
				status = -1
			}
			cmd := server.command("lock", fmt.Sprint("jobs/", i), c.script)
			out, wait := startJob(t, cmd, false, status)
			out.await(t, c.ready)
			if c.stop {
				terminate(t, cmd)
			}
			if c.stop && c.kill {
				out.await(t, "stopping\n")
			}
			if c.kill {
				sendSignal(t, cmd.Process.Pid, syscall.SIGKILL)
			}
			if got := wait(); !strings.Contains(got, "\nsurvived\n") {
				t.Errorf("tribune lock %q: output = %q, want a line \"survived\"", c.script, got)
			}
		})
	}
}
