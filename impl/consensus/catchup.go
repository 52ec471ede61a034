package consensus

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
)

// A busy leader tells a follower of a commit only with the next entries (see prompt.go). So under steady writes a
// follower's state is always behind, although its log is not. A follower that learns of a commit in another way passes
// it to raft, as the empty AppendEntries request that the leader would send. raft accepts that only if its log has the
// entry, with the same term; all earlier entries are then the committed ones too (the Log Matching property).

// EntryID identifies a log entry.
type EntryID struct {
	Index uint64
	Term  uint64 // 0 if unknown
}

// lastAppend describes the latest request with entries that a server has passed to raft.
type lastAppend struct {
	header raft.RPCHeader
	term   uint64
	end    uint64 // index of its last entry
}

func (n *Node) recordAppend(rpc raft.RPC) {
	if r, ok := rpc.Command.(*raft.AppendEntriesRequest); ok && len(r.Entries) > 0 {
		n.lastAppend.Store(&lastAppend{r.RPCHeader, r.Term, r.Entries[len(r.Entries)-1].Index})
	}
}

// LastApplied returns the last entry that the state machine has applied.
func (n *Node) LastApplied() (id EntryID) {
	n.Capture(func(uint64) { id = n.state.lastEntry() })
	return id
}

// CatchUp makes this follower apply its log up to an entry that another server has applied, and waits for that for up
// to timeout. It does nothing if the follower has not received the entry from the leader that created it.
func (n *Node) CatchUp(ctx context.Context, committed EntryID, timeout time.Duration) {
	last := n.lastAppend.Load()
	if n.state.index.Load() >= committed.Index || last == nil || last.term != committed.Term || last.end < committed.Index ||
		n.raft.State() != raft.Follower || n.log.firstErr() != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	// raft takes the request for a sign of life from the leader, so a commit that it knows is not repeated.
	if n.raft.CommitIndex() < committed.Index {
		notice := &raft.AppendEntriesRequest{
			RPCHeader: last.header, Term: last.term,
			PrevLogEntry: committed.Index, PrevLogTerm: committed.Term, LeaderCommitIndex: committed.Index,
		}
		select {
		case n.serial.inbox <- raft.RPC{Command: notice, RespChan: make(chan raft.RPCResponse, 1)}:
		case <-ctx.Done():
			return
		}
	}
	n.state.await(ctx, committed.Index)
}
