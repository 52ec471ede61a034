package fsm

import (
	"fmt"

	"tribune/impl/api"
	"tribune/impl/catalog"
	"tribune/impl/store"
)

func register(f *FSM, tx *store.Txn, index uint64, body []byte) any {
	var r api.RegisterRequest
	if err := f.decode(body, &r); err != nil {
		return fmt.Errorf("decode a registration: %w", err)
	}
	affected, err := catalog.Register(tx, index, r)
	if err == nil {
		err = f.endSessionsOf(tx, index, affected...)
	}
	if err != nil {
		return err
	}
	return nil
}

func deregister(f *FSM, tx *store.Txn, index uint64, body []byte) any {
	var r api.DeregisterRequest
	if err := f.decode(body, &r); err != nil {
		return fmt.Errorf("decode a deregistration: %w", err)
	}
	err := catalog.Deregister(tx, index, r)
	if err == nil {
		err = f.endSessionsOf(tx, index, r.Node)
	}
	if err != nil {
		return err
	}
	return nil
}

func applyCriticalTimes(f *FSM, tx *store.Txn, index uint64, body []byte) any {
	var r api.CriticalTimeRequest
	if err := f.decode(body, &r); err != nil {
		return fmt.Errorf("decode updates of critical checks: %w", err)
	}
	affected, err := catalog.RecordCriticalTimes(tx, index, r.Notes)
	if err == nil {
		err = f.endSessionsOf(tx, index, affected...)
	}
	if err != nil {
		return err
	}
	return nil
}
