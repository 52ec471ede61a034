package system

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"time"
)

// Command is a command to run.
type Command struct {
	Args           []string // the program, looked up in PATH, and its arguments
	Env            []string // KEY=VALUE, in addition to this process's environment
	Stdin          io.Reader
	Stdout, Stderr io.Writer // may be the same; nil: discarded
	// Grace is the time that the command gets to end on its own once the context has ended: it
	// receives SIGTERM (on Windows, Ctrl-Break) first, and is killed after the grace period. If Grace is 0
	// or the signal cannot be sent, it is killed at once. If Grace is positive and this process is killed, the
	// command receives SIGTERM on Linux, though its children may not, and is killed on Windows.
	Grace time.Duration
	// Hurry, when closed, ends the grace period early, so that the command is killed at once. It may be nil.
	Hurry <-chan struct{}
	// Terminal attaches the command to this process's controlling terminal, if any: the command can read
	// from it, and receives its signals (Ctrl-C, Ctrl-Z). Otherwise it does not receive them, and is
	// suspended by SIGTTIN if it reads from the terminal. Terminal is ignored on Windows.
	Terminal bool
}

// outputWait bounds the wait for output after a command has ended: a background process may hold the
// output open forever.
const outputWait = time.Second

// Run runs a command and returns its exit status. Background processes of the command continue;
// their output is discarded after outputWait, unless it goes to an *os.File. If the context ends first, Run
// stops the command as described at Command.Grace, and returns an error that wraps the context's cause, or
// the status if the command exits on its own within the grace period. Descendants normally get the same
// signals as the command, and are killed only if it is. Run also returns an error if the command could not be
// started or died of a signal.
//
// On Unix the command gets its own process group, unless it shares the terminal. On Windows it runs in a job object.
func Run(ctx context.Context, c Command) (int, error) {
	if len(c.Args) == 0 {
		return 0, errors.New("no command to run")
	}
	if ctx.Err() != nil {
		return 0, fmt.Errorf("%s: %w", c.Args[0], context.Cause(ctx))
	}
	cmd := exec.Command(c.Args[0], c.Args[1:]...)
	cmd.Env = append(os.Environ(), c.Env...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = c.Stdin, c.Stdout, c.Stderr
	cmd.WaitDelay = outputWait
	var pipes outputs
	defer pipes.detach()
	if err := pipes.connect(cmd); err != nil {
		return 0, err
	}
	tree, err := startProcessTree(cmd, c)
	if err != nil {
		return 0, err
	}
	defer tree.release()
	ended, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		c.stopOnCancel(ctx, ended, tree)
	}()
	err = cmd.Wait()
	close(ended)
	<-done
	return c.outcome(ctx, cmd, err)
}

// stopOnCancel terminates the command when ctx is canceled, and kills it after the grace period.
func (c Command) stopOnCancel(ctx context.Context, ended <-chan struct{}, tree *processTree) {
	select {
	case <-ended:
		return
	case <-ctx.Done():
	}
	if c.Grace > 0 && tree.terminate() == nil {
		select {
		case <-ended:
			return
		case <-time.After(c.Grace):
		case <-c.Hurry:
		}
	}
	tree.kill()
}

// outcome converts the error of cmd.Wait to the results of Run.
func (c Command) outcome(ctx context.Context, cmd *exec.Cmd, err error) (int, error) {
	var exit *exec.ExitError
	switch {
	case errors.As(err, &exit) && exited(exit.ProcessState):
		return exit.ExitCode(), nil
	case errors.Is(err, exec.ErrWaitDelay):
		return 0, nil // the command succeeded; only the copying to its stdin timed out
	case err != nil && ctx.Err() != nil:
		return 0, fmt.Errorf("%s: %w", c.Args[0], context.Cause(ctx))
	}
	return 0, err
}
