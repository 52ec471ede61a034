package consensus

import (
	"errors"
	"io"
	"strconv"

	"github.com/hashicorp/raft"
)

// receivedSnapshot is a snapshot sent by a leader to this server. A snapshot delayed by the network may
// arrive after the leader has abandoned it and sent a newer one. raft 1.8 would install the old one anyway
// and lose every later entry, acknowledged ones included. In the Raft paper, the server keeps those entries
// (Ongaro and Ousterhout, In Search of an Understandable Consensus Algorithm, section 7).
type receivedSnapshot struct {
	io.Reader
	node        *Node
	index, term uint64
}

// errAlreadyCovered aborts the installation of a snapshot whose entries this server already has. The leader is told
// that the installation succeeded: the response to an earlier attempt may have been lost, and the leader would
// otherwise retry forever.
var errAlreadyCovered = errors.New("this server already has the entries in the snapshot")

// Read implements io.Reader. raft's main goroutine calls it, so no entry is appended or queued for the
// state machine meanwhile.
func (s receivedSnapshot) Read(b []byte) (int, error) {
	reason := s.node.log.firstErr()
	if reason == nil && s.node.hasEntry(s.index, s.term) {
		reason = errAlreadyCovered
	}
	if reason == nil {
		return s.Reader.Read(b)
	}
	_, err := io.Copy(io.Discard, s.Reader)
	return 0, errors.Join(reason, err)
}

// finishInstall wraps the response channel of an InstallSnapshot RPC. The returned channel forwards raft's
// response, with errAlreadyCovered turned into success, and then calls checkLogEnd.
func (t serialTransport) finishInstall(out chan<- raft.RPCResponse) chan<- raft.RPCResponse {
	responses := make(chan raft.RPCResponse, 1)
	t.wg.Go(func() {
		select {
		case resp := <-responses:
			if r, ok := resp.Response.(*raft.InstallSnapshotResponse); ok && errors.Is(resp.Error, errAlreadyCovered) {
				r.Success = true
				resp.Error = nil
			}
			out <- resp // the channel is buffered
			t.node.checkLogEnd()
		case <-t.stop:
		}
	})
	return responses
}

// ErrMustReopen is the failure of a Node that has lost nothing, but can continue only after Close and Reopen.
var ErrMustReopen = errors.New("a snapshot has replaced a longer raft log")

// checkLogEnd makes the Node fail if raft takes a dropped entry for its last one. raft 1.8 drops the log when it installs
// a snapshot, but remembers the log's last entry until it stores another. If the snapshot does not end after that entry,
// as with the uncommitted writes of a former leader, raft reports it as its progress and in elections, and refuses all
// entries up to its index. raft reads the end of the log only when it starts.
func (n *Node) checkLogEnd() {
	// raft's index comes first: if it belongs to an entry after the snapshot, the log is no longer empty below.
	remembered := n.raftStat("last_log_index")
	stored, err := n.log.LastIndex()
	dropped := err == nil && stored == 0 && remembered > 0
	if dropped && remembered >= n.lastSnapshot() {
		_ = n.log.fail(ErrMustReopen) // the Node's owner gets the error
	}
}

// trimCovered removes the entries that this server's snapshot covers from a request whose previous entry
// is in the snapshot and not in the log. It also clears PrevLogEntry, since that entry needs no comparison: a
// snapshot holds only committed entries, which the leader has too. Unless it is this server's last entry,
// raft 1.8 would look for it in the log, and refuse the request. The leader would then go back until it sends its
// snapshot, and start over.
func (n *Node) trimCovered(req *raft.AppendEntriesRequest) {
	if req.PrevLogEntry == 0 && len(req.Entries) == 0 {
		return
	}
	if first, err := n.entries.FirstIndex(); err != nil || first > 0 && first <= req.PrevLogEntry {
		return
	}
	index := n.lastSnapshot()
	if req.PrevLogEntry > index {
		return
	}
	covered := min(index-req.PrevLogEntry, uint64(len(req.Entries)))
	req.PrevLogEntry = 0
	req.PrevLogTerm = 0
	req.Entries = req.Entries[covered:]
}

// limitCommit limits the commit index of a request to the last entry that is known to equal the
// leader's once the request is executed (section 5.3 and figure 2 of the paper). raft 1.8
// commits everything up to the leader's commit index. After the entries of the request, the log
// may still hold entries of an earlier leader that no other server has.
func limitCommit(req *raft.AppendEntriesRequest) {
	req.LeaderCommitIndex = min(req.LeaderCommitIndex, req.PrevLogEntry+uint64(len(req.Entries)))
}

// lastSnapshot returns the index of the last entry in raft's newest snapshot, 0 without a snapshot.
func (n *Node) lastSnapshot() uint64 { return n.raftStat("last_snapshot_index") }

// raftStat returns a number for which raft has no method.
func (n *Node) raftStat(name string) uint64 {
	value, _ := strconv.ParseUint(n.raft.Stats()[name], 10, 64) // raft formats it as a decimal number
	return value
}

// hasEntry reports whether an entry is applied, queued for the state machine, or in the log. A provisional state
// does not count, since the leader's snapshot must be able to replace it.
func (n *Node) hasEntry(index, term uint64) bool {
	if n.isProvisional(n.state.lastEntry()) {
		return false
	}
	if index <= n.raft.AppliedIndex() {
		return true
	}
	var entry raft.Log
	return n.entries.GetLog(index, &entry) == nil && entry.Term == term
}
