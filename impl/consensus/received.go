package consensus

import (
	"errors"
	"io"
	"strconv"

	"github.com/hashicorp/raft"
)

// receivedSnapshot is a snapshot sent by a leader to this server. A snapshot delayed by the network may
// arrive after the leader has given it up and sent a newer one. raft 1.8 would install the old one
// too and lose every later entry, acknowledged ones included. The paper has the server keep its
// newer state (Ongaro and Ousterhout, In Search of an Understandable Consensus Algorithm, section
// 7).
type receivedSnapshot struct {
	io.Reader
	node        *Node
	index, term uint64
}

// errAlreadyCovered refuses to install a snapshot that this server already covers. The leader is notified that the
// installation succeeded: the response to an earlier attempt may have been lost, and the leader would
// retry forever.
var errAlreadyCovered = errors.New("this server has what the snapshot stands for")

// Read implements io.Reader. raft's main goroutine calls it, so no entry is appended or applied
// meanwhile.
func (a receivedSnapshot) Read(b []byte) (int, error) {
	reason := a.node.log.firstErr()
	if reason == nil && a.node.holds(a.index, a.term) {
		reason = errAlreadyCovered
	}
	if reason == nil {
		return a.Reader.Read(b)
	}
	_, err := io.Copy(io.Discard, a.Reader)
	return 0, errors.Join(reason, err)
}

// content returns the channel for raft's response to a snapshot, and forwards it.
func (t serialTransport) content(to chan<- raft.RPCResponse) chan<- raft.RPCResponse {
	responses := make(chan raft.RPCResponse, 1)
	t.relay.Go(func() {
		select {
		case a := <-responses:
			if r, ok := a.Response.(*raft.InstallSnapshotResponse); ok && errors.Is(a.Error, errAlreadyCovered) {
				r.Success = true
				a.Error = nil
			}
			to <- a // there is room for it
		case <-t.stop:
		}
	})
	return responses
}

// skip removes the entries that this server's snapshot covers from a request. The previous entry
// needs no comparison: a snapshot holds only committed entries, which the leader has too. raft 1.8
// looks for that entry in its log, where it no longer is, and refuses the request. The leader then
// goes back until it sends its snapshot, and starts over.
func (n *Node) skip(a *raft.AppendEntriesRequest) {
	if !n.log.running.Load() || a.PrevLogEntry == 0 && len(a.Entries) == 0 {
		return
	}
	if first, err := n.entries.FirstIndex(); err != nil || first > 0 && first <= a.PrevLogEntry {
		return
	}
	index := n.lastSnapshot()
	if a.PrevLogEntry > index {
		return
	}
	known := min(index-a.PrevLogEntry, uint64(len(a.Entries)))
	a.PrevLogEntry = 0
	a.PrevLogTerm = 0
	a.Entries = a.Entries[known:]
}

// limitCommit limits the commit index of a request to the last entry that is known to equal the
// leader's once the request is executed (section 5.3 and figure 2 of the paper). raft 1.8
// commits everything up to the leader's commit index. Behind the entries of the request, the log
// may still hold entries of an earlier leader that no other server has.
func limitCommit(a *raft.AppendEntriesRequest) {
	a.LeaderCommitIndex = min(a.LeaderCommitIndex, a.PrevLogEntry+uint64(len(a.Entries)))
}

// lastSnapshot returns the index of the last entry in raft's newest snapshot, 0 without a snapshot.
func (n *Node) lastSnapshot() uint64 {
	index, _ := strconv.ParseUint(n.raft.Stats()["last_snapshot_index"], 10, 64) // raft wrote it so
	return index
}

// holds reports whether this server has applied an entry, or has it in its log.
func (n *Node) holds(index, term uint64) bool {
	if !n.log.running.Load() || index <= n.raft.AppliedIndex() {
		return true
	}
	var entry raft.Log
	return n.entries.GetLog(index, &entry) == nil && entry.Term == term
}
