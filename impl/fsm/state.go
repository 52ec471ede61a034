package fsm

import (
	"errors"
	"slices"

	"tribune/impl/api"
	"tribune/impl/authority"
	"tribune/impl/autopilot"
	"tribune/impl/catalog"
	"tribune/impl/coordinate"
	"tribune/impl/internal/aclstate"
	"tribune/impl/internal/restore"
	"tribune/impl/internal/since"
	"tribune/impl/kv"
	"tribune/impl/query"
	"tribune/impl/session"
	"tribune/impl/store"
)

// State is the content of all tables, sorted, so that equal states have equal encodings. A State
// from Export shares its rows with the store, and they must not be changed.
type State struct {
	Catalog     catalog.Dump
	Coordinates coordinate.Dump
	Sessions    session.Dump
	Queries     query.Dump
	KV          kv.Dump
	Authority   authority.Dump      // empty in snapshots of releases without certificates
	Autopilot   api.AutopilotConfig // empty without an operator's configuration, and in older snapshots
	Restore     restore.Status
	ACL         aclstate.Dump

	// Since holds the times at which checks got their status, sessions were created and locks were acquired. It
	// is set only in raft's snapshots: Export leaves it empty, because it may differ between servers.
	Since []since.Stamp `codec:",omitempty"`
}

// format returns 2 if the state has restore or ACL data, so that releases that know only format 1 refuse it, and
// otherwise 1. Those releases ignore the fields that they do not know, such as Autopilot.
func (s *State) format() int {
	if !s.Restore.IsZero() || !s.ACL.Empty() {
		return 2
	}
	return 1
}

// newStore returns a store with all tables, empty.
func newStore() (*store.Store, error) {
	return store.New(slices.Concat(
		aclstate.Tables(),
		authority.Tables(),
		autopilot.Tables(),
		catalog.Tables(),
		coordinate.Tables(),
		kv.Tables(),
		query.Tables(),
		restore.Tables(),
		session.Tables(),
		since.Tables(),
	)...)
}

// Export returns the state that a transaction sees.
func Export(tx *store.Txn) (*State, error) {
	var s State
	var err error
	if s.Catalog, err = catalog.Export(tx); err != nil {
		return nil, err
	}
	if s.Coordinates, err = coordinate.Export(tx); err != nil {
		return nil, err
	}
	if s.Sessions, err = session.Export(tx); err != nil {
		return nil, err
	}
	if s.Queries, err = query.Export(tx); err != nil {
		return nil, err
	}
	if s.KV, err = kv.Export(tx); err != nil {
		return nil, err
	}
	if s.Authority, err = authority.Export(tx); err != nil {
		return nil, err
	}
	if s.Autopilot, _, err = autopilot.Read(tx); err != nil {
		return nil, err
	}
	if s.ACL, err = aclstate.Export(tx); err != nil {
		return nil, err
	}
	if s.Restore, err = restore.Read(tx); err != nil {
		return nil, err
	}
	return &s, nil
}

// insert fills empty tables with the state.
func (s *State) insert(tx *store.Txn) error {
	return errors.Join(
		catalog.Import(tx, s.Catalog),
		coordinate.Import(tx, s.Coordinates),
		session.Import(tx, s.Sessions),
		query.Import(tx, s.Queries),
		kv.Import(tx, s.KV),
		since.Import(tx, s.Since),
		authority.Import(tx, s.Authority),
		autopilot.Import(tx, s.Autopilot),
		aclstate.Import(tx, s.ACL),
		restore.Write(tx, s.Restore),
	)
}

// Load returns a new store with the state. It fails if a server could not restore the state.
func (s *State) Load() (*store.Store, error) {
	loaded, err := newStore()
	if err != nil {
		return nil, err
	}
	if err := loaded.Restore(s.insert); err != nil {
		return nil, err
	}
	return loaded, nil
}
