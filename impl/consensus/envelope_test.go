package consensus_test

import (
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"tribune/impl/api/clusterid"
	"tribune/impl/consensus"
)

// clusterA has the ID 0xa, and one server that is only in gossip.
type clusterA struct{}

func (clusterA) ID() clusterid.ID     { return 0xa }
func (clusterA) Lists(id string) bool { return id == "listed" }
func (clusterA) Predates(string) bool { return false }

func listen(t *testing.T) tcpLayer {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return tcpLayer{l}
}

func TestRequestsReachOnlyTheirRecipient(t *testing.T) {
	layer := listen(t)
	n, err := consensus.Open(consensus.Config{
		ID: "s1", NewID: true, Dir: t.TempDir(), FSM: &lockedFSM{}, Stream: layer, Cluster: clusterA{},
		Logger: slog.New(slog.DiscardHandler), Multiplier: 1000,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer stop(t, n)
	address := layer.Addr().String()
	if err := n.Bootstrap([]consensus.Server{{ID: "s1", Address: address}, {ID: "s2", Address: "b"}, {ID: "s3", Address: "c"}}); err != nil {
		t.Fatal(err)
	}
	sender := raft.NewNetworkTransport(listen(t), 1, time.Minute, io.Discard)
	defer sender.Close()
	defer sender.CloseStreams()
	const plain, envelope = raft.ProtocolVersionMax, 100
	for _, c := range []struct {
		version raft.ProtocolVersion
		id      string
		term    uint64
		refusal string
	}{
		{envelope, "b/s1/s2", 9, "belongs to cluster 000000000000000a, not to cluster 000000000000000b"},
		{envelope, "a/s3/s2", 9, "the request for s3 reached s1"},
		{envelope, "", 9, "another server has this address"},
		{plain, "s1", 9, "reached its sender"},
		{plain, "stranger", 9, "knows no server stranger"},
		{plain, "listed", 2, ""},
		{plain, "s2", 3, ""},
		{envelope, "a/s1/s2", 4, ""},
		{envelope, "a/s1/s3", 4, "already voted in term 4"}, // s3 has moved to the address of s2
	} {
		request := raft.RequestVoteRequest{
			RPCHeader: raft.RPCHeader{ProtocolVersion: c.version, ID: []byte(c.id), Addr: []byte("b")},
			Term:      c.term, LastLogIndex: 1, LastLogTerm: 1,
		}
		err := sender.RequestVote("s1", raft.ServerAddress(address), &request, &raft.RequestVoteResponse{})
		if (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("RequestVote(version %d, ID %q) = %v, want the error %q", c.version, c.id, err, c.refusal)
		}
	}
	if got := n.Status().Term; got != 4 {
		t.Errorf("Status().Term = %d, want 4, that of the last accepted request", got)
	}
}

func TestEmptyServerFollowsOnlyTheClusterThatItAwaits(t *testing.T) {
	layer := listen(t)
	n, err := consensus.Open(consensus.Config{
		ID: "s1", NewID: true, Dir: t.TempDir(), FSM: &lockedFSM{}, Stream: layer, Awaited: clusterA{}.ID,
		Logger: slog.New(slog.DiscardHandler), Multiplier: 1000,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer stop(t, n)
	sender := raft.NewNetworkTransport(listen(t), 1, time.Minute, io.Discard)
	defer sender.Close()
	defer sender.CloseStreams()
	for _, c := range []struct {
		id       string
		wantTerm uint64
	}{{"b/s1/s2", 0}, {"a/s1/s2", 2}} {
		const envelope = 100
		request := raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: envelope, ID: []byte(c.id)}, Term: 2}
		err := sender.AppendEntries("s1", raft.ServerAddress(layer.Addr().String()), &request, &raft.AppendEntriesResponse{})
		if got := n.Status().Term; got != c.wantTerm {
			t.Errorf("AppendEntries(ID %q) = %v, and the term is %d; want %d", c.id, err, got, c.wantTerm)
		}
	}
}
