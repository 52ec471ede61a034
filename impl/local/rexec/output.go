package rexec

import (
	"context"
	"fmt"
	"sync"
	"time"
)

// A command's output is written once it has reached chunkSize bytes, or has been buffered for flushDelay.
const (
	chunkSize        = 4 << 10
	flushDelay       = 500 * time.Millisecond
	stallTime        = time.Second
	maxPendingWrites = 16              // writes of the command that may be queued
	maxBacklog       = 256 << 10       // bytes; it becomes one chunk, which must fit into a value
	defaultHeartbeat = 2 * time.Second // heartbeat interval of a job without Wait
)

// output receives the output of a command. While too many of its writes are pending, it blocks the command for up
// to stallTime. After that the command runs on, and its output goes to a backlog.
type output struct {
	ctx     context.Context // done when the command is killed
	pending chan []byte

	mu      sync.Mutex
	backlog []byte
	dropped int // bytes that followed a full backlog
}

// Write implements io.Writer.
func (o *output) Write(b []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	stalled := len(o.backlog) > 0 && len(o.pending) == cap(o.pending)
	if len(o.backlog) < maxBacklog {
		o.backlog = append(o.backlog, b...)
	} else {
		o.dropped += len(b)
	}
	if stalled {
		return len(b), nil
	}
	select {
	case o.pending <- o.annotatedBacklog():
		o.backlog = nil
		o.dropped = 0
	case <-time.After(stallTime):
	case <-o.ctx.Done():
		return 0, context.Cause(o.ctx)
	}
	return len(b), nil
}

func (o *output) annotatedBacklog() []byte {
	if o.dropped == 0 {
		return o.backlog
	}
	return fmt.Appendf(o.backlog, "\n[%d bytes of output were dropped while the servers did not respond]\n", o.dropped)
}

// close ends the output, once the command has exited.
func (o *output) close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.backlog) > 0 {
		o.pending <- o.annotatedBacklog()
	}
	close(o.pending)
}

// forward passes the output to write, in chunks numbered from 0, until the command has ended or write fails.
// If it has waited for the heartbeat interval with nothing to write, it writes an empty chunk.
func (o *output) forward(heartbeat time.Duration, write func(n int, chunk []byte) error) error {
	if heartbeat <= 0 {
		heartbeat = defaultHeartbeat
	}
	var chunk []byte
	timer := time.NewTimer(heartbeat)
	defer timer.Stop()
	for n, open := 0, true; open; {
		var data []byte
		timedOut := false
		select {
		case data, open = <-o.pending:
			if chunk == nil {
				timer.Reset(flushDelay)
			}
			chunk = append(chunk, data...)
		case <-timer.C:
			timedOut = true
		}
		if ready := timedOut || len(chunk) >= chunkSize || !open && len(chunk) > 0; !ready {
			continue
		}
		if err := write(n, chunk); err != nil {
			return err
		}
		n++
		chunk = nil
		timer.Reset(heartbeat)
	}
	return nil
}
