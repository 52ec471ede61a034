package fsm

import (
	"fmt"
	"time"

	"tribune/impl/api"
	"tribune/impl/fsm/catalog"
	"tribune/impl/fsm/kv"
	"tribune/impl/fsm/query"
	"tribune/impl/fsm/session"
	"tribune/impl/store"
	"tribune/impl/store/feature"
)

func (f *FSM) applySession(tx *store.Txn, index uint64, r api.SessionApplyRequest) any {
	var err error
	switch r.Op {
	case api.SessionCreate:
		err = createSession(tx, index, r)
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

func createSession(tx *store.Txn, index uint64, r api.SessionApplyRequest) error {
	s := r.Session
	s.Checks = nil // servers of release 0.1.0 do not decode it
	if given := r.AsGiven; given != nil && feature.WriteRules.Enabled(tx) {
		s.Checks, s.NodeChecks, s.LockDelay = given.Checks, given.NodeChecks, max(given.LockDelay, 0)
	}
	if err := catalog.CheckRequirements(tx, s.Node, s.CheckIDs()); err != nil {
		return err
	}
	if err := session.Create(tx, index, s); err != nil {
		return err
	}
	return new(catalog.Writer).FollowSession(tx, index, s, api.HealthPassing)
}

// lockDelayOf returns the lock-delay that the end of a session starts. Release 0.1.0 limits it only before it
// creates a session, and so not for one from a snapshot.
func lockDelayOf(tx *store.Txn, s api.Session) time.Duration {
	if !feature.WriteRules.Enabled(tx) {
		return s.LockDelay
	}
	return min(s.LockDelay, api.MaxLockDelay)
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
			if catalog.CheckRequirements(tx, node, s.CheckIDs()) == nil {
				continue
			}
			if err := f.endSession(tx, index, s.ID); err != nil {
				return err
			}
		}
	}
	return nil
}

// endSession ends a session, with its prepared queries and its locks. The checks that follow it turn critical, which
// may end further sessions.
func (f *FSM) endSession(tx *store.Txn, index uint64, id string) error {
	ended, err := session.End(tx, index, id)
	if err != nil || ended == nil {
		return err
	}
	s := *ended
	s.LockDelay = lockDelayOf(tx, s)
	if err := query.EndSession(tx, index, s.ID); err != nil {
		return err
	}
	keys, err := kv.EndLocks(tx, index, s)
	if s.LockDelay > 0 { // zero would end a delay that a restore has started for an earlier holder
		for _, key := range keys {
			f.delayChanges = append(f.delayChanges, delayChange{key, s.LockDelay})
		}
	}
	if err != nil {
		return err
	}
	var w catalog.Writer
	if err := w.FollowSession(tx, index, s, api.HealthCritical); err != nil {
		return err
	}
	return f.removeDependents(tx, index, &w)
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
