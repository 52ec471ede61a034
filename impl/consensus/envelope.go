package consensus

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/hashicorp/raft"

	"tribune/impl/api/clusterid"
)

// raft sends a request to an address, and whichever server has that address by now obeys it. So a request travels in an
// envelope that names its cluster and its recipient. The envelope takes the place of the sender's ID in the header:
//
//	CLUSTER/RECIPIENT/SENDER
//
// Such a header has a protocol version that raft does not know, so servers of earlier releases refuse it. A cluster
// without an ID may still have such servers, and uses no envelopes.
const envelopeVersion raft.ProtocolVersion = 100

// Cluster is what a server knows about its cluster, apart from the raft group.
type Cluster interface {
	// ID returns the cluster's ID, or clusterid.None.
	ID() clusterid.ID
	// Lists reports whether a server is a member of the cluster's gossip pool.
	Lists(id string) bool
	// Predates reports whether a server is known to run a release without cluster IDs.
	Predates(id string) bool
}

// envelopeTransport puts outgoing requests into envelopes. It copies them, since raft sends one to several servers.
type envelopeTransport struct {
	*raft.NetworkTransport
	cluster Cluster // may be nil
}

func (t envelopeTransport) wrap(h *raft.RPCHeader, to raft.ServerID) {
	if t.cluster == nil || t.cluster.ID() == clusterid.None || t.cluster.Predates(string(to)) {
		return
	}
	h.ProtocolVersion = envelopeVersion
	h.ID = []byte(t.cluster.ID().String() + "/" + string(to) + "/" + string(h.ID))
}

func (t envelopeTransport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest,
	resp *raft.AppendEntriesResponse) error {
	request := *args
	t.wrap(&request.RPCHeader, id)
	return t.NetworkTransport.AppendEntries(id, target, &request, resp)
}

func (t envelopeTransport) RequestVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestVoteRequest,
	resp *raft.RequestVoteResponse) error {
	request := *args
	t.wrap(&request.RPCHeader, id)
	return t.NetworkTransport.RequestVote(id, target, &request, resp)
}

func (t envelopeTransport) RequestPreVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestPreVoteRequest,
	resp *raft.RequestPreVoteResponse) error {
	request := *args
	t.wrap(&request.RPCHeader, id)
	return t.NetworkTransport.RequestPreVote(id, target, &request, resp)
}

func (t envelopeTransport) TimeoutNow(id raft.ServerID, target raft.ServerAddress, args *raft.TimeoutNowRequest,
	resp *raft.TimeoutNowResponse) error {
	request := *args
	t.wrap(&request.RPCHeader, id)
	return t.NetworkTransport.TimeoutNow(id, target, &request, resp)
}

func (t envelopeTransport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest,
	resp *raft.InstallSnapshotResponse, data io.Reader) error {
	request := *args
	t.wrap(&request.RPCHeader, id)
	return t.NetworkTransport.InstallSnapshot(id, target, &request, resp, data)
}

// headerOf returns the header of an incoming request, for changing it.
func headerOf(rpc raft.RPC) *raft.RPCHeader {
	switch request := rpc.Command.(type) {
	case *raft.AppendEntriesRequest:
		return &request.RPCHeader
	case *raft.RequestVoteRequest:
		return &request.RPCHeader
	case *raft.RequestPreVoteRequest:
		return &request.RPCHeader
	case *raft.TimeoutNowRequest:
		return &request.RPCHeader
	case *raft.InstallSnapshotRequest:
		return &request.RPCHeader
	}
	return &raft.RPCHeader{}
}

// unwrap takes an incoming request out of its envelope. It returns an error if the request is not meant for this server.
func (n *Node) unwrap(h *raft.RPCHeader) error {
	if h.ProtocolVersion != envelopeVersion {
		return n.checkSender(string(h.ID))
	}
	cluster, rest, _ := strings.Cut(string(h.ID), "/")
	recipient, sender, _ := strings.Cut(rest, "/")
	h.ProtocolVersion = raft.ProtocolVersionMax
	h.ID = []byte(sender)
	return n.checkRecipient(clusterid.Parse(cluster), recipient)
}

func (n *Node) checkRecipient(cluster clusterid.ID, recipient string) error {
	own := clusterid.None
	if n.config.Cluster != nil {
		own = n.config.Cluster.ID()
	}
	if own == clusterid.None && n.config.Awaited != nil && n.raft.CurrentTerm() == 0 {
		own = n.config.Awaited()
	}
	if own.Conflicts(cluster) {
		return &clusterid.MismatchError{Agent: "the server at " + n.config.Stream.Addr().String(), Got: own, Want: cluster}
	}
	if recipient != n.id {
		return fmt.Errorf("%w: the request for %s reached %s", errUnexpectedServer, recipient, n.id)
	}
	return nil
}

// checkSender decides about a request without an envelope. A server that has a group accepts it only from a server
// that it knows.
func (n *Node) checkSender(sender string) error {
	switch {
	case sender == n.id:
		return fmt.Errorf("%w: the request reached its sender, %s", errUnexpectedServer, n.id)
	case n.config.Cluster == nil || n.config.Cluster.Lists(sender):
		return nil
	}
	group := n.raft.GetConfiguration().Configuration().Servers
	if len(group) == 0 || slices.ContainsFunc(group, func(s raft.Server) bool { return string(s.ID) == sender }) {
		return nil
	}
	return fmt.Errorf("the server at %s knows no server %s, and may belong to another cluster", n.config.Stream.Addr(), sender)
}

// clusterKey is the key of the cluster's ID on disk. The replicated state has the ID too, but may lag after a restart.
const clusterKey = "ClusterID"

// StoredCluster returns the ID of the last StoreCluster, or clusterid.None.
func (n *Node) StoredCluster() (clusterid.ID, error) {
	id, err := n.log.GetUint64([]byte(clusterKey))
	return clusterid.ID(id), err
}

// StoreCluster durably records the cluster to which the log belongs.
func (n *Node) StoreCluster(id clusterid.ID) error {
	if !n.beginCall() {
		return errClosed
	}
	defer n.calls.Done()
	if stored, err := n.StoredCluster(); err != nil || stored == id {
		return err
	}
	return n.storeCluster(id)
}

func (s *storage) storeCluster(id clusterid.ID) error {
	return s.log.writeStable(func() error { return s.log.WAL.SetUint64([]byte(clusterKey), uint64(id)) })
}
