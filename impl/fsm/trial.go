package fsm

import (
	"math"

	"tribune/impl/api"
	"tribune/impl/fsm/kv"
	"tribune/impl/fsm/session"
	"tribune/impl/store"
)

// trialIndex is the index of a command that is only tried. It is above all indexes of the state.
const trialIndex = math.MaxInt64

// TakesLock reports whether a command would take a lock from its holder in the current state: by ending the holder's session,
// by deleting the key, or by a restore. A release does not count. t must not be GuardedType.
//
// Many commands can end a session, such as one that makes a check critical. So TakesLock applies the command, and then
// discards the changes. It may be called concurrently with Apply.
func (f *FSM) TakesLock(t Type, request any) (bool, error) {
	if isHeld, err := kv.AnyHeld(f.store.Read()); !isHeld {
		return false, err
	}
	if t == RestoreType {
		return true, nil
	}
	command, err := f.Encode(t, request)
	if err != nil {
		return false, err
	}
	tx := f.store.Write()
	defer tx.Abort()
	if err := f.try(tx, t&^IgnoreUnknown, command[1:]); err != nil {
		return false, err
	}
	for _, lock := range kv.EndedLocks(tx) {
		holder, err := session.Find(tx, lock.Session)
		if err != nil {
			return false, err
		}
		if lock.IsDeleted || holder == nil {
			return true, nil
		}
	}
	return false, nil
}

// try applies a command to tx, and changes nothing else. It keeps the changes of a transaction whose condition fails, since
// that condition may hold by the time of the commit.
func (f *FSM) try(tx *store.Txn, t Type, body []byte) error {
	trial := &FSM{coders: f.coders, log: f.log} // with delayChanges of its own, and without access to the store
	if t != TxnType {
		f.commands[t].apply(trial, tx, trialIndex, body)
		return nil
	}
	var r api.TxnRequest
	if err := f.decode(body, &r); err != nil {
		return err
	}
	trial.applyOps(tx, trialIndex, r.Ops, r.AsOf)
	return nil
}
