package consensus

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/raft"

	"tribune/impl/base/system"
)

// A probe asks a server for its state in raft. It is a request for a pre-vote in probeTerm, which raft never sends, and which
// changes nothing at a server of any release.
const probeTerm = 0

// probe returns a response with the server's term. The response is granted if the server says that it does not lead.
func (n *Node) probe(s raft.Server) (raft.RequestPreVoteResponse, error) {
	return n.serial.askPreVote(s, &raft.RequestPreVoteRequest{RPCHeader: n.header(), Term: probeTerm})
}

// answerProbe responds to an RPC if it is a probe, and reports whether it is one.
func (n *Node) answerProbe(rpc raft.RPC) bool {
	if r, ok := rpc.Command.(*raft.RequestPreVoteRequest); !ok || r.Term != probeTerm {
		return false
	}
	rpc.Respond(&raft.RequestPreVoteResponse{RPCHeader: n.header(), Term: n.raft.CurrentTerm(), Granted: !n.IsLeader()}, nil)
	return true
}

// errDoesNotLead is the evidence of a leader that has restarted or stepped down.
var errDoesNotLead = errors.New("it says that it does not lead")

// whyGone returns an error if a leader says that it does not lead, or turns connections away. A timeout, or a host that
// cannot be reached, is no such evidence: that leader may be back in a moment.
func (n *Node) whyGone(leader raft.Server) error {
	// closeTime is how long a new connection must stay open, besides the time of its dial.
	const closeTime = 100 * time.Millisecond
	switch resp, err := n.probe(leader); {
	case err == nil && resp.Granted:
		return errDoesNotLead
	case err == nil:
		return nil
	case n.Closed() || n.Contact() >= n.timeout: // nobody needs the answer any more
		return nil
	}
	// That error may be of a pooled connection to an earlier process. Only a new connection tells.
	start := time.Now()
	conn, err := n.config.Stream.Dial(leader.Address, min(n.timeout, ioTimeout))
	if err == nil {
		// A server that replays its log accepts a connection and closes it, and so does a proxy without a backend.
		defer conn.Close()
		if err = conn.SetReadDeadline(time.Now().Add(closeTime + time.Since(start))); err == nil {
			_, err = conn.Read(make([]byte, 1))
		}
	}
	if errors.Is(err, io.EOF) || system.IsRefused(err) {
		return fmt.Errorf("its server port turns connections away: %w", err)
	}
	return nil
}

// header returns the header that raft gives this server's messages.
func (n *Node) header() raft.RPCHeader {
	address := n.transport.EncodePeer(raft.ServerID(n.id), n.transport.LocalAddr())
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(n.id), Addr: address}
}
