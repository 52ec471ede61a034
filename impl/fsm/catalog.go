package fsm

import (
	"tribune/impl/api"
	"tribune/impl/fsm/catalog"
	"tribune/impl/fsm/session"
	"tribune/impl/store"
	"tribune/impl/store/feature"
)

func (f *FSM) register(tx *store.Txn, index uint64, r api.RegisterRequest) any {
	var w catalog.Writer
	if err := w.Register(tx, index, r); err != nil {
		return err
	}
	return f.removeDependents(tx, index, &w)
}

func (f *FSM) deregister(tx *store.Txn, index uint64, r api.DeregisterRequest) any {
	var w catalog.Writer
	if err := w.Deregister(tx, index, r); err != nil {
		return err
	}
	return f.removeDependents(tx, index, &w)
}

func (f *FSM) applyCriticalTimes(tx *store.Txn, index uint64, r api.CriticalTimeRequest) any {
	var w catalog.Writer
	if err := w.RecordCriticalTimes(tx, index, r.Notes); err != nil {
		return err
	}
	return f.removeDependents(tx, index, &w)
}

// removeDependents removes the sessions and coordinates that depend on a node that w removed, or on a check that it
// removed or made critical. Release 0.1.0 instead tests all sessions of the affected nodes against the final state.
func (f *FSM) removeDependents(tx *store.Txn, index uint64, w *catalog.Writer) error {
	if !feature.WriteRules.Enabled(tx) {
		return f.endSessionsOf(tx, index, w.Affected...)
	}
	if err := f.endSessionsOf(tx, index, w.Removed...); err != nil {
		return err
	}
	for _, c := range w.Failed {
		ids, err := session.OfCheck(tx, c.Node, c.CheckID)
		if err != nil {
			return err
		}
		for _, id := range ids {
			if err := f.endSession(tx, index, id); err != nil {
				return err
			}
		}
	}
	return nil
}
