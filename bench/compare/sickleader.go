//go:build linux

package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// sickSyncDelay is what a sick leader waits after each sync. Its heartbeats need no sync, so they go on.
const sickSyncDelay = 3 * time.Second

func isSickness(op operation) bool { return op == sickLeader || op == sickLeaderShortTimeout }

// sickTime returns how long a leader is sick.
func (o options) sickTime() time.Duration { return 20 * o.duration }

// addSickLeader makes a sick leader available to the study if one is selected, or notes it as missing.
func (s *study) addSickLeader(ctx context.Context) {
	if !slices.ContainsFunc(s.selectedDisruptions(), isSickness) {
		return
	}
	if _, err := probeSlowDisk(ctx, s.dir); err != nil {
		s.noteMissing(fmt.Sprintf("A sick leader was not measured: %v. %s", err, straceHint))
		return
	}
	s.hasSickLeader = true
}

// describeSickLeader returns the paragraph of the method about a sick leader.
func (s *study) describeSickLeader() string {
	return fmt.Sprintf("For %v, strace adds %v to each sync of a sick leader, one of three servers without protection. "+
		"Meanwhile %d clients write at the two others with pauses of %v, and give up and repeat a write after %v. "+
		"An outage is the time between two successful writes of one client, so it lasts while writes are slower than that. "+
		"The default election timeout is 5 s in Tribune and Consul. With raft_multiplier = 1 it is 1 s, as in etcd.",
		s.sickTime(), sickSyncDelay, disruptionAgents, writePause, followerWriteTimeout)
}

// measureSickLeader starts three servers, and delays the syncs of their leader for sickTime.
func (s *study) measureSickLeader(ctx context.Context, sys system, op operation) error {
	if c, ok := sys.(consul); ok {
		c.defaultTiming = op == sickLeader
		sys = c
	}
	return s.measureAtFollowers(ctx, traceableSystem{sys}, op, func(l *load, leader int) error {
		return delaySyncs(l.cluster.ctx, l.cluster.processes[leader].Process.Pid, s.sickTime())
	})
}

// delaySyncs adds sickSyncDelay to each sync of a running process, and returns when it has done so for the duration.
func delaySyncs(ctx context.Context, pid int, duration time.Duration) error {
	ctx, detach := context.WithCancel(ctx)
	defer detach()
	tracer := exec.CommandContext(ctx, "strace", "-f", "-p", strconv.Itoa(pid),
		"-e", "trace="+syncCalls, "-e", injectDelay(sickSyncDelay), "-e", "signal=none", "-e", "status=none")
	stderr, err := tracer.StderrPipe()
	if err != nil {
		return err
	}
	if err := tracer.Start(); err != nil {
		return err
	}
	defer func() {
		detach()
		_ = tracer.Wait() // it was killed, or has printed why it exited
	}()

	messages := bufio.NewReader(stderr)
	first, _ := messages.ReadString('\n') // a part of a line will do
	if !strings.Contains(first, "attached") {
		return fmt.Errorf("strace did not attach to the leader, and printed %q", strings.TrimSpace(first))
	}
	end := time.AfterFunc(duration, detach)
	rest, _ := io.ReadAll(messages) // returns when strace exits
	if early := end.Stop(); early {
		return fmt.Errorf("strace exited within %v, and printed %q", duration, rest)
	}
	return nil
}

// traceableSystem is a system to whose servers strace can attach without root. Many distributions let a user trace
// only the tracer's descendants, unless the traced process consents (kernel.yama.ptrace_scope = 1).
type traceableSystem struct{ system }

// traceableArgument makes this program give that consent, and become the command in its remaining arguments.
const traceableArgument = "exec-traceable"

func (s traceableSystem) command(cluster []server, i int) []string {
	return append([]string{"/proc/self/exe", traceableArgument}, s.system.command(cluster, i)...)
}

// The consent survives an exec only on the main thread, and only init is sure to run there.
func init() {
	if len(os.Args) > 2 && os.Args[1] == traceableArgument {
		fmt.Fprintln(os.Stderr, execTraceable(os.Args[2:]))
		os.Exit(1)
	}
}

// execTraceable replaces this process with a command that its parent's descendants may trace. It returns only if it fails.
func execTraceable(command []string) error {
	_ = unix.Prctl(unix.PR_SET_PTRACER, uintptr(os.Getppid()), 0, 0, 0) // fails without Yama, where no consent is needed
	path, err := exec.LookPath(command[0])
	if err != nil {
		return err
	}
	return fmt.Errorf("execute %s: %w", path, syscall.Exec(path, command, os.Environ()))
}
