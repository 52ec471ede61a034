package rexec

import (
	"context"
	"time"
)

// A command's output is written once it has reached chunkSize bytes, or has been buffered for flushDelay.
const (
	chunkSize        = 4 << 10
	flushDelay       = 500 * time.Millisecond
	maxPendingWrites = 16              // writes of the command that may be queued
	defaultHeartbeat = 2 * time.Second // heartbeat interval of a job without Wait
)

// output receives the output of a command, and blocks the command while too many of its writes
// are pending.
type output struct {
	ctx     context.Context // done when the command is killed
	pending chan []byte
}

// Write implements io.Writer.
func (o *output) Write(b []byte) (int, error) {
	select {
	case o.pending <- append([]byte(nil), b...):
		return len(b), nil
	case <-o.ctx.Done():
		return 0, context.Cause(o.ctx)
	}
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
