package consensus

import (
	"context"
	"errors"
	"time"

	"tribune/impl/base/memory"
)

const (
	smallCommand    = 16 << 10 // bytes
	commandOverhead = 4 << 10  // bytes of the request that waits for a command
	backlogWait     = 4 * time.Second
)

// ErrBacklog is returned by a leader with too many uncommitted commands; nothing was done.
var ErrBacklog = errors.New("the leader has reached its limit of uncommitted writes: try again later, " +
	"and check the disks and the network of the servers")

// A backlog limits the commands that raft has accepted and not yet applied. They stay when their clients give up, so
// the number of clients is no bound. Small ones have their own share, so that large values do not keep out sessions and
// health checks.
type backlog struct{ small, large memory.Limit }

func newBacklog(bytes int) backlog { return backlog{memory.NewLimit(bytes), memory.NewLimit(bytes)} }

// admit waits briefly for room for a command of the given size.
func (b backlog) admit(ctx context.Context, size int) (release func(), ok bool) {
	limit := b.large
	if size <= smallCommand {
		limit = b.small
	}
	return limit.Reserve(ctx, size+commandOverhead, backlogWait)
}
