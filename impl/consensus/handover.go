package consensus

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"
)

// To bring its target up to date, a transfer of leadership puts a signal into a queue with one slot, which the goroutine that
// replicates to the target reads. If that goroutine hangs, the transfer times out and leaves its signal there. A second transfer
// then blocks on the queue, and raft refuses all entries meanwhile. If the term ends first, raft refuses them in every later
// term too (hashicorp/raft#696).
//
// So each transfer but the first of a term waits until replication to its target is idle at the last entry. raft then needs no
// signal, and an idle goroutine has emptied its queue. The first transfer need not wait, since each term has new queues.

// errTargetLags is the error of a transfer that raft was not asked to make.
var errTargetLags = errors.New("the successor does not acknowledge the leader's last entries")

// Transfer hands the leadership to a voter, and waits until this server has stepped down or ctx ends. raft refuses
// commands until the transfer has ended, which takes seconds if the voter is down. So the caller must first check that the
// voter responds and is up to date.
//
// After a failed transfer, the next one first waits for a moment at which the voter has all entries. So the caller should
// hold back new commands.
func (g Group) Transfer(ctx context.Context, to Server) error {
	if _, err := g.node.admitTransfer(ctx, to); err != nil {
		return err
	}
	return g.node.awaitCall(ctx, func() error { // raft responds within two election timeouts, or when this server steps down
		future := g.node.raft.LeadershipTransferToServer(raft.ServerID(to.ID), raft.ServerAddress(to.Address))
		return wrapRaftError(future.Error())
	})
}

// admitTransfer must precede each of raft's transfers. It returns nil for the first one of a term, which may have any target.
// Otherwise it returns the first of the targets to which replication is idle. Like raft's own wait for a target, it gives up
// after an election timeout.
func (n *Node) admitTransfer(ctx context.Context, targets ...Server) (*Server, error) {
	const pollInterval = 2 * time.Millisecond
	term := n.raft.CurrentTerm()
	isFirst := n.transferTerm.Swap(term) != term
	if isFirst {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, n.timeout)
	defer cancel()
	for n.IsLeader() {
		for _, target := range targets {
			if n.followers.isIdleAt(raft.ServerID(target.ID), n.raft.LastIndex()) {
				return &target, nil
			}
		}
		select {
		case <-ctx.Done():
			return nil, errTargetLags
		case <-time.After(pollInterval):
		}
	}
	return nil, ErrNotLeader
}

// errLateHandover is the response to a handover from a former leader.
var errLateHandover = errors.New("the handover comes too late: its sender is not the leader of the current term")

// A termLeader is the server that leads a term.
type termLeader struct {
	id   string
	term uint64
}

// recordLeader records the sender of entries or of a heartbeat, before raft sees the message. raft's own record would lag
// while it stores the term.
func (n *Node) recordLeader(sender termLeader) {
	if sender.term >= n.newestLeader.term {
		n.newestLeader = sender
	}
}

// checkHandover returns an error for a handover, unless it comes from the leader of the current term. The request names no term,
// and a bad link may deliver it after the next election. raft would then depose the successor, whose lease may still last.
func (n *Node) checkHandover(rpc raft.RPC) error {
	r, isHandover := rpc.Command.(*raft.TimeoutNowRequest)
	if !isHandover {
		return nil
	}
	if string(r.ID) != n.newestLeader.id || n.raft.CurrentTerm() > n.newestLeader.term {
		return errLateHandover
	}
	return nil
}
