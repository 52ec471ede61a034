package system

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// A program that holds a lock for a job runs as two processes. The one that was started is only a front: it starts the
// program again as the keeper, passes signals on, and returns its exit status. The keeper does all the work, and outlives a
// front that is killed. Both are child subreapers, so whichever survives the other still finds all processes of the job.
//
// A process group would not do: timeout(1) leaves it, and a job that shares a terminal has none of its own.

const (
	keeperName     = "lock-keeper"         // its argv[0]
	keeperVariable = "TRIBUNE_LOCK_KEEPER" // "DESCRIPTOR PROGRAM": a socket to the front, and the front's argv[0]
)

// RunKeeper runs this program again as a keeper, and returns its exit status. ok is false if the machine does not allow that.
// If the keeper dies before its job, nobody renews its lock, so RunKeeper stops the job, and kills it after grace.
func RunKeeper(grace time.Duration) (status int, ok bool) {
	// With the variable, this is a keeper whose argv[0] an emulator has replaced. Each would start another.
	if os.Getenv(keeperVariable) != "" || !listsChildren() || becomeSubreaper() != nil {
		return 0, false
	}
	// Children from before an exec, and the orphans of a whole container, belong to no job.
	mayAdopt := len(children(os.Getpid())) == 0 && os.Getpid() != 1

	stops := make(chan os.Signal, 4)
	signal.Notify(stops, slices.DeleteFunc([]os.Signal{unix.SIGINT, unix.SIGTERM, unix.SIGHUP, unix.SIGQUIT}, signal.Ignored)...)
	defer signal.Stop(stops)
	keeper, socket, err := startKeeper()
	if err != nil {
		return 0, false
	}
	state := relay(stops, keeper)

	n, _, _ := unix.Recvfrom(socket, make([]byte, 1), unix.MSG_DONTWAIT) // see Keeper.Run
	jobHasEnded := n == 1
	if !jobHasEnded && mayAdopt {
		_ = newJob(0, hasTerminal()).stop(stopEvents{limit: time.After(grace)}) // nothing more can be done
	}
	if state.Exited() {
		return state.ExitStatus(), true
	}
	// Die of the same signal: for systemd, a death by SIGTERM is a success, but status 143 is not.
	signal.Stop(stops)
	_ = unix.Kill(os.Getpid(), state.Signal())
	time.Sleep(time.Second) // for the signal to arrive, unless it is ignored
	return signalStatus + int(state.Signal()), true
}

func becomeSubreaper() error { return unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) }

// startKeeper starts the keeper, and returns the front's end of a socket to it.
func startKeeper() (keeper *exec.Cmd, socket int, err error) {
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	if err != nil {
		return nil, 0, err
	}
	// The keeper inherits its end under the same number. Cmd.ExtraFiles would replace the caller's descriptor 3.
	socket, inherited := ends[0], ends[1]
	defer unix.Close(inherited)
	unix.CloseOnExec(socket)
	keeper = &exec.Cmd{
		Path: "/proc/self/exe", Args: append([]string{keeperName}, os.Args[1:]...),
		Env:   append(os.Environ(), fmt.Sprintf("%s=%d %s", keeperVariable, inherited, os.Args[0])),
		Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr,
	}
	if err := keeper.Start(); err != nil {
		_ = unix.Close(socket) // nothing was written
		return nil, 0, err
	}
	return keeper, socket, nil
}

// relay passes signals on to a process until it has ended.
func relay(signals <-chan os.Signal, cmd *exec.Cmd) syscall.WaitStatus {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = cmd.Wait() // the state has the result
	}()
	for {
		select {
		case s := <-signals:
			_ = cmd.Process.Signal(s) // an error means that it has ended
		case <-ended:
			return cmd.ProcessState.Sys().(syscall.WaitStatus)
		}
	}
}

// Keeper is the state of a process that RunKeeper has started.
type Keeper struct {
	Program string // the name by which the front was invoked

	front     *os.File      // a socket
	abandoned chan struct{} // closed when the front has died
	running   sync.Mutex    // held during Run
}

// AsKeeper returns nil unless RunKeeper has started this process. The caller must run [Keeper.WatchFront].
func AsKeeper() *Keeper {
	number, program, _ := strings.Cut(os.Getenv(keeperVariable), " ")
	socket, err := strconv.Atoi(number)
	if err != nil || os.Args[0] != keeperName {
		return nil
	}
	// The job inherits neither the variable nor the socket.
	_ = os.Unsetenv(keeperVariable) // it cannot fail on Linux
	unix.CloseOnExec(socket)

	_ = becomeSubreaper()                                      // it has worked in the front
	_ = os.WriteFile("/proc/self/comm", []byte(keeperName), 0) // or else top shows "exe"
	return &Keeper{Program: program, front: os.NewFile(uintptr(socket), "front"), abandoned: make(chan struct{})}
}

// WatchFront waits for the death of the front, and then calls stop, which must end the context of Run. It returns once no
// job runs, and none can start.
func (k *Keeper) WatchFront(stop func()) {
	_, _ = io.Copy(io.Discard, k.front) // the front writes nothing, so this ends with it
	close(k.abandoned)
	stop()
	k.running.Lock()
	defer k.running.Unlock()
}

func (k *Keeper) isAbandoned() bool {
	select {
	case <-k.abandoned:
		return true
	default:
		return false
	}
}

// Run is like the function [Run], for the keeper's only command, whose streams must be files. Unless the command exits by
// itself, Run stops all its descendants except for services (see job), and returns only when they have ended. It kills them
// after Command.MaxLinger, and at Command.Hurry.
func (k *Keeper) Run(ctx context.Context, c Command) (int, error) {
	k.running.Lock()
	defer k.running.Unlock()
	if k.isAbandoned() {
		return 0, errors.New("the process that was to run it has died")
	}
	cmd, err := c.prepare(ctx)
	if err != nil {
		return 0, err
	}
	tree, err := startProcessTree(cmd, c) // its tether remains for a kill of both processes
	if err != nil {
		return 0, err
	}
	defer tree.release()
	defer k.front.Write([]byte{0}) // so that the front stops nothing that is left
	j := newJob(tree.pid, !tree.group)

	// From now on, neither a kill of the caller's process group nor Ctrl-Z may reach the process that keeps the lock. Any
	// earlier, it would acquire the lock during Ctrl-Z. With only a group of its own, Ctrl-Z would hang "ssh -t".
	_, _ = unix.Setsid() // it fails only in the leader of a group

	j.awaitCommand(ctx)
	if ctx.Err() == nil && !j.wasKilled() {
		return j.outcome()
	}
	tree.narrowTether()
	events := stopEvents{limit: time.After(c.MaxLinger), hurry: c.Hurry}
	if !k.isAbandoned() { // otherwise nobody waits for the exit, so the command may take as long as its descendants
		events.grace = time.After(c.Grace)
		events.abandoned = k.abandoned
	}
	if err := j.stop(events); err != nil {
		return 0, err
	}
	return j.outcome()
}
