// Package since records when each check got its status, each session was created and each lock was
// acquired.
//
// The times are the leader's timestamps on the raft entries, in seconds. They are for display only: no
// command depends on them, and they are not part of the state's digest, because a server that
// restored a snapshot without them cannot know them. An unknown time is the zero time.
package since

import (
	"fmt"
	"strings"
	"time"

	"github.com/hashicorp/go-memdb"

	"tribune/impl/api"
	"tribune/impl/store"
)

const table = "since"

// Stamp is a row of the table.
type Stamp struct {
	ID   string // from checkID, sessionID or lockID
	Unix int64  // seconds since the epoch
}

// Tables returns the schema of this package's table.
func Tables() []*memdb.TableSchema {
	return []*memdb.TableSchema{{Name: table, Indexes: map[string]*memdb.IndexSchema{
		"id": {Name: "id", Unique: true, Indexer: &memdb.StringFieldIndex{Field: "ID"}},
	}}}
}

func checkID(c *api.HealthCheck) string { return strings.ToLower("c" + c.Node + "\x00" + c.CheckID) }
func sessionID(id string) string        { return "s" + id }
func lockID(key string) string          { return "k" + key }

// Check returns when a check got its current status.
func Check(tx *store.Txn, c *api.HealthCheck) time.Time { return lookup(tx, checkID(c)) }

// Session returns when a session was created.
func Session(tx *store.Txn, id string) time.Time { return lookup(tx, sessionID(id)) }

// Lock returns when the holder of a key's lock acquired it.
func Lock(tx *store.Txn, key string) time.Time { return lookup(tx, lockID(key)) }

func lookup(tx *store.Txn, id string) time.Time {
	_, row, err := tx.First(table, "id", id)
	if err != nil || row == nil {
		return time.Time{}
	}
	return time.Unix(row.(*Stamp).Unix, 0).UTC()
}

// state is the part of a row whose changes are timestamped. It is zero for rows without such a part.
type state struct {
	id, value string
}

func stateOf(row any) state {
	switch r := row.(type) {
	case *api.HealthCheck:
		return state{checkID(r), r.Status}
	case *api.Session:
		return state{id: sessionID(r.ID)}
	case *api.DirEntry:
		if r.Session != "" {
			return state{lockID(r.Key), r.Session}
		}
	}
	return state{}
}

// Record stores at as the time of the changes that tx has made since the previous call. If at is zero, their time
// becomes unknown.
func Record(tx *store.Txn, at time.Time) error {
	for _, change := range tx.NextChangesOf(func(row any) bool { return stateOf(row) != state{} }) {
		before, after := stateOf(change.Before), stateOf(change.After)
		var err error
		switch {
		case before == after:
		case after.id != "" && !at.IsZero():
			err = tx.Insert(table, &Stamp{after.id, at.Unix()})
		case !lookup(tx, before.id).IsZero():
			err = tx.Delete(table, &Stamp{ID: before.id})
		}
		if err != nil {
			return fmt.Errorf("record the time of a change in table %s: %w", change.Table, err)
		}
	}
	return nil
}

// Export returns the content of the table, sorted.
func Export(tx *store.Txn) ([]Stamp, error) {
	rows, err := tx.Get(table, "id")
	if err != nil {
		return nil, fmt.Errorf("export times: %w", err)
	}
	var stamps []Stamp
	for row := rows.Next(); row != nil; row = rows.Next() {
		stamps = append(stamps, *row.(*Stamp))
	}
	return stamps, nil
}

// Import fills an empty table.
func Import(tx *store.Txn, stamps []Stamp) error {
	for i := range stamps {
		if err := tx.Insert(table, &stamps[i]); err != nil {
			return fmt.Errorf("import times: %w", err)
		}
	}
	return nil
}
