package server

import (
	"context"
	"fmt"
	"slices"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/fsm"
	"tribune/impl/fsm/authz"
	"tribune/impl/fsm/session"
	"tribune/impl/store"
)

// txnApply applies all operations or none. A failed operation is reported in the response, not by the
// error.
func (s *Server) txnApply(ctx context.Context, c *call, r api.TxnRequest) (api.TxnResponse, error) {
	for _, op := range r.Ops {
		switch {
		case op.Node != nil && op.Node.Node.Datacenter == "":
			op.Node.Node.Datacenter = s.config.Datacenter
		case op.Check != nil && op.Check.Check.CheckID == "" && !op.Reads():
			op.Check.Check.CheckID = op.Check.Check.Name
		case op.Service != nil:
			op.Service.Service.Weights = validWeights(op.Service.Service.Weights)
		}
	}
	if c.Permissions.Enforcing() && !slices.ContainsFunc(r.Ops, func(op api.TxnOp) bool { return !op.Reads() }) {
		return api.TxnResponse{}, fault.New(fault.Invalid, "a transaction without writes must use %s", api.MethodTxnRead)
	}
	if denied := s.deniedOps(s.fsm.Store().Read(), c.Permissions, r.Ops); len(denied) > 0 {
		return api.TxnResponse{Errors: denied}, s.confirm(ctx, c.ended)
	}
	var err error
	if r.AsOf, err = session.Index(s.fsm.Store().Read()); err != nil {
		return api.TxnResponse{}, err
	}
	if opErrs, hasLockDelay := s.validateTxn(r.Ops); hasLockDelay {
		return api.TxnResponse{Errors: opErrs}, s.confirm(ctx, c.ended) // the delay may have ended on a newer leader
	} else if len(opErrs) > 0 {
		return api.TxnResponse{Errors: opErrs}, nil
	}
	_, response, err := s.commitAs(ctx, c, fsm.TxnType, &r)
	if err != nil {
		return api.TxnResponse{}, err
	}
	for _, op := range r.Ops {
		if op.Node != nil && !op.Reads() {
			s.duties.NodeWritten(op.Node.Node.Node)
		}
	}
	resp, ok := response.(api.TxnResponse)
	if !ok {
		return api.TxnResponse{}, fault.New(fault.Internal, "a transaction returned a %T", response)
	}
	if c.Stored == nil { // otherwise the state machine has filtered the results, with the permissions at commit time
		resp.Results = authz.Filter(c.Permissions, new(api.QueryMeta), resp.Results, authz.TxnResultVisible)
	}
	return resp, nil
}

// validateTxn returns the errors of operations that the leader can detect before it replicates them, and
// reports whether a lock-delay is among their causes.
func (s *Server) validateTxn(ops []api.TxnOp) (opErrs []api.TxnError, hasLockDelay bool) {
	isSet := func(verb string) bool { return verb == api.TxnSet || verb == api.TxnCAS }
	for i, op := range ops {
		reason := unknownVerb(op)
		switch {
		case reason != "":
		case op.KV != nil && op.KV.Key == "" && op.KV.Verb != api.TxnDeleteTree && op.KV.Verb != api.TxnGetTree:
			reason = "Must provide key"
		case op.KV != nil && op.KV.Verb == api.TxnLock && s.lockDelays.active(op.KV.Key):
			reason, hasLockDelay = fmt.Sprintf("failed to lock key %q due to lock delay", op.KV.Key), true
		case op.Node != nil && op.Node.Node.Node == "" && !op.Reads():
			reason = "Must provide node"
		case op.Node != nil && isSet(op.Node.Verb) && checkNodeName(op.Node.Node.Node) != nil:
			reason = checkNodeName(op.Node.Node.Node).Error()
		case op.Node != nil && !op.Reads() && checkNodeID(op.Node.Node.ID) != nil:
			reason = checkNodeID(op.Node.Node.ID).Error()
		case op.Service != nil && op.Service.Service.Service == "" && isSet(op.Service.Verb):
			reason = "Must provide service name (Service.Service) when adding a service"
		case op.Service != nil && api.AnyAddress(op.Service.Service.Address) && isSet(op.Service.Verb):
			reason = textUnspecifiedAddress
		case op.Service != nil && isSet(op.Service.Verb) && checkServiceMeta(op.Service.Node, &op.Service.Service) != nil:
			reason = checkServiceMeta(op.Service.Node, &op.Service.Service).Error()
		case op.Check != nil && op.Check.Check.CheckID == "" && isSet(op.Check.Verb):
			reason = textNoCheckID
		}
		if reason != "" {
			opErrs = append(opErrs, api.TxnError{OpIndex: i, What: reason})
		}
	}
	return opErrs, hasLockDelay
}

// unknownVerb returns the error of an operation whose verb does not exist, or "".
func unknownVerb(op api.TxnOp) string {
	catalogVerbs := []string{api.TxnGet, api.TxnSet, api.TxnCAS, api.TxnDelete, api.TxnDeleteCAS}
	switch {
	case op.KV != nil && !op.KV.Known():
		return "unknown KV operation: " + op.KV.Verb
	case op.Session != nil && op.Session.Verb != api.TxnDelete:
		return "unknown session operation: " + op.Session.Verb
	case op.Node != nil && !slices.Contains(catalogVerbs, op.Node.Verb):
		return "unknown node operation: " + op.Node.Verb
	case op.Service != nil && !slices.Contains(catalogVerbs, op.Service.Verb):
		return "unknown service operation: " + op.Service.Verb
	case op.Check != nil && !slices.Contains(catalogVerbs, op.Check.Verb):
		return "unknown check operation: " + op.Check.Verb
	}
	return ""
}

// txnRead serves a read-only transaction from a single state.
func (s *Server) txnRead(ctx context.Context, c *call, r api.TxnReadRequest) (api.TxnReadResponse, error) {
	var resp api.TxnReadResponse
	err := s.run(ctx, c, &resp.QueryMeta,
		func(tx *store.Txn, _ store.WatchSet) (index uint64, found bool, err error) {
			if resp.Errors = s.deniedOps(tx, c.Permissions, r.Ops); len(resp.Errors) > 0 {
				return 0, true, nil
			}
			resp.TxnResponse = s.fsm.ReadTxn(tx, r.Ops)
			resp.Results = authz.Filter(c.Permissions, &resp.QueryMeta, resp.Results, authz.TxnResultVisible)
			return 0, len(resp.Results) > 0, nil
		})
	return resp, err
}
