package rexec

import (
	"context"
	"time"

	"tribune/impl/base/fault"
)

const retryPause = time.Second

// report writes a key of a job that has started. It retries until a server accepts or rejects the write, or ctx ends.
func (r *Runner) report(ctx context.Context, call Call, name string, value []byte) error {
	for {
		err := r.write(ctx, call, name, value)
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
