package consensus

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/go-uuid"
	"github.com/hashicorp/raft"
)

// identityKey is the key of the server's ID on disk, beside its votes.
const identityKey = "ServerID"

// initID sets this server's ID in the raft group. The ID belongs to the log: a server without its
// log has forgotten its votes and the entries that it acknowledged, so it must not count as the
// same server. Raft's guarantees rest on that (Ongaro's thesis, section 3.8: a server without its
// state comes back as a new one). So a new log takes the node's ID only if that ID is new too.
//
// group is the latest raft configuration found in the log and the snapshot.
func (s *storage) initID(c Config, group []raft.Server) error {
	storedID, err := s.log.Get([]byte(identityKey))
	if err != nil {
		return fmt.Errorf("read the server's ID in %s: %w", c.Dir, err)
	}
	if len(storedID) > 0 {
		s.id = string(storedID)
		return nil
	}
	s.id = c.ID
	switch {
	case s.hadState:
		s.id = formerID(c, group)
	case !c.NewID:
		if s.id, err = uuid.GenerateUUIDWithReader(rand.Reader); err != nil {
			return fmt.Errorf("generate an ID for the raft log in %s: %w", c.Dir, err)
		}
		prefix := idPrefix(c.ID)
		s.id = prefix + s.id[len(prefix):]
	}
	if err := s.log.Set([]byte(identityKey), []byte(s.id)); err != nil {
		return fmt.Errorf("write the server's ID in %s: %w", c.Dir, err)
	}
	return nil
}

// idPrefix returns the first half of the IDs that initID generates for a node.
func idPrefix(nodeID string) string {
	sum := sha256.Sum256([]byte(strings.ToLower(nodeID)))
	return fmt.Sprintf("%x-%x-%x-", sum[:4], sum[4:6], sum[6:8])
}

// IsServerOf reports whether an ID in the raft group is known to belong to the node with the given ID. That is unknown
// for the IDs that releases before 0.4.0 generated.
func IsServerOf(raftID, nodeID string) bool {
	return strings.EqualFold(raftID, nodeID) || strings.HasPrefix(raftID, idPrefix(nodeID))
}

// formerID returns the ID of a server whose log does not record one. That is the node's ID or, if
// the group does not know it, the group's ID for this server's address. In the second case the file
// with the node's ID was presumably lost. If the group knows neither, formerID returns the node's ID.
func formerID(c Config, group []raft.Server) string {
	if len(group) == 0 || slices.ContainsFunc(group, func(s raft.Server) bool { return string(s.ID) == c.ID }) {
		return c.ID
	}
	i := slices.IndexFunc(group, func(s raft.Server) bool { return string(s.Address) == c.Stream.Addr().String() })
	if i < 0 {
		c.Logger.Error("this node's ID is not in the raft configuration; "+
			"if the file node-id was lost, restore it from a backup",
			"id", c.ID, "group", fmt.Sprint(group))
		return c.ID
	}
	c.Logger.Warn("the file node-id was presumably lost; this server keeps its ID in the raft group",
		"node", c.ID, "server", string(group[i].ID))
	return string(group[i].ID)
}

// ID returns the server's ID in the raft group.
func (n *Node) ID() string { return n.id }

// checkResponse returns an error if raft must not see a response.
//
// The response may come from a server other than the addressed one. A new server may have taken over the address, and
// would be counted in the old one's place. A response without an ID passes; raft 1.8 sets none for InstallSnapshot.
//
// Or the response may have a term of a later era, which raft would adopt for its old log.
func (t serialTransport) checkResponse(want raft.ServerID, target raft.ServerAddress, h raft.RPCHeader, term uint64) error {
	if len(h.ID) > 0 && raft.ServerID(h.ID) != want {
		return fmt.Errorf("%w: request for %s at %s got a response from %s", errUnexpectedServer, want, target, h.ID)
	}
	if !t.node.log.running.Load() {
		return errStarting
	}
	return t.node.ObserveTerm(string(target), term)
}

// errStarting fails a call that raft makes before raft.NewRaft has returned.
var errStarting = errors.New("this server is starting")

// errUnexpectedServer is the error for a response from a server other than the addressed one.
var errUnexpectedServer = errors.New("another server has this address")

// admit takes a request out of its envelope, and returns an error if raft must not see it.
func (t serialTransport) admit(rpc raft.RPC) error {
	if err := t.node.log.firstErr(); err != nil {
		return err
	}
	h := headerOf(rpc)
	if err := t.node.unwrap(h); err != nil {
		return err
	}
	// raft grants a recorded vote again without comparing the logs. That is wrong in two cases:
	//   - The record has only the candidate's address, and another server has moved there.
	//   - raft writes the term and the candidate separately. After a crash between the two, the record has the new term with
	//     the candidate of an earlier one (hashicorp/raft#661).
	if r, ok := rpc.Command.(*raft.RequestVoteRequest); ok && t.node.Vote() == (Vote{r.Term, string(h.Addr)}) {
		return fmt.Errorf("this server has already voted in term %d", r.Term)
	}
	if admit := t.node.config.Admit; admit != nil {
		if err := admit(string(h.ID), string(h.Addr)); err != nil {
			return err
		}
	}
	return t.node.checkHistory(rpc) // last, so that only a server of this cluster can stop this one
}
