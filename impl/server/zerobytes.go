package server

import (
	"strings"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/store/feature"
)

// checkZeroBytes refuses a write to the catalog that has a zero byte in a name, until the write rules are
// enabled. It could then change entries other than those that it was authorized for.
func (s *Server) checkZeroBytes(request any) error {
	for _, name := range catalogNames(request) {
		if strings.Contains(name, "\x00") && !feature.WriteRules.Enabled(s.fsm.Store().Read()) {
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
