package rexec

import (
	"context"
	"time"
)

// A command's output is written in chunks of about chunkSize bytes, or after chunkWait, as in
// Consul.
const (
	chunkSize        = 4 << 10
	chunkWait        = 500 * time.Millisecond
	maxPendingChunks = 16 // limit on chunks printed but not yet written
	defaultWait      = 2 * time.Second
)

// output receives the output of a command, and blocks the command while too many chunks are
// pending.
type output struct {
	ctx    context.Context // of the command
	chunks chan []byte
}

// Write implements io.Writer.
func (o *output) Write(b []byte) (int, error) {
	select {
	case o.chunks <- append([]byte(nil), b...):
		return len(b), nil
	case <-o.ctx.Done():
		return 0, context.Cause(o.ctx)
	}
}

// forward writes the output until the command has ended, and an empty chunk after each wait without
// output. It ends with the first error of write.
func (o *output) forward(wait time.Duration, write func(n int, chunk []byte) error) error {
	if wait <= 0 {
		wait = defaultWait
	}
	var chunk []byte
	due := time.NewTimer(wait)
	defer due.Stop()
	for n, open := 0, true; open; {
		var more []byte
		late := false
		select {
		case more, open = <-o.chunks:
			if chunk == nil {
				due.Reset(chunkWait)
			}
			chunk = append(chunk, more...)
		case <-due.C:
			late = true
		}
		if ready := late || len(chunk) >= chunkSize || !open && len(chunk) > 0; !ready {
			continue
		}
		if err := write(n, chunk); err != nil {
			return err
		}
		n++
		chunk = nil
		due.Reset(wait)
	}
	return nil
}
