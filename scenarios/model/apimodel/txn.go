package apimodel

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
)

// txn holds the operations of a transaction. As a request, it only reads; one that writes is a txnWrite.
type txn []txnOp

// txnWrite is a transaction that writes. Its first operation names a unique key, which identifies it in the log.
type txnWrite struct{ txn }

func (t txnWrite) signature() string { return "txn " + cmp.Or(t.txn[0].KV, &kvWrite{}).Key }

// txnOp has exactly one field set.
type txnOp struct {
	KV      *kvWrite   `json:",omitzero"`
	Node    *nodeOp    `json:",omitzero"`
	Service *serviceOp `json:",omitzero"`
	Check   *checkOp   `json:",omitzero"`
	Session *sessionOp `json:",omitzero"`
}

type nodeOp struct {
	Verb string
	Node node
}

type serviceOp struct {
	Verb, Node string
	Service    service
}

type checkOp struct {
	Verb  string
	Check check
}

type sessionOp struct {
	Verb    string
	Session struct{ ID string }
}

type txnResult struct {
	KV      *entry
	Node    *node
	Service *service
	Check   *check
}

type txnError struct {
	OpIndex int
	What    string
}

type txnResponse struct {
	Results []txnResult
	Errors  []txnError
}

// metaFields are the fields in some response bodies that duplicate HTTP headers.
var metaFields = []string{"Index", "LastContact", "KnownLeader", "ConsistencyLevel", "ResultsFilteredByACLs"}

func (t txn) encode() message {
	m := put("/v1/txn", t)
	m.ignored = metaFields
	return m
}

func lockDelayError(key string) string {
	return fmt.Sprintf("failed to lock key %q due to lock delay", key)
}

func (t txnWrite) apply(s *step) response {
	r := t.txn.apply(s)
	s.filtered = false // only a read says that it has hidden results
	return r
}

func (t txn) apply(s *step) response {
	r := txnResponse{Errors: s.deniedOps(t)}
	denied := len(r.Errors) > 0
	for i, op := range t {
		if !denied && op.KV != nil && op.KV.Verb == "lock" && slices.Contains(s.delayed, op.KV.Key) {
			r.Errors = append(r.Errors, txnError{i, lockDelayError(op.KV.Key)})
		}
	}
	if len(r.Errors) == 0 && s.atomically(func(s *step) error { return t.run(s, &r) }) == nil {
		return ok(txnResponse{Results: visible(s, r.Results)})
	}
	return response{status: http.StatusConflict, bodies: [][]byte{marshal(txnResponse{Errors: r.Errors})}}
}

// run executes all operations, even after one has failed, and returns the last error.
func (t txn) run(s *step, r *txnResponse) (lastErr error) {
	for i, op := range t {
		results, err := op.apply(s)
		if r.Results = append(r.Results, results...); err != nil {
			r.Errors, lastErr = append(r.Errors, txnError{i, err.Error()}), err
		}
		s.invalidateSessions()
	}
	return lastErr
}

func (op txnOp) apply(s *step) ([]txnResult, error) {
	switch {
	case op.KV != nil:
		entries, err := op.KV.inTxn(s)
		var results []txnResult
		for _, e := range entries {
			results = append(results, txnResult{KV: &e})
		}
		return results, err
	case op.Node != nil:
		return op.Node.apply(s)
	case op.Service != nil:
		return op.Service.apply(s)
	case op.Check != nil:
		return op.Check.apply(s)
	}
	s.endSession(op.Session.Session.ID)
	return nil, nil
}

// inTxn applies a KV operation as part of a transaction, and returns its results. Only the get verbs return values.
func (w kvWrite) inTxn(s *step) ([]entry, error) {
	e, found := s.keys[w.Key]
	switch {
	case w.Verb == "get-tree":
		return s.tree(w.Key), nil
	case w.Verb == "get" && !found:
		return nil, fmt.Errorf("key %q doesn't exist", w.Key)
	case w.Verb == "get", w.Verb == "get-or-empty":
		e.Key = w.Key
		return []entry{e}, nil
	case w.Verb == "check-not-exists" && found:
		return nil, fmt.Errorf("key %q exists", w.Key)
	case w.Verb == "check-not-exists":
	case w.Verb == "check-session" && !found:
		return nil, fmt.Errorf("failed to check session, key %q doesn't exist", w.Key)
	case w.Verb == "check-session" && e.Session != w.Session:
		return nil, fmt.Errorf("failed session check for key %q, current session %q != %q", w.Key, e.Session, w.Session)
	case w.Verb == "check-index" && !found:
		return nil, fmt.Errorf("failed to check index, key %q doesn't exist", w.Key)
	case w.Verb == "check-index" && e.ModifyIndex != w.Index:
		return nil, fmt.Errorf("failed index check for key %q, current modify index %d != %d", w.Key, e.ModifyIndex, w.Index)
	case w.Verb != "check-session" && w.Verb != "check-index":
		if done, err := s.writeKey(w); !done {
			return nil, cmp.Or(err, fmt.Errorf(unmetConditions[w.Verb], w.Key))
		}
	}
	if e, found = s.keys[w.Key]; !found {
		return nil, nil
	}
	e.Value = nil
	return []entry{e}, nil
}

var unmetConditions = map[string]string{
	"cas":        "failed to set key %q, index is stale",
	"delete-cas": "failed to delete key %q, index is stale",
	"lock":       "failed to lock key %q, lock is already held",
	"unlock":     "failed to unlock key %q, lock isn't held, or is held by another session",
}

// checkCondition checks the condition of a verb on a catalog object. The stored index is 0 if the object is missing.
func checkCondition(verb, object string, stored, given uint64) error {
	switch {
	case verb == "get" && stored == 0:
		return errors.New(object + " doesn't exist")
	case verb == "cas" && stored != given:
		return errors.New("failed to set " + object + ", index is stale")
	case verb == "delete-cas" && (stored == 0 || stored != given):
		return errors.New("failed to delete " + object + ", index is stale")
	}
	return nil
}

func (op nodeOp) apply(s *step) ([]txnResult, error) {
	n := s.nodes[fold(op.Node.Node)]
	if op.Verb == "get" && op.Node.ID != "" {
		n, _ = s.nodeByID(op.Node.ID)
	}
	if err := checkCondition(op.Verb, fmt.Sprintf("node %q", op.Node.Node), n.ModifyIndex, op.Node.ModifyIndex); err != nil {
		return nil, err
	}
	switch op.Verb {
	case "delete", "delete-cas":
		s.deleteNode(op.Node.Node)
		return nil, nil
	case "set", "cas":
		if err := s.putNode(op.Node); err != nil {
			return nil, err
		}
		n = s.nodes[fold(op.Node.Node)]
	}
	return []txnResult{{Node: &n}}, nil
}

func (op serviceOp) apply(s *step) ([]txnResult, error) {
	id := cmp.Or(op.Service.ID, op.Service.Service)
	v := s.services[keyOf(op.Node, id)]
	object := fmt.Sprintf("service %q on node %q", id, op.Node)
	if err := checkCondition(op.Verb, object, v.ModifyIndex, op.Service.ModifyIndex); err != nil {
		return nil, err
	}
	switch op.Verb {
	case "delete", "delete-cas":
		s.deleteService(keyOf(op.Node, id))
		return nil, nil
	case "set", "cas":
		if _, found := s.nodes[fold(op.Node)]; !found {
			return nil, errNoNode
		}
		v = s.putService(op.Node, op.Service)
	}
	return []txnResult{{Service: &v}}, nil
}

func (op checkOp) apply(s *step) ([]txnResult, error) {
	c := op.Check
	c.CheckID = cmp.Or(c.CheckID, c.Name)
	key := keyOf(c.Node, c.CheckID)
	object := fmt.Sprintf("check %q on node %q", c.CheckID, c.Node)
	if err := checkCondition(op.Verb, object, s.checks[key].ModifyIndex, c.ModifyIndex); err != nil {
		return nil, err
	}
	switch op.Verb {
	case "delete", "delete-cas":
		s.deleteCheck(key)
		return nil, nil
	case "set", "cas":
		if _, found := s.nodes[key.node]; !found {
			return nil, errNoNode
		}
		if err := s.putCheck(c); err != nil {
			return nil, err
		}
	}
	return []txnResult{{Check: new(s.checks[key])}}, nil
}
