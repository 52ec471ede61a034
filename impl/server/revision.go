package server

import (
	"slices"
	"strings"

	"tribune/impl/api"
	"tribune/impl/consensus"
	"tribune/impl/fault"
	"tribune/impl/fsm"
)

// tagRevision is the gossip tag of servers that know fsm.Revision. That is no feature.Feature: servers without it
// can apply every entry, and the leader falls back to their rules.
const tagRevision = "ft_rev2"

// trackRevisions records which servers know fsm.Revision.
func (s *Server) trackRevisions() {
	s.revised.Store(new(s.serversWith(func(tags map[string]string) bool { return tags[tagRevision] == "1" })))
}

// revision returns the extensions for a new log entry: fsm.Revision if all members of the raft group, including
// failed ones, know it, and otherwise none.
func (s *Server) revision() []byte {
	revised := s.revised.Load()
	group, err := s.Raft().Servers()
	if err != nil || slices.ContainsFunc(group, func(m consensus.Server) bool {
		return m.ID != s.Raft().ID() && (revised == nil || !(*revised)[m.Address])
	}) {
		return nil
	}
	return []byte(fsm.Revision)
}

// checkZeroBytes refuses a write to the catalog that has a zero byte in a name, if it would be applied without
// fsm.Revision. It could then change entries other than those that it was authorized for.
func (s *Server) checkZeroBytes(request any) error {
	for _, name := range catalogNames(request) {
		if strings.Contains(name, "\x00") && s.revision() == nil {
			return fault.New(fault.Invalid, "the name %.64q contains a zero byte, which needs release 0.2.0 on all "+
				"servers: upgrade or remove the others", name)
		}
	}
	return nil
}

// catalogNames returns the names and IDs by which a request finds or stores entries of the catalog.
func catalogNames(request any) (names []string) {
	switch r := request.(type) {
	case *api.RegisterRequest:
		if r.Service != nil {
			names = append(names, r.Service.ID, r.Service.Service)
		}
		for i := range r.Checks {
			names = append(names, r.Checks[i].CheckID, r.Checks[i].ServiceID, r.Checks[i].Status)
		}
	case *api.DeregisterRequest:
		names = append(names, r.Node, r.ServiceID, r.CheckID)
	case *api.TxnRequest:
		for _, op := range r.Ops {
			if op.Node != nil {
				names = append(names, op.Node.Node.Node)
			}
			if o := op.Service; o != nil {
				names = append(names, o.Node, o.Service.ID, o.Service.Service)
			}
			if o := op.Check; o != nil {
				names = append(names, o.Check.Node, o.Check.CheckID, o.Check.ServiceID, o.Check.Status)
			}
		}
	}
	return names
}
