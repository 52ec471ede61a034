package system

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"reflect"
	"sync"
)

// outputs are the pipes that carry a command's output. Package exec would close its own pipes
// Cmd.WaitDelay after the command's exit, and a background process would die of SIGPIPE at its next write.
type outputs []*output

type output struct {
	writeEnd *os.File      // inherited by the command
	done     chan struct{} // closed when all processes have closed the pipe

	mu  sync.Mutex
	dst io.Writer
}

// connect replaces the writers of cmd that are not files with pipes.
func (pipes *outputs) connect(cmd *exec.Cmd) error {
	shared := reflect.ValueOf(cmd.Stdout).Comparable() && cmd.Stdout == cmd.Stderr
	if err := pipes.add(&cmd.Stdout); err != nil {
		return err
	}
	if shared {
		cmd.Stderr = cmd.Stdout
	}
	return pipes.add(&cmd.Stderr)
}

func (pipes *outputs) add(dst *io.Writer) error {
	if _, isFile := (*dst).(*os.File); isFile || *dst == nil {
		return nil
	}
	r, w, err := os.Pipe()
	if err != nil {
		return fmt.Errorf("create a pipe for the output: %w", err)
	}
	o := &output{writeEnd: w, done: make(chan struct{}), dst: *dst}
	go o.copy(r) // lives as long as the command's background processes
	*pipes = append(*pipes, o)
	*dst = w
	return nil
}

func (o *output) copy(r *os.File) {
	defer close(o.done)
	defer r.Close()
	buf := make([]byte, 4096)
	for {
		n, err := r.Read(buf)
		if err != nil {
			return
		}
		o.mu.Lock()
		_, _ = o.dst.Write(buf[:n]) // keep draining after an error, so that the command does not block
		o.mu.Unlock()
	}
}

// detach waits up to outputWait for the rest of the output, and discards what comes later.
func (pipes *outputs) detach() {
	ctx, cancel := context.WithTimeout(context.Background(), outputWait)
	defer cancel()
	for _, o := range *pipes {
		_ = o.writeEnd.Close() // close our copy, so that the reader can see EOF
		select {
		case <-o.done:
		case <-ctx.Done():
		}
		o.mu.Lock()
		o.dst = io.Discard
		o.mu.Unlock()
	}
}
