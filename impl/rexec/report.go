package rexec

import (
	"context"
	"time"

	"tribune/impl/fault"
)

const (
	stallTime  = time.Second // a write that takes this long counts as an outage
	retryPause = time.Second
)

// A reporter writes the results of a job that has started.
type reporter struct {
	runner *Runner
	call   Call
	// interrupted is set after an outage. The client may then have timed out, so the end of its session no longer
	// means that the user has canceled the job.
	interrupted bool
}

// write writes a key of this node. It retries until a server accepts or rejects the write, or ctx ends.
func (r *reporter) write(ctx context.Context, name string, value []byte) error {
	start := time.Now()
	for {
		err := r.runner.write(ctx, r.call, name, value)
		if time.Since(start) >= stallTime {
			r.interrupted = true
		}
		if !isTemporary(err) {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(retryPause):
		}
	}
}

func isTemporary(err error) bool {
	switch fault.Of(err) {
	case fault.NoLeader, fault.NotLeader, fault.Unavailable, fault.Unknown, fault.Busy, fault.Later:
		return true
	}
	return false
}
