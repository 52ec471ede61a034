package fsm

import (
	"github.com/hashicorp/go-memdb"

	"tribune/impl/api"
	"tribune/impl/api/clusterid"
	"tribune/impl/fsm/aclstate"
	"tribune/impl/fsm/authority"
	"tribune/impl/fsm/autopilot"
	"tribune/impl/fsm/catalog"
	"tribune/impl/fsm/coordinate"
	"tribune/impl/fsm/kv"
	"tribune/impl/fsm/query"
	"tribune/impl/fsm/restore"
	"tribune/impl/fsm/session"
	"tribune/impl/fsm/since"
	"tribune/impl/store"
	"tribune/impl/store/feature"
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
	Feature     feature.Feature `codec:",omitempty"` // the newest enabled one
	Cluster     clusterid.ID    `codec:",omitempty"`

	// Since holds the times at which checks got their status, sessions were created and locks were acquired. It
	// is set only in raft's snapshots: Export leaves it empty, because it may differ between servers.
	Since []since.Stamp `codec:",omitempty"`
}

// format returns the lowest format whose releases would not misread the state: 3 with an enabled feature, 2 with
// restore or ACL data, and otherwise 1. Releases ignore the fields that they do not know, such as Autopilot.
func (s *State) format() int {
	switch {
	case s.Feature != feature.None:
		return 3
	case !s.Restore.IsZero() || !s.ACL.Empty():
		return 2
	}
	return 1
}

// FeatureInUse returns the newest feature that has left data in the state of tx. Every server of the raft group
// must have it.
func FeatureInUse(tx *store.Txn) (feature.Feature, error) {
	if enabled, err := feature.Read(tx); err != nil || enabled != feature.None {
		return enabled, err
	}
	if aclstate.Active(tx) {
		return feature.ACL, nil
	}
	if status, err := restore.Read(tx); err != nil || status.IsZero() {
		return feature.None, err
	}
	return feature.Restore, nil
}

// parts lists the tables of each package with the field of s that holds their content, in the order of import.
func (s *State) parts() []part {
	return []part{
		tables(noTables, &s.Feature, feature.Read, feature.Enable),
		tables(noTables, &s.Cluster, ClusterID, importClusterID),
		tables(catalog.Tables, &s.Catalog, catalog.Export, catalog.Import),
		tables(coordinate.Tables, &s.Coordinates, coordinate.Export, coordinate.Import),
		tables(session.Tables, &s.Sessions, session.Export, session.Import),
		tables(query.Tables, &s.Queries, query.Export, query.Import),
		tables(kv.Tables, &s.KV, kv.Export, kv.Import),
		tables(since.Tables, &s.Since, nil, since.Import), // see State.Since
		tables(authority.Tables, &s.Authority, authority.Export, authority.Import),
		tables(autopilot.Tables, &s.Autopilot, exportAutopilot, autopilot.Import),
		tables(aclstate.Tables, &s.ACL, aclstate.Export, aclstate.Import),
		tables(restore.Tables, &s.Restore, restore.Read, restore.Write),
	}
}

// part is a row of State.parts, with the type of its field erased.
type part struct {
	schema         func() []*memdb.TableSchema
	export, insert func(*store.Txn) error
}

// tables returns a row of State.parts. If export is nil, Export leaves the field empty.
func tables[Dump any](
	schema func() []*memdb.TableSchema,
	field *Dump,
	export func(*store.Txn) (Dump, error),
	insert func(*store.Txn, Dump) error,
) part {
	return part{
		schema: schema,
		export: func(tx *store.Txn) (err error) {
			if export != nil {
				*field, err = export(tx)
			}
			return err
		},
		insert: func(tx *store.Txn) error { return insert(tx, *field) },
	}
}

func noTables() []*memdb.TableSchema { return nil }

func exportAutopilot(tx *store.Txn) (api.AutopilotConfig, error) {
	config, _, err := autopilot.Read(tx)
	return config, err
}

// newStore returns a store with all tables, empty.
func newStore() (*store.Store, error) {
	var schema []*memdb.TableSchema
	for _, p := range new(State).parts() {
		schema = append(schema, p.schema()...)
	}
	return store.New(schema...)
}

// Export returns the state that a transaction sees.
func Export(tx *store.Txn) (*State, error) {
	var s State
	for _, p := range s.parts() {
		if err := p.export(tx); err != nil {
			return nil, err
		}
	}
	return &s, nil
}

// insert fills empty tables with the state.
func (s *State) insert(tx *store.Txn) error {
	for _, p := range s.parts() {
		if err := p.insert(tx); err != nil {
			return err
		}
	}
	return nil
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
