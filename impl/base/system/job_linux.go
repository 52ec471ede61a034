package system

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// A job is all that runs below this process, which is a child subreaper, except for services. A service has left the job's
// session, and has lost its parent, as after "setsid -f", or, except at a terminal, has redirected its output to a file.
type job struct {
	command    int              // its first process; 0 in a front, which does not know it
	status     *unix.WaitStatus // of the command; nil until it has ended
	group      int              // the command's own process group or, if it has none, that of the front
	atTerminal bool
	sessions   map[int]bool // whose processes belong to the job
	childEnded chan os.Signal
}

// newJob returns the job in the present session of this process. Except at a terminal, the command must lead a process group.
func newJob(command int, atTerminal bool) *job {
	session, _ := unix.Getsid(0) // it cannot fail for this process
	j := &job{
		command: command, group: command, atTerminal: atTerminal, sessions: map[int]bool{session: true},
		childEnded: make(chan os.Signal, 1),
	}
	if atTerminal || command == 0 {
		j.group = unix.Getpgrp()
	}
	signal.Notify(j.childEnded, unix.SIGCHLD)
	return j
}

func (j *job) commandRuns() bool { return j.command != 0 && j.status == nil }

// awaitCommand waits until the command or ctx has ended.
func (j *job) awaitCommand(ctx context.Context) {
	// signalSkew is how long before the end of ctx the command may end of the same stop: Ctrl-C reaches it before the front has
	// passed that on, and systemd signals all processes of a unit.
	const signalSkew = 100 * time.Millisecond

	for j.reap(); j.commandRuns(); j.reap() {
		select {
		case <-j.childEnded:
		case <-ctx.Done():
			return
		}
	}
	if *j.status == 0 && len(j.members()) == 0 {
		return // a stop would change nothing
	}
	select {
	case <-ctx.Done():
	case <-time.After(signalSkew):
	}
}

// reap waits for the children that have ended, orphans included.
func (j *job) reap() {
	for {
		var status unix.WaitStatus
		pid, err := unix.Wait4(-1, &status, unix.WNOHANG, nil)
		if err != nil || pid == 0 {
			return
		}
		if pid == j.command && j.status == nil {
			j.status = &status
		}
	}
}

// signalStatus plus the number of a signal is the exit status by which a shell reports a death by that signal.
const signalStatus = 128

// wasKilled reports whether a termination signal has ended the command or, as a shell reports it, the script below. It has
// then not said that its work is done.
func (j *job) wasKilled() bool {
	s := j.status.Signal()
	if j.status.Exited() {
		s = unix.Signal(j.status.ExitStatus() - signalStatus)
	}
	return slices.Contains([]unix.Signal{unix.SIGHUP, unix.SIGINT, unix.SIGQUIT, unix.SIGKILL, unix.SIGTERM}, s)
}

// outcome returns the results of Keeper.Run for a command that has ended.
func (j *job) outcome() (int, error) {
	if j.status.Signaled() {
		return 0, fmt.Errorf("signal: %v", j.status.Signal())
	}
	return j.status.ExitStatus(), nil
}

// A member is a process of a job.
type member struct{ pid, session int }

// members lists the processes of the job, parents first. A zombie counts until it is reaped, since the search may have missed its
// children.
func (j *job) members() (found []member) {
	// owner is the parent, if that is a member whose children may be its workers.
	var visit func(parent int, owner *member)
	visit = func(parent int, owner *member) {
		for _, pid := range children(parent) {
			session, err := unix.Getsid(pid)
			child := member{pid, session}
			if err != nil || !j.includes(child, owner) {
				visit(pid, nil)
				continue
			}
			found = append(found, child)
			if pid == session && isKeeper(pid) { // it adopts the services of a nested job
				visit(pid, nil)
			} else {
				visit(pid, &child)
			}
		}
	}
	visit(os.Getpid(), nil)
	return found
}

// includes reports whether a process below this one belongs to the job. For owner, see members.
func (j *job) includes(p member, owner *member) bool {
	switch {
	case j.sessions[p.session]:
		return true
	case p.pid == j.command && j.commandRuns(): // at a terminal, it may start a session itself
		return true
	case owner == nil: // it has lost its parent, or that is a service
		return false
	}
	return p.session == owner.session || j.atTerminal || writesFor(p.pid, owner.pid)
}

// pinMembers is like members, and makes their sessions a part of the job for good. Otherwise a signal that ends a parent would
// turn its workers into services.
//
// A search misses the orphans of a session that it is the first to find, and may miss a process that this one adopts meanwhile.
// It is repeated in both cases.
func (j *job) pinMembers() (found []member) {
	const maxSearches = 5 // a job may produce sessions or orphans without end

	for range maxSearches {
		sessions, adopted := len(j.sessions), len(children(os.Getpid())) // both only grow, since nothing is reaped here
		found = j.members()
		for _, m := range found {
			j.sessions[m.session] = true
		}
		if len(j.sessions) == sessions && len(children(os.Getpid())) == adopted {
			break
		}
	}
	return found
}

// writesFor reports whether the stdout of a process is its parent's or a pipe, as that of a worker is. It compares open files, not
// names, since both may have opened /dev/null. If the kernel refuses that, only a pipe counts.
func writesFor(pid, parent int) bool {
	const kcmpFile, stdout = 0, 1
	order, _, errno := unix.Syscall6(unix.SYS_KCMP, uintptr(pid), uintptr(parent), kcmpFile, stdout, stdout, 0)
	isParents := errno == 0 && order == 0
	target, _ := os.Readlink(fmt.Sprintf("/proc/%d/fd/1", pid)) // empty if it is closed or hidden
	return isParents || strings.HasPrefix(target, "pipe:")
}

func isKeeper(pid int) bool {
	line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)) // empty if the process has ended
	return bytes.HasPrefix(line, []byte(keeperName+"\x00"))
}

// listsChildren reports whether children works. It needs /proc, and a kernel with CONFIG_PROC_CHILDREN.
func listsChildren() bool {
	_, err := os.Stat(fmt.Sprintf("/proc/self/task/%d/children", os.Getpid()))
	return err == nil
}

// children lists the children of a process. Unlike parents, it costs nothing for the other processes of the machine.
func children(pid int) (found []int) {
	tasks := fmt.Sprintf("/proc/%d/task/", pid)
	threads, _ := os.ReadDir(tasks) // not filepath.Glob, which reads the directory of each thread, and so delays the SIGTERM
	for _, thread := range threads {
		text, _ := os.ReadFile(tasks + thread.Name() + "/children") // empty if the thread has ended
		for word := range strings.FieldsSeq(string(text)) {
			if child, err := strconv.Atoi(word); err == nil {
				found = append(found, child)
			}
		}
	}
	return found
}
