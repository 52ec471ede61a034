package consensus

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// noticeDelay is how long a notice of a commit waits for further entries, which make it unnecessary.
	noticeDelay = time.Millisecond
	// A leader is busy if it has appended busyEntries within busyPeriod. Its notices wait for busyNoticeDelay, since they
	// would otherwise fill the gaps between its batches, at the cost of throughput.
	busyEntries     = 32
	busyPeriod      = 100 * time.Millisecond
	busyNoticeDelay = 10 * time.Millisecond
	// noticeTimeout is how long a notice waits for its commit. By then raft sends a message of its own.
	noticeTimeout = 100 * time.Millisecond
	// redialInterval is the pause between attempts to reach a follower that refuses connections.
	redialInterval = 200 * time.Millisecond
)

// promptTransport removes two delays from raft's replication.
//
// raft tells a follower of a commit only with the next entries, or after 50 to 100 ms, for which all stale watchers
// would wait. promptTransport sends a notice at once: the empty AppendEntries request that raft would send later.
//
// raft backs off for up to 10 s from a follower that is down. If the next server of a rolling restart stops in that
// time, nothing can be committed. promptTransport waits for the follower itself; heartbeats still report its failure.
type promptTransport struct {
	splittingTransport

	mu sync.Mutex
	// notices has a key for each follower for which sendNotices runs. The value is nil if no notice is due.
	notices map[raft.ServerID]*notice
}

// A notice tells a follower that the last entry that it has stored is committed.
type notice struct {
	target  raft.ServerAddress
	request raft.AppendEntriesRequest
}

// delay returns how long n waits for further entries.
func (n *notice) delay(log *logCache) time.Duration {
	index := n.request.LeaderCommitIndex
	if index <= busyEntries {
		return noticeDelay
	}
	earlier := log.find(index - busyEntries)
	isOwn := earlier != nil && earlier.Term == n.request.Term // so its time is from this server's clock
	if isOwn && time.Since(earlier.AppendedAt) < busyPeriod {
		return busyNoticeDelay
	}
	return noticeDelay
}

func newPromptTransport(t splittingTransport) *promptTransport {
	return &promptTransport{splittingTransport: t, notices: map[raft.ServerID]*notice{}}
}

// AppendEntries implements raft.Transport.
func (t *promptTransport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest,
	resp *raft.AppendEntriesResponse) error {
	hasEntries := len(args.Entries) > 0
	isHeartbeat := !hasEntries && args.PrevLogEntry == 0
	if hasEntries {
		t.cancelNotice(id)
	}
	err := t.splittingTransport.AppendEntries(id, target, args, resp)
	for !isHeartbeat && isRefused(err) && t.awaitRedial(id, target, args.Term) {
		err = t.splittingTransport.AppendEntries(id, target, args, resp)
	}
	if err == nil && resp.Success && hasEntries {
		t.scheduleNotice(id, target, args)
	}
	return err
}

// isRefused reports whether err comes from a connection attempt that failed without waiting for a timeout.
func isRefused(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "dial" && !op.Timeout()
}

// awaitRedial waits for redialInterval, and reports whether this server still leads the follower at that address.
func (t *promptTransport) awaitRedial(id raft.ServerID, target raft.ServerAddress, term uint64) bool {
	select {
	case <-t.node.log.closing:
		return false
	case <-time.After(redialInterval):
	}
	if !t.leads(id, term) {
		return false
	}
	group := t.node.raft.GetConfiguration().Configuration().Servers
	return slices.ContainsFunc(group, func(s raft.Server) bool { return s.ID == id && s.Address == target })
}

func (t *promptTransport) cancelNotice(id raft.ServerID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.notices[id] != nil {
		t.notices[id] = nil
	}
}

// scheduleNotice prepares the notice for a request whose entries a follower has stored.
func (t *promptTransport) scheduleNotice(id raft.ServerID, target raft.ServerAddress, stored *raft.AppendEntriesRequest) {
	last := stored.Entries[len(stored.Entries)-1]
	if last.Index <= stored.LeaderCommitIndex {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, running := t.notices[id]; !running {
		t.wg.Go(func() { t.sendNotices(id) })
	}
	t.notices[id] = &notice{target, raft.AppendEntriesRequest{
		RPCHeader: stored.RPCHeader, Term: stored.Term,
		PrevLogEntry: last.Index, PrevLogTerm: last.Term, LeaderCommitIndex: last.Index,
	}}
}

// sendNotices sends notices to a follower until none is due.
func (t *promptTransport) sendNotices(id raft.ServerID) {
	for n := t.nextNotice(id); n != nil; n = t.nextNotice(id) {
		applied := t.awaitApplied(n.request.LeaderCommitIndex)
		time.Sleep(n.delay(t.node.entries))
		// In a later term, this server may have applied another entry with that index.
		if t.takeNotice(id, n) && applied && t.leads(id, n.request.Term) {
			// raft's next message makes up for a failure.
			_ = t.splittingTransport.AppendEntries(id, n.target, &n.request, &raft.AppendEntriesResponse{})
		}
	}
}

// awaitApplied reports whether this server applies the entry at index within noticeTimeout.
func (t *promptTransport) awaitApplied(index uint64) bool {
	ctx, cancel := context.WithTimeout(context.Background(), noticeTimeout)
	defer cancel()
	t.node.state.await(ctx, index)
	return t.node.state.index.Load() >= index
}

// nextNotice returns the notice that is due. After a result of nil, sendNotices must return.
func (t *promptTransport) nextNotice(id raft.ServerID) *notice {
	t.mu.Lock()
	defer t.mu.Unlock()
	n := t.notices[id]
	if n == nil {
		delete(t.notices, id)
	}
	return n
}

// takeNotice removes n, and reports whether it was still due.
func (t *promptTransport) takeNotice(id raft.ServerID, n *notice) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.notices[id] != n {
		return false
	}
	t.notices[id] = nil
	return true
}
