package consensus

import (
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// These tests run raft without this package's layers. Each confirms assumptions that doc.go lists.

func TestRaftVersionIsReviewed(t *testing.T) {
	const reviewed = "github.com/hashicorp/raft v1.8.0\n"
	mod, err := os.ReadFile("../../go.mod")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(strings.ReplaceAll(string(mod), "\r", ""), reviewed) {
		t.Errorf("go.mod lacks %q: compare doc.go and docs/internals/upstream-bugs.md with the new version's source, "+
			"then update this test", reviewed)
	}
}

// bareRaft is a raft server whose peers the test plays. It is its own transport.
type bareRaft struct {
	raft.Transport // for the methods that do not matter
	raft           *raft.Raft
	inbox          chan raft.RPC
	onAppend       func(*raft.AppendEntriesRequest, *raft.AppendEntriesResponse) error
	snapshotsSent  chan uint64
	preVotesSent   atomic.Int32
	preVoteDelay   time.Duration
	vote           raft.RequestVoteResponse // the response to each request for a vote
	lastVoteSent   atomic.Pointer[raft.RequestVoteRequest]
	store          *hookedStore
}

// hookedStore is a store in memory whose next write of entries can block or fail.
type hookedStore struct {
	*raft.InmemStore
	beforeNext atomic.Pointer[func() error]
}

func (s *hookedStore) StoreLogs(logs []*raft.Log) error {
	if hook := s.beforeNext.Swap(nil); hook != nil {
		if err := (*hook)(); err != nil {
			return err
		}
	}
	return s.InmemStore.StoreLogs(logs)
}

func (s *hookedStore) beforeNextWrite(hook func() error) { s.beforeNext.Store(&hook) }

func (b *bareRaft) Consumer() <-chan raft.RPC        { return b.inbox }
func (*bareRaft) SetHeartbeatHandler(func(raft.RPC)) {}

func (*bareRaft) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (b *bareRaft) AppendEntries(_ raft.ServerID, _ raft.ServerAddress, args *raft.AppendEntriesRequest,
	resp *raft.AppendEntriesResponse) error {
	*resp = raft.AppendEntriesResponse{Term: args.Term, Success: true}
	return b.onAppend(args, resp)
}

func (b *bareRaft) InstallSnapshot(_ raft.ServerID, _ raft.ServerAddress, args *raft.InstallSnapshotRequest,
	resp *raft.InstallSnapshotResponse, _ io.Reader) error {
	*resp = raft.InstallSnapshotResponse{Term: args.Term, Success: true}
	b.snapshotsSent <- args.LastLogIndex
	return nil
}

// RequestPreVote leaves the response empty.
func (b *bareRaft) RequestPreVote(raft.ServerID, raft.ServerAddress, *raft.RequestPreVoteRequest,
	*raft.RequestPreVoteResponse) error {
	b.preVotesSent.Add(1)
	time.Sleep(b.preVoteDelay)
	return nil
}

func (b *bareRaft) RequestVote(_ raft.ServerID, _ raft.ServerAddress, args *raft.RequestVoteRequest,
	resp *raft.RequestVoteResponse) error {
	*resp = b.vote
	b.lastVoteSent.Store(args)
	return nil
}

func startBareRaft(t *testing.T) *bareRaft {
	return startBareRaftOn(t, &hookedStore{InmemStore: raft.NewInmemStore()})
}

func startBareRaftOn(t *testing.T, store *hookedStore) *bareRaft {
	_, transport := raft.NewInmemTransport("self")
	b := &bareRaft{Transport: transport, inbox: make(chan raft.RPC), snapshotsSent: make(chan uint64, 1), store: store}
	c := raft.DefaultConfig()
	c.LocalID = "self"
	c.LogOutput = io.Discard
	c.TrailingLogs = 1
	var err error
	b.raft, err = raft.NewRaft(c, &raft.MockFSM{}, &logCache{LogStore: store, maxBytes: 1 << 20}, store, raft.NewInmemSnapshotStore(), b)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.raft.Shutdown().Error() }) // it reports no errors
	return b
}

// lead makes b the only voter, and commits ten commands.
func (b *bareRaft) lead(t *testing.T) {
	t.Helper()
	err := b.raft.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: "self", Address: "self"}}}).Error()
	time.Sleep(5 * time.Second)
	for range 10 {
		err = errors.Join(err, b.raft.Apply(nil, 0).Error())
	}
	if err != nil {
		t.Fatal(err)
	}
}

// addFollower adds a non-voter. onAppend may change the response to each request, which is a success.
func (b *bareRaft) addFollower(t *testing.T, onAppend func(*raft.AppendEntriesRequest, *raft.AppendEntriesResponse) error) {
	t.Helper()
	b.onAppend = onAppend
	if err := b.raft.AddNonvoter("other", "other", 0, 0).Error(); err != nil {
		t.Fatal(err)
	}
}

func (b *bareRaft) receive(command raft.WithRPCHeader, data io.Reader) raft.RPCResponse {
	responses := make(chan raft.RPCResponse, 1)
	b.inbox <- raft.RPC{Command: command, Reader: data, RespChan: responses}
	return <-responses
}

func looksLikeHeartbeat(r *raft.AppendEntriesRequest) bool {
	return len(r.Entries) == 0 && r.PrevLogEntry == 0
}

func TestRaftSendsHeartbeatsWhileReplicationBlocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := startBareRaft(t)
		b.lead(t)
		var mu sync.Mutex
		var heartbeats, others int
		b.addFollower(t, func(args *raft.AppendEntriesRequest, _ *raft.AppendEntriesResponse) error {
			mu.Lock()
			if looksLikeHeartbeat(args) {
				heartbeats++
				mu.Unlock()
				return nil
			}
			others++
			mu.Unlock()
			<-t.Context().Done()
			return nil
		})
		time.Sleep(5 * time.Second)
		mu.Lock()
		defer mu.Unlock()
		if heartbeats < 10 || others != 1 {
			t.Errorf("raft sent %d heartbeats and %d other requests in 5s, want at least 10 and exactly 1", heartbeats, others)
		}
	})
}

func TestRaftBacksOffByNumberOfFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := startBareRaft(t)
		b.lead(t)
		calls := make(chan time.Time, 9)
		b.addFollower(t, func(args *raft.AppendEntriesRequest, _ *raft.AppendEntriesResponse) error {
			if !looksLikeHeartbeat(args) && t.Context().Err() == nil {
				calls <- time.Now()
				time.Sleep(maxFollowerWait)
			}
			return io.EOF
		})
		previous := <-calls
		for failures := 1; failures < cap(calls); failures++ {
			call := <-calls
			if pause := call.Sub(previous) - maxFollowerWait; pause >= time.Second {
				t.Errorf("raft paused for %v after %d failures, want less than 1s", pause, failures)
			}
			previous = call
		}
	})
}

func TestRaftContinuesAfterShortenedRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := startBareRaft(t)
		b.lead(t)
		stored := make(chan uint64, 100)
		b.addFollower(t, func(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
			switch {
			case args.PrevLogEntry > uint64(len(stored)):
				resp.Success = false
			case len(args.Entries) > 0:
				args.Entries = args.Entries[:1]
				stored <- args.Entries[0].Index
			}
			return nil
		})
		time.Sleep(time.Second)
		if got, want := uint64(len(stored)), b.raft.LastIndex(); got != want {
			t.Errorf("a follower that takes one entry of each request has %d entries, want %d", got, want)
		}
	})
}

func TestRaftSendsSnapshotToEmptyFollower(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := startBareRaft(t)
		b.lead(t)
		if err := b.raft.Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
		requests := 0
		b.addFollower(t, func(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
			if !looksLikeHeartbeat(args) {
				requests++
				resp.Success = requests > 1
			}
			return nil
		})
		time.Sleep(time.Second)
		if len(b.snapshotsSent) == 0 {
			t.Error("raft sent no snapshot after a refusal with LastLog 0, want one")
		}
	})
}

func TestRaftWaitsForItsOwnWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := startBareRaft(t)
		b.lead(t)
		var sent atomic.Uint64 // the last index that the latest request covers
		b.addFollower(t, func(args *raft.AppendEntriesRequest, _ *raft.AppendEntriesResponse) error {
			if !looksLikeHeartbeat(args) {
				sent.Store(args.PrevLogEntry + uint64(len(args.Entries)))
			}
			return nil
		})
		before := b.raft.LastIndex()
		term := b.raft.CurrentTerm()
		// The hook runs on the main goroutine, so a method that waits for that goroutine would end the test in a deadlock.
		b.store.beforeNextWrite(func() error {
			time.Sleep(5 * time.Second)
			sent.Store(0)
			time.Sleep(100 * time.Millisecond)
			synctest.Wait()
			if got := b.raft.CommitIndex(); got != before || sent.Load() != before {
				t.Errorf("during StoreLogs: entry %d is committed and %d sent, want %d for both", got, sent.Load(), before)
			}
			group := b.raft.GetConfiguration().Configuration().Servers
			if b.raft.State() != raft.Leader || b.raft.CurrentTerm() != term || len(group) != 2 {
				t.Errorf("during StoreLogs: a %v in term %d of %v, want the leader in term %d of two servers",
					b.raft.State(), b.raft.CurrentTerm(), group, term)
			}
			return nil
		})
		if err := b.raft.Apply(nil, 0).Error(); err != nil {
			t.Fatal(err)
		}
	})
}

func TestRaftUsesAnIndexOnceInATerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := startBareRaft(t)
		b.lead(t)
		wantLaterTerm := func(event string, index, term uint64) {
			t.Helper()
			time.Sleep(5 * time.Second)
			var entry raft.Log
			if err := b.store.GetLog(index, &entry); err != nil || entry.Term <= term {
				t.Errorf("after %s, entry %d has term %d, %v; want a term after %d", event, index, entry.Term, err, term)
			}
		}

		next, term := b.raft.LastIndex()+1, b.raft.CurrentTerm()
		b.store.beforeNextWrite(func() error { return io.ErrShortWrite })
		err := b.raft.Apply(nil, 0).Error()
		synctest.Wait()
		if !errors.Is(err, io.ErrShortWrite) || b.raft.State() != raft.Follower {
			t.Errorf("Apply() with a failed write = %v at a %v, want %v at a follower", err, b.raft.State(), io.ErrShortWrite)
		}
		wantLaterTerm("a failed write", next, term)

		next, term = b.raft.LastIndex()+1, b.raft.CurrentTerm()
		if err := b.raft.Shutdown().Error(); err != nil {
			t.Fatal(err)
		}
		b = startBareRaftOn(t, b.store)
		wantLaterTerm("a restart", next, term)
	})
}

func TestRaftContinuesAfterTheLastAcceptedEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := startBareRaft(t)
		b.lead(t)
		var underWay atomic.Int32
		var accepted atomic.Uint64
		b.addFollower(t, func(args *raft.AppendEntriesRequest, _ *raft.AppendEntriesResponse) error {
			if looksLikeHeartbeat(args) {
				return nil
			}
			defer underWay.Add(-1)
			last := accepted.Swap(args.PrevLogEntry + uint64(len(args.Entries)))
			if n := underWay.Add(1); n > 1 || last > 0 && args.PrevLogEntry != last {
				t.Errorf("%d requests are under way, and one follows entry %d; want 1 and %d", n, args.PrevLogEntry, last)
			}
			time.Sleep(30 * time.Millisecond)
			return nil
		})
		for pause := range 30 {
			time.Sleep(time.Duration(pause) * 10 * time.Millisecond)
			if err := b.raft.Apply(nil, 0).Error(); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Second)
		if got, want := accepted.Load(), b.raft.LastIndex(); got != want {
			t.Errorf("the follower has accepted entry %d, want %d", got, want)
		}
	})
}

func TestRaftFollowerKeepsEntriesThatCameEarly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := startBareRaft(t)
		entries := []*raft.Log{{Index: 1, Term: 2}, {Index: 2, Term: 2}, {Index: 3, Term: 2}}
		for _, c := range []struct {
			name    string
			request raft.AppendEntriesRequest
		}{
			{"three entries", raft.AppendEntriesRequest{Entries: entries}},
			{"no entries after the first", raft.AppendEntriesRequest{PrevLogEntry: 1, PrevLogTerm: 2, LeaderCommitIndex: 1}},
			{"the second again", raft.AppendEntriesRequest{PrevLogEntry: 1, PrevLogTerm: 2, Entries: entries[1:2]}},
		} {
			c.request.RPCHeader = leaderHeader()
			c.request.Term = 2
			accepted := b.receive(&c.request, nil).Response.(*raft.AppendEntriesResponse).Success
			if !accepted || b.raft.LastIndex() != 3 || b.raft.CommitIndex() > 1 {
				t.Errorf("after %s: accepted: %t, last entry %d, commit index %d; want true, 3 and at most 1",
					c.name, accepted, b.raft.LastIndex(), b.raft.CommitIndex())
			}
		}
	})
}

func leaderHeader() raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("leader"), Addr: []byte("address")}
}

func TestRaftFollowerReadsRequestsAsAssumed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := startBareRaft(t)
		for _, c := range []struct {
			name    string
			request raft.AppendEntriesRequest
		}{
			{"a heartbeat", raft.AppendEntriesRequest{}},
			{"the first entry", raft.AppendEntriesRequest{Entries: []*raft.Log{{Index: 1, Term: 2}}}},
			{"an entry without a previous one", raft.AppendEntriesRequest{Entries: []*raft.Log{{Index: 2, Term: 2}}}},
			{"a notice", raft.AppendEntriesRequest{PrevLogEntry: 2, PrevLogTerm: 2, LeaderCommitIndex: 2}},
		} {
			c.request.RPCHeader = leaderHeader()
			c.request.Term = 2
			//lint:ignore SA1019 the test confirms that raft ignores the field
			c.request.Leader = promise{}.encode()
			got := b.receive(&c.request, nil)
			if resp, ok := got.Response.(*raft.AppendEntriesResponse); !ok || !resp.Success || string(resp.ID) != "self" {
				t.Errorf("the response to %s = %+v, %v; want a success with the server's ID", c.name, got.Response, got.Error)
			}
		}
		if address, _ := b.raft.LeaderWithID(); address != "address" || b.raft.CommitIndex() != 2 {
			t.Errorf("leader %q, commit index %d; want the header's address and 2", address, b.raft.CommitIndex())
		}
		wrapped := &raft.AppendEntriesRequest{RPCHeader: leaderHeader(), Term: 2}
		wrapped.ProtocolVersion = envelopeVersion
		if got := b.receive(wrapped, nil); !errors.Is(got.Error, raft.ErrUnsupportedProtocol) {
			t.Errorf("the error for an envelope = %v, want %v", got.Error, raft.ErrUnsupportedProtocol)
		}
	})
}

func TestRaftFollowerChecksItsContactWhenWoken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := startBareRaft(t)
		b.preVoteDelay = 100 * time.Millisecond
		var leaders []raft.ServerID
		b.raft.RegisterObserver(raft.NewObserver(nil, false, func(o *raft.Observation) bool {
			if change, ok := o.Data.(raft.LeaderObservation); ok {
				leaders = append(leaders, change.LeaderID)
			}
			return false
		}))
		b.joinGroup(t)
		grants := func() bool {
			header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("rival"), Addr: []byte("rival")}
			request := &raft.RequestPreVoteRequest{RPCHeader: header, Term: 3, LastLogIndex: 1, LastLogTerm: 1}
			return b.receive(request, nil).Response.(*raft.RequestPreVoteResponse).Granted
		}
		node := &Node{raft: b.raft}
		timeout := b.raft.ReloadableConfig().HeartbeatTimeout

		b.receive(&raft.AppendEntriesRequest{RPCHeader: leaderHeader(), Term: 2}, nil)
		time.Sleep(timeout - time.Nanosecond)
		node.wakeFollower() // this also moves raft's own next check beyond the end of the test
		synctest.Wait()
		time.Sleep(time.Nanosecond)
		if granted := grants(); granted || b.raft.State() != raft.Follower {
			t.Errorf("woken just before its timeout: state %v, pre-vote granted: %t; want a follower that refuses",
				b.raft.State(), granted)
		}

		node.wakeFollower()
		synctest.Wait()
		if granted, sent := grants(), b.preVotesSent.Load(); !granted || sent != 2 {
			t.Errorf("woken at its timeout: %d requests for pre-votes pending, pre-vote granted: %t; want 2 and true", sent, granted)
		}
		time.Sleep(2 * b.preVoteDelay)
		if b.raft.State() != raft.Candidate || b.raft.CurrentTerm() != 2 {
			t.Errorf("after empty responses: state %v in term %d, want a candidate in term 2", b.raft.State(), b.raft.CurrentTerm())
		}
		if got := b.raft.ReloadableConfig().HeartbeatTimeout; got != timeout {
			t.Errorf("HeartbeatTimeout after wakeFollower() = %v, want %v", got, timeout)
		}
		if want := []raft.ServerID{"leader", ""}; !slices.Equal(leaders, want) {
			t.Errorf("the observer's filter saw the leaders %q, want %q", leaders, want)
		}
	})
}

// joinGroup makes b one of three voters.
func (b *bareRaft) joinGroup(t *testing.T) {
	t.Helper()
	group := []raft.Server{{ID: "self", Address: "self"}, {ID: "leader", Address: "address"}, {ID: "rival", Address: "rival"}}
	if err := b.raft.BootstrapCluster(raft.Configuration{Servers: group}).Error(); err != nil {
		t.Fatal(err)
	}
}

func TestRaftFollowerAnswersCandidatesAsAssumed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := startBareRaft(t)
		b.joinGroup(t)
		b.receive(&raft.AppendEntriesRequest{RPCHeader: leaderHeader(), Term: 2}, nil)
		if got := (&Node{raft: b.raft}).lastStored(); got != (EntryID{1, 1}) {
			t.Errorf("lastStored() = %v, want entry 1 of term 1", got)
		}
		from := func(address string) raft.RPCHeader {
			return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("rival"), Addr: []byte(address)}
		}
		for _, c := range []struct {
			address               string
			term, index, wantTerm uint64
			want                  bool
		}{
			{"rival", 3, 1, 2, false},
			{"address", 3, 0, 3, false},
			{"address", 3, 1, 3, true},
			{"address", probeTerm, 1, 2, false},
		} {
			request := &raft.RequestPreVoteRequest{RPCHeader: from(c.address), Term: c.term, LastLogIndex: c.index, LastLogTerm: 1}
			got := b.receive(request, nil).Response.(*raft.RequestPreVoteResponse)
			if _, leader := b.raft.LeaderWithID(); got.Granted != c.want || got.Term != c.wantTerm || leader != "leader" {
				t.Errorf("pre-vote %+v = %t in term %d, with the leader %q afterwards", c, got.Granted, got.Term, leader)
			}
		}
		for _, c := range []struct {
			transfer        bool
			index, wantTerm uint64
			want            bool
		}{{false, 1, 2, false}, {true, 0, 3, false}, {true, 1, 3, true}} {
			request := &raft.RequestVoteRequest{
				RPCHeader: from("rival"), Term: 3, LastLogIndex: c.index, LastLogTerm: 1, LeadershipTransfer: c.transfer,
			}
			if got := b.receive(request, nil).Response.(*raft.RequestVoteResponse); got.Granted != c.want || got.Term != c.wantTerm {
				t.Errorf("vote %+v = %t in term %d", c, got.Granted, got.Term)
			}
		}
	})
}

func TestRaftElectsAtOnceAfterTimeoutNow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := startBareRaft(t)
		b.joinGroup(t)
		b.receive(&raft.TimeoutNowRequest{RPCHeader: leaderHeader()}, nil)
		synctest.Wait()
		vote := b.lastVoteSent.Load()
		if preVotes := b.preVotesSent.Load(); vote == nil || !vote.LeadershipTransfer || preVotes != 0 {
			t.Fatalf("after TimeoutNow: request %+v and %d pre-votes, want a request with LeadershipTransfer, and none", vote, preVotes)
		}
		b.receive(&raft.AppendEntriesRequest{RPCHeader: leaderHeader(), Term: vote.Term}, nil)
		time.Sleep(time.Minute)
		if _, leader := b.raft.LeaderWithID(); b.raft.State() != raft.Candidate || leader != "leader" {
			t.Errorf("a minute after the winner's only message: a %v with the leader %q, want a candidate with that winner",
				b.raft.State(), leader)
		}
	})
}

func TestRaftDoesNotUsePeersOfAVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := startBareRaft(t)
		b.onAppend = func(*raft.AppendEntriesRequest, *raft.AppendEntriesResponse) error { return nil }
		b.vote = raft.RequestVoteResponse{Granted: true, Peers: []byte("no list of peers")}
		b.joinGroup(t)
		resp := b.receive(&raft.RequestVoteRequest{RPCHeader: leaderHeader()}, nil)
		if got := resp.Response.(*raft.RequestVoteResponse).Peers; len(got) > 0 {
			t.Errorf("the response to a request for a vote has Peers %q, want none", got)
		}
		b.receive(&raft.TimeoutNowRequest{RPCHeader: leaderHeader()}, nil)
		synctest.Wait()
		if got := b.raft.State(); got != raft.Leader {
			t.Errorf("State() after votes with invalid Peers = %v, want Leader", got)
		}
	})
}

type failingReader struct{}

func (failingReader) Read([]byte) (int, error) { return 0, errAlreadyCovered }

func TestRaftInstallsEverySnapshotThatItCanRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := startBareRaft(t)
		const emptyList = "\x90" // a state of raft.MockFSM
		for _, c := range []struct {
			index   uint64
			data    io.Reader
			wantErr error
			want    string
		}{
			{10, strings.NewReader(emptyList), nil, "10"},
			{8, strings.NewReader(emptyList), nil, "8"},
			{12, failingReader{}, errAlreadyCovered, "8"},
		} {
			resp := b.receive(&raft.InstallSnapshotRequest{
				RPCHeader: leaderHeader(), SnapshotVersion: raft.SnapshotVersionMax, Term: 2, LastLogIndex: c.index, LastLogTerm: 2,
				Configuration: raft.EncodeConfiguration(raft.Configuration{}), Size: int64(len(emptyList)),
			}, c.data)
			if got := b.raft.Stats()["last_snapshot_index"]; got != c.want || !errors.Is(resp.Error, c.wantErr) {
				t.Errorf("InstallSnapshot(%d) = %v with last_snapshot_index %q, want %v and %q", c.index, resp.Error, got,
					c.wantErr, c.want)
			}
		}
	})
}

func TestRaftRemembersTheEndOfADroppedLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := startBareRaft(t)
		tail := []*raft.Log{{Index: 1, Term: 2}, {Index: 2, Term: 2}, {Index: 3, Term: 2}}
		b.receive(&raft.AppendEntriesRequest{RPCHeader: leaderHeader(), Term: 2, Entries: tail}, nil)
		const emptyList = "\x90" // a state of raft.MockFSM
		b.receive(&raft.InstallSnapshotRequest{
			RPCHeader: leaderHeader(), SnapshotVersion: raft.SnapshotVersionMax, Term: 3, LastLogIndex: 2, LastLogTerm: 3,
			Configuration: raft.EncodeConfiguration(raft.Configuration{}), Size: int64(len(emptyList)),
		}, strings.NewReader(emptyList))
		next := &raft.AppendEntriesRequest{RPCHeader: leaderHeader(), Term: 3, Entries: []*raft.Log{{Index: 3, Term: 3}}}
		accepted := b.receive(next, nil).Response.(*raft.AppendEntriesResponse).Success
		if got := b.raft.Stats()["last_log_index"]; got != "3" || accepted {
			t.Errorf("after a snapshot up to entry 2: last_log_index %q, entry 3 accepted: %t; want 3 and false", got, accepted)
		}
	})
}

// loopback is a raft.StreamLayer whose only peer is itself. It records the calls on the connections that it dials.
type loopback struct {
	accepted chan net.Conn
	calls    []string
}

func (l *loopback) Accept() (net.Conn, error) {
	if c, ok := <-l.accepted; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (l *loopback) Close() error   { close(l.accepted); return nil }
func (l *loopback) Addr() net.Addr { return &net.TCPAddr{} }

func (l *loopback) Dial(raft.ServerAddress, time.Duration) (net.Conn, error) {
	client, server := net.Pipe()
	l.accepted <- server
	return recordedConn{client, l}, nil
}

type recordedConn struct {
	net.Conn
	stream *loopback
}

func (c recordedConn) SetDeadline(time.Time) error {
	c.stream.calls = append(c.stream.calls, "SetDeadline")
	return nil
}

func (c recordedConn) Write(b []byte) (int, error) {
	c.stream.calls = append(c.stream.calls, "Write")
	return c.Conn.Write(b)
}

func TestNetworkTransportWorksAsAssumed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stream := &loopback{accepted: make(chan net.Conn)}
		transport := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
			Stream: stream, MaxPool: 1, Timeout: ioTimeout, MaxRPCsInFlight: 1,
		})
		defer transport.Close()
		defer transport.CloseStreams()
		if _, err := transport.AppendEntriesPipeline("id", "address"); !errors.Is(err, raft.ErrPipelineReplicationNotSupported) {
			t.Errorf("AppendEntriesPipeline() = %v, want %v", err, raft.ErrPipelineReplicationNotSupported)
		}
		for range 2 {
			go func() {
				rpc := <-transport.Consumer()
				rpc.Respond(&raft.RequestPreVoteResponse{Term: 7}, errEarlierEra)
			}()
			var resp raft.RequestPreVoteResponse
			if err := transport.RequestPreVote("id", "address", &raft.RequestPreVoteRequest{}, &resp); err == nil || resp.Term != 7 {
				t.Errorf("RequestPreVote() = %v with term %d, want an error with term 7", err, resp.Term)
			}
		}
		if want := []string{"SetDeadline", "Write", "SetDeadline", "Write"}; !slices.Equal(stream.calls, want) {
			t.Errorf("calls on the connection for two requests = %v, want %v", stream.calls, want)
		}
	})
}

func TestRaftTransferEndsByItsTimeout(t *testing.T) {
	for _, c := range []struct {
		name      string
		hangs     bool // replication to the target
		transfers int
		wantWrite bool
	}{
		{"the first of a term", true, 1, true},
		{"to a follower with all entries", false, 3, true},
		{"hashicorp/raft#696", true, 2, false}, // if this write succeeds, handover.go may be unnecessary
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := startBareRaft(t)
				b.lead(t)
				var hangs atomic.Bool
				resume := make(chan struct{})
				defer time.Sleep(time.Second) // the blocked transfer must end before raft does
				defer close(resume)
				b.addFollower(t, func(args *raft.AppendEntriesRequest, _ *raft.AppendEntriesResponse) error {
					if hangs.Load() && !looksLikeHeartbeat(args) {
						<-resume
					}
					return nil
				})
				time.Sleep(time.Second)
				hangs.Store(c.hangs)
				_ = b.raft.Apply(nil, 0).Error() // the last write shows whether raft accepts any
				for range c.transfers {
					time.Sleep(time.Second)
					if err := b.raft.LeadershipTransferToServer("other", "other").Error(); err == nil {
						t.Error("LeadershipTransferToServer() = nil, want an error")
					}
				}
				time.Sleep(time.Second)
				if err := b.raft.Apply(nil, 0).Error(); (err == nil) != c.wantWrite {
					t.Errorf("Apply() after %d transfers = %v, want success: %t", c.transfers, err, c.wantWrite)
				}
			})
		})
	}
}

func TestRaftStandsAgainAfterAFailedBarrier(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := startBareRaft(t)
		b.lead(t)
		var isDown atomic.Bool
		b.addFollower(t, func(*raft.AppendEntriesRequest, *raft.AppendEntriesResponse) error {
			if isDown.Load() {
				return io.EOF
			}
			return nil
		})
		if err := b.raft.AddVoter("other", "other", 0, 0).Error(); err != nil {
			t.Fatal(err)
		}
		isDown.Store(true)
		if err := b.raft.Barrier(0).Error(); err == nil {
			t.Error("Barrier() without a majority = nil, want an error")
		}
		time.Sleep(10 * time.Second)
		if got := b.preVotesSent.Load(); got == 0 {
			t.Error("raft has asked for no pre-vote after it stepped down, want at least one")
		}
	})
}
