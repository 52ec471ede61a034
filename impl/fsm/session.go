package fsm

import (
	"fmt"

	"tribune/impl/api"
	"tribune/impl/catalog"
	"tribune/impl/kv"
	"tribune/impl/query"
	"tribune/impl/session"
	"tribune/impl/store"
)

func (f *FSM) applySession(tx *store.Txn, index uint64, r api.SessionApplyRequest) any {
	var err error
	switch r.Op {
	case api.SessionCreate:
		if err = catalog.CheckRequirements(tx, r.Session.Node, requiredChecks(r.Session)); err == nil {
			err = session.Create(tx, index, r.Session)
		}
	case api.SessionDestroy:
		err = f.endSession(tx, index, r.Session.ID)
	default:
		err = fmt.Errorf("unknown session operation %q", r.Op)
	}
	if err != nil {
		return fmt.Errorf("apply failed: %w", err) // Consul's text
	}
	return nil
}

// requiredChecks returns the checks that a session depends on.
func requiredChecks(s api.Session) []string {
	ids := append([]string{}, s.NodeChecks...)
	for _, c := range s.ServiceChecks {
		ids = append(ids, c.ID)
	}
	return ids
}

// endSessionsOf ends each session of the given nodes if its node was removed, or if a check that it
// requires is critical or missing. It also deletes the coordinates of removed nodes.
func (f *FSM) endSessionsOf(tx *store.Txn, index uint64, nodes ...string) error {
	for _, node := range nodes {
		if err := dropCoordinate(tx, index, node); err != nil {
			return err
		}
		found, err := session.OfNode(tx, node)
		if err != nil {
			return err
		}
		for _, s := range found {
			if catalog.CheckRequirements(tx, node, requiredChecks(s)) == nil {
				continue
			}
			if err := f.endSession(tx, index, s.ID); err != nil {
				return err
			}
		}
	}
	return nil
}

// endSession ends a session, with its prepared queries and its locks.
func (f *FSM) endSession(tx *store.Txn, index uint64, id string) error {
	s, err := session.End(tx, index, id)
	if err != nil || s == nil {
		return err
	}
	if err := query.EndSession(tx, index, s.ID); err != nil {
		return err
	}
	keys, err := kv.EndLocks(tx, index, *s)
	for _, key := range keys {
		f.delayChanges = append(f.delayChanges, delayChange{key, s.LockDelay})
	}
	return err
}

// checkSession returns an error if a lock or a prepared query names a session that does not exist.
func checkSession(tx *store.Txn, id string) error {
	if id == "" {
		return nil // optional for queries; package kv refuses locks without a session
	}
	s, err := session.Find(tx, id)
	if err == nil && s == nil {
		err = fmt.Errorf("invalid session %q", id)
	}
	return err
}
