package system

import (
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// stopEvents are what may happen during the stop of a job. Each may be nil.
type stopEvents struct {
	grace     <-chan time.Time // kills the command with its process group, if the command still runs
	abandoned <-chan struct{}  // replaces that kill by a second SIGTERM to the command, as the narrowed tether would send it
	limit     <-chan time.Time // kills the whole job, which is an error
	hurry     <-chan struct{}  // kills the whole job
}

// stopPoll is the time between two searches during a stop. Only the end of a child is signalled.
const stopPoll = 100 * time.Millisecond

// stop sends SIGTERM to the command's process group, and returns when the job has ended. A process of another group gets the
// signal once it has lost its parent, which may be a supervisor with its own way to stop it. What starts later may be a
// cleanup, and gets none.
func (j *job) stop(events stopEvents) error {
	untold := j.terminateGroup()
	for j.reap(); j.commandRuns() || len(j.members()) > 0; j.reap() {
		for _, pid := range children(os.Getpid()) {
			if untold[pid] {
				send(pid, unix.SIGTERM)
				delete(untold, pid)
			}
		}
		select {
		case <-j.childEnded:
		case <-time.After(stopPoll):
		case <-events.abandoned:
			events.abandoned, events.grace = nil, nil
			if j.reap(); j.commandRuns() {
				send(j.command, unix.SIGTERM)
			}
		case <-events.grace:
			if j.reap(); j.commandRuns() {
				j.killCommand()
			}
		case <-events.limit:
			if err := j.kill(); err != nil {
				return err
			}
			return fmt.Errorf("%w long after the stop; %w", ErrStillRunning, ErrKilled)
		case <-events.hurry:
			return j.kill()
		}
	}
	return nil
}

// terminateGroup sends SIGTERM to the job's processes in the command's group, and returns those of other groups that need one.
func (j *job) terminateGroup() (untold map[int]bool) {
	members := j.pinMembers()
	ownsGroup := j.command != 0 && !j.atTerminal // otherwise the group also has the front, and perhaps its caller
	if ownsGroup {
		send(-j.group, unix.SIGTERM)
	}
	untold = map[int]bool{}
	for _, m := range members {
		switch {
		case !j.inGroup(m.pid):
			untold[m.pid] = !isKeeper(m.pid) // a nested keeper is told by its front, and a second signal would kill its job
		case !ownsGroup:
			send(m.pid, unix.SIGTERM)
		}
	}
	return untold
}

func (j *job) inGroup(pid int) bool {
	group, err := unix.Getpgid(pid)
	return err == nil && group == j.group
}

// killCommand kills the command with its process group.
func (j *job) killCommand() {
	if j.atTerminal { // the group also has the front
		for _, m := range j.pinMembers() {
			if j.inGroup(m.pid) {
				send(m.pid, unix.SIGKILL)
			}
		}
	}
	send(-j.command, unix.SIGKILL) // at a terminal, it may have made a group
	send(j.command, unix.SIGKILL)  // it may have left its group
}

// kill kills the whole job. After a second it gives up on a process that it cannot kill, such as one of another user.
func (j *job) kill() error {
	giveUp := time.After(time.Second)
	for {
		j.reap()
		var left []int
		for _, m := range j.pinMembers() {
			send(m.pid, unix.SIGKILL) // parents first, so that no script takes its next step
			left = append(left, m.pid)
		}
		if len(left) == 0 && !j.commandRuns() {
			return nil
		}
		select {
		case <-j.childEnded:
		case <-time.After(stopPoll):
		case <-giveUp:
			return fmt.Errorf("%w (%v), although %w", ErrStillRunning, left, ErrKilled)
		}
	}
}

// send sends a signal to a process or, if pid is negative, to a group. An error means that it has ended, or belongs to another user.
func send(pid int, s unix.Signal) { _ = unix.Kill(pid, s) }
