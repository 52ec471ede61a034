package catalog

import (
	"cmp"
	"fmt"

	"tribune/impl/api"
	"tribune/impl/store"
)

// target is the subject of a transaction's operation: a row that may exist, with functions to write
// and remove it.
type target struct {
	description string // identifies the row in errors, such as `node "n1"`
	exists      bool
	modifyIndex uint64
	set         func() error
	remove      func() error
	result      func() (api.TxnResult, error)
}

// ApplyTxnOp applies a transaction's operation on a node, a service or a check at an index. It
// returns the resulting row, if one remains, and the nodes that a set or check-and-set affects. After an
// error the caller must abort the transaction.
func ApplyTxnOp(tx *store.Txn, index uint64, op api.TxnOp) (results []api.TxnResult, affected []string, err error) {
	var w Writer
	if results, err = w.ApplyTxnOp(tx, index, op); err != nil {
		return nil, nil, err
	}
	return results, w.Affected, nil
}

// ApplyTxnOp is like the function [ApplyTxnOp].
func (w *Writer) ApplyTxnOp(tx *store.Txn, index uint64, op api.TxnOp) (_ []api.TxnResult, err error) {
	var t target
	verb, kind := "", ""
	var casIndex uint64 // the ModifyIndex that a check-and-set expects
	switch {
	case op.Node != nil:
		verb = op.Node.Verb
		kind = "Node"
		casIndex = op.Node.Node.ModifyIndex
		t, err = w.nodeTarget(tx, index, verb, op.Node.Node)
	case op.Service != nil:
		verb = op.Service.Verb
		kind = "Service"
		casIndex = op.Service.Service.ModifyIndex
		t, err = w.serviceTarget(tx, index, op.Service.Node, op.Service.Service)
	case op.Check != nil:
		verb = op.Check.Verb
		kind = "Check"
		casIndex = op.Check.Check.ModifyIndex
		t, err = w.checkTarget(tx, index, op.Check.Check)
	default:
		return nil, refusal("no operation specified")
	}
	if err != nil {
		return nil, err
	}
	stale := !t.exists && casIndex != 0 || t.exists && t.modifyIndex != casIndex
	switch {
	case verb == api.TxnGet && !t.exists:
		return nil, refusal(t.description + " doesn't exist")
	case verb == api.TxnGet:
	case verb == api.TxnSet, verb == api.TxnCAS && !stale:
		err = t.set()
	case verb == api.TxnDelete, verb == api.TxnDeleteCAS && t.exists && !stale:
		return nil, t.remove()
	case verb == api.TxnCAS:
		return nil, refusal("failed to set " + t.description + ", index is stale")
	case verb == api.TxnDeleteCAS:
		return nil, refusal("failed to delete " + t.description + ", index is stale")
	default:
		return nil, refusal(fmt.Sprintf("unknown %s verb %q", kind, verb))
	}
	if err != nil {
		return nil, err
	}
	r, err := t.result()
	return []api.TxnResult{r}, err
}

func (w *Writer) nodeTarget(tx *store.Txn, index uint64, verb string, n api.Node) (target, error) {
	findByName := func() (*api.Node, error) { return first[api.Node](tx, nodes, "id", n.Node) }
	findByIDOrName := func() (*api.Node, error) {
		if n.ID != "" {
			return first[api.Node](tx, nodes, "uuid", n.ID)
		}
		return findByName()
	}
	lookup := findByName // as in Consul, a check-and-set compares the ModifyIndex of the node with this name
	if verb == api.TxnGet {
		lookup = findByIDOrName
	}
	old, err := lookup()
	t := target{description: fmt.Sprintf("node %q", n.Node), exists: old != nil}
	if old != nil {
		t.modifyIndex = old.ModifyIndex
	}
	t.set = func() error {
		return w.register(tx, index, api.RegisterRequest{
			ID: n.ID, Node: n.Node, Address: n.Address, TaggedAddresses: n.TaggedAddresses, NodeMeta: n.Meta,
			WriteOptions: api.WriteOptions{Datacenter: n.Datacenter},
		})
	}
	t.remove = func() error { return w.removeNode(tx, index, n.Node) }
	t.result = func() (api.TxnResult, error) {
		row, err := findByIDOrName()
		return api.TxnResult{Node: row}, err
	}
	return t, err
}

func (w *Writer) serviceTarget(tx *store.Txn, index uint64, node string, s api.NodeService) (target, error) {
	s.ID = cmp.Or(s.ID, s.Service)
	find := func() (*instance, error) { return first[instance](tx, services, "id", node, s.ID) }
	old, err := find()
	t := target{description: fmt.Sprintf("service %q on node %q", s.ID, node), exists: old != nil}
	if old != nil {
		t.modifyIndex = old.ModifyIndex
	}
	t.set = func() error {
		if err := CheckRequirements(tx, node, nil); err != nil {
			return err
		}
		return w.register(tx, index, api.RegisterRequest{Node: node, SkipNodeUpdate: true, Service: &s})
	}
	t.remove = func() error {
		if old == nil {
			return nil
		}
		return w.removeService(tx, index, old)
	}
	t.result = func() (api.TxnResult, error) {
		row, err := find()
		if err != nil {
			return api.TxnResult{}, err
		}
		return api.TxnResult{Service: &row.NodeService}, nil
	}
	return t, err
}

func (w *Writer) checkTarget(tx *store.Txn, index uint64, c api.HealthCheck) (target, error) {
	find := func() (*api.HealthCheck, error) {
		return first[api.HealthCheck](tx, checks, "id", c.Node, c.CheckID)
	}
	old, err := find()
	t := target{description: fmt.Sprintf("check %q on node %q", c.CheckID, c.Node), exists: old != nil}
	if old != nil {
		t.modifyIndex = old.ModifyIndex
	}
	t.set = func() error {
		if err := CheckRequirements(tx, c.Node, nil); err != nil {
			return err
		}
		if c.ServiceID != "" {
			if s, err := FindService(tx, c.Node, c.ServiceID); s == nil {
				return cmp.Or[error](err, errNoService)
			}
		}
		return w.register(tx, index, api.RegisterRequest{Node: c.Node, SkipNodeUpdate: true, Check: &c})
	}
	t.remove = func() error {
		if old == nil {
			return nil
		}
		return w.removeCheck(tx, index, old)
	}
	t.result = func() (api.TxnResult, error) {
		row, err := find()
		return api.TxnResult{Check: row}, err
	}
	return t, err
}
