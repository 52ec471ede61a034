package consensus

import "github.com/hashicorp/raft"

// A probe asks a server for its state in raft. It is a request for a pre-vote in probeTerm, which raft never sends, and which
// changes nothing at a server of any release.
const probeTerm = 0

// probe returns a response with the server's term.
func (n *Node) probe(s raft.Server) (raft.RequestPreVoteResponse, error) {
	return n.serial.askPreVote(s, &raft.RequestPreVoteRequest{RPCHeader: n.header(), Term: probeTerm})
}

// header returns the header that raft gives this server's messages.
func (n *Node) header() raft.RPCHeader {
	address := n.transport.EncodePeer(raft.ServerID(n.id), n.transport.LocalAddr())
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(n.id), Addr: address}
}
