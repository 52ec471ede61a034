package consensus

import (
	"context"
	"io"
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

	// The pause between the attempts to reach a follower that is down doubles from minProbePause to maxProbePause.
	minProbePause = 10 * time.Millisecond
	maxProbePause = 200 * time.Millisecond
	// maxFollowerWait is how long one call waits for that follower. Each such call counts as one failure, so raft's
	// backoff stays below a second for the first nine minutes.
	maxFollowerWait = time.Minute
)

// promptTransport removes three delays from raft's replication.
//
// raft sends entries only after the leader has synced them. promptTransport sends them during that sync (ahead.go).
//
// raft tells a follower of a commit only with the next entries, or after 50 to 100 ms, for which all stale watchers
// would wait. promptTransport sends a notice at once: the empty AppendEntries request that raft would send later.
//
// raft backs off for up to 10 s from a follower that is down. If the next server of a rolling restart stops in that
// time, nothing can be committed. promptTransport waits for the follower itself; heartbeats still report its failure.
type promptTransport struct {
	serialTransport
	maxMessage int // see sendInParts
	followers  followers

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

func newPromptTransport(t serialTransport, maxMessage int) *promptTransport {
	return &promptTransport{serialTransport: t, maxMessage: maxMessage, notices: map[raft.ServerID]*notice{}}
}

// AppendEntries implements raft.Transport. It may shorten args (see sendInParts), which must be raft's own request.
func (t *promptTransport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest,
	resp *raft.AppendEntriesResponse) error {
	hasEntries := len(args.Entries) > 0
	send := func(part *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
		return t.serialTransport.AppendEntries(id, target, part, resp)
	}
	if isHeartbeat := !hasEntries && args.PrevLogEntry == 0; isHeartbeat {
		return send(args, resp)
	}
	if hasEntries {
		t.cancelNotice(id)
	}
	var err error
	if ahead := t.followers.begin(id, args); ahead != nil && ahead.answers(target, args) {
		err = ahead.collect(args, resp)
	} else {
		err = sendInParts(args, resp, t.maxMessage, send)
	}
	if err != nil && t.awaitFollower(id, target, args.RPCHeader, args.Term) {
		err = sendInParts(args, resp, t.maxMessage, send)
	}
	if err != nil || !resp.Success {
		return err
	}
	if hasEntries {
		t.scheduleNotice(id, target, args)
	}
	t.followers.succeed(id, target, args)
	return nil
}

// InstallSnapshot implements raft.Transport. It cannot read data twice, so it leaves the next attempt to raft.
func (t *promptTransport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest,
	resp *raft.InstallSnapshotResponse, data io.Reader) error {
	err := t.serialTransport.InstallSnapshot(id, target, args, resp, data)
	if err != nil {
		t.awaitFollower(id, target, args.RPCHeader, args.Term)
	}
	return err
}

// awaitFollower sends heartbeats to a follower, and reports whether it responds to one within maxFollowerWait. It does
// not matter how the others fail: a server that starts first refuses connections, and then closes them while it replays
// its log. awaitFollower gives up as soon as this server no longer leads the follower at that address.
func (t *promptTransport) awaitFollower(id raft.ServerID, target raft.ServerAddress, header raft.RPCHeader, term uint64) bool {
	heartbeat := &raft.AppendEntriesRequest{RPCHeader: header, Term: term}
	deadline := time.Now().Add(maxFollowerWait)
	for pause := minProbePause; time.Now().Before(deadline); pause = min(2*pause, maxProbePause) {
		if !t.node.sleep(pause) {
			return false
		}
		if address, ok := t.follower(id, term); !ok || address != target {
			return false
		}
		if t.serialTransport.AppendEntries(id, target, heartbeat, &raft.AppendEntriesResponse{}) == nil {
			return true
		}
	}
	return false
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
			_ = t.serialTransport.AppendEntries(id, n.target, &n.request, &raft.AppendEntriesResponse{})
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
