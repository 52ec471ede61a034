package fsm

import (
	"tribune/impl/api"
	"tribune/impl/catalog"
	"tribune/impl/store"
)

func (f *FSM) register(tx *store.Txn, index uint64, r api.RegisterRequest) any {
	affected, err := catalog.Register(tx, index, r)
	if err != nil {
		return err
	}
	return f.endSessionsOf(tx, index, affected...)
}

func (f *FSM) deregister(tx *store.Txn, index uint64, r api.DeregisterRequest) any {
	if err := catalog.Deregister(tx, index, r); err != nil {
		return err
	}
	return f.endSessionsOf(tx, index, r.Node)
}

func (f *FSM) applyCriticalTimes(tx *store.Txn, index uint64, r api.CriticalTimeRequest) any {
	affected, err := catalog.RecordCriticalTimes(tx, index, r.Notes)
	if err != nil {
		return err
	}
	return f.endSessionsOf(tx, index, affected...)
}
