package authz

import (
	"cmp"
	"errors"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/fsm/catalog"
	"tribune/impl/fsm/session"
	"tribune/impl/store"
	"tribune/impl/store/feature"
)

// Txn returns an error for each operation of a transaction that the token may not perform. The
// get verbs are not refused; TxnResultVisible filters their results.
func Txn(tx *store.Txn, a *acl.Authorizer, ops []api.TxnOp) []api.TxnError {
	if !a.Enforcing() {
		return nil
	}
	var refused []api.TxnError
	w := catalogWrite{tx: tx, a: a}
	for i, op := range ops {
		if err := w.txnOp(op); err != nil {
			refused = append(refused, api.TxnError{OpIndex: i, What: err.Error()})
		}
	}
	return refused
}

// txnOp authorizes one operation. If several fields of op are set, it picks the same field as the state machine.
func (w *catalogWrite) txnOp(op api.TxnOp) error {
	sets := func(verb string) bool { return verb == api.TxnSet || verb == api.TxnCAS }
	switch {
	case op.KV != nil:
		return kvOp(w.tx, w.a, op.KV)
	case op.Session != nil:
		return sessionOp(w.tx, w.a, op.Session.Session)
	case op.Reads():
		return nil
	case op.Node != nil && sets(op.Node.Verb):
		n := op.Node.Node
		return cmp.Or(Register(w.tx, w.a, api.RegisterRequest{ID: n.ID, Node: n.Node}), w.node(n.Node))
	case op.Node != nil:
		return w.node(op.Node.Node.Node)
	case op.Service != nil && sets(op.Service.Verb):
		return w.setService(op.Service.Node, &op.Service.Service)
	case op.Service != nil:
		return w.deleteService(op.Service.Node, &op.Service.Service)
	case op.Check != nil && sets(op.Check.Verb):
		return w.setCheck(op.Check.Check.Node, &op.Check.Check)
	case op.Check != nil:
		return w.check(op.Check.Check.Node, cmp.Or(op.Check.Check.CheckID, op.Check.Check.Name))
	}
	return errors.New("no operation specified")
}

// deleteService authorizes the deletion of an instance. If there is none, the permission for the service that the
// operation names suffices, so that the owner of an instance can repeat its deletion.
func (w *catalogWrite) deleteService(node string, s *api.NodeService) error {
	err := w.service(node, cmp.Or(s.ID, s.Service))
	if errors.Is(err, catalog.ErrNoService) && s.Service != "" && feature.WriteRules.Enabled(w.tx) {
		return w.a.Check(acl.Service, acl.Write, s.Service)
	}
	return err
}

// sessionOp authorizes the destruction of a session. If the session does not exist, it checks the node in the
// request, since a transaction that needs no permission at all would let anyone fill the raft log.
func sessionOp(tx *store.Txn, a *acl.Authorizer, s api.Session) error {
	stored, err := session.Find(tx, s.ID)
	if err != nil {
		return err
	}
	return OnNode(tx, a, acl.Session, cmp.Or(stored, &s).Node)
}

func kvOp(tx *store.Txn, a *acl.Authorizer, op *api.TxnKVOp) error {
	switch op.Verb {
	case api.TxnGet, api.TxnGetOrEmpty, api.TxnGetTree:
		return nil
	case api.TxnCheckIndex, api.TxnCheckSession:
		return a.Check(acl.Key, acl.Read, op.Key)
	case api.TxnCheckNotExists:
		if !feature.WriteRules.Enabled(tx) {
			return a.Check(acl.Key, acl.Read, op.Key)
		}
	case api.TxnDeleteTree:
		return a.CheckTree(op.Key)
	}
	return a.Check(acl.Key, acl.Write, op.Key)
}
