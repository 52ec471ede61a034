// Package autopilot stores an operator's configuration of autopilot, the leader's management of the
// raft group: its table, and the rules for changing and reading it within a store transaction.
// Without a stored configuration, the leader uses the settings of its own agent.
package autopilot

import (
	"fmt"

	"github.com/hashicorp/go-memdb"

	"tribune/impl/api"
	"tribune/impl/store"
)

const table = "autopilot"

// row is the only row of the table.
type row struct {
	Name   string
	Config api.AutopilotConfig
}

// Tables returns the schema of this package's table.
func Tables() []*memdb.TableSchema {
	return []*memdb.TableSchema{{Name: table, Indexes: map[string]*memdb.IndexSchema{
		"id": {Name: "id", Unique: true, Indexer: &memdb.StringFieldIndex{Field: "Name"}},
	}}}
}

// Apply changes the configuration, and reports whether it did. It does not if the request is a
// check-and-set whose ModifyIndex differs from the stored one.
func Apply(tx *store.Txn, index uint64, r api.AutopilotApplyRequest) (bool, error) {
	old, _, err := Read(tx)
	if err != nil || r.CAS && r.Config.ModifyIndex != old.ModifyIndex {
		return false, err
	}
	r.Config.RaftIndex = api.RaftIndex{CreateIndex: old.CreateIndex, ModifyIndex: index}
	if old.CreateIndex == 0 {
		r.Config.CreateIndex = index
	}
	return true, Import(tx, r.Config)
}

// Read returns the configuration; set is false if there is none.
func Read(tx *store.Txn) (c api.AutopilotConfig, set bool, err error) {
	rows, err := tx.Get(table, "id")
	if err != nil {
		return c, false, fmt.Errorf("autopilot: read the configuration: %w", err)
	}
	if found := rows.Next(); found != nil {
		return found.(*row).Config, true, nil
	}
	return c, false, nil
}

// Settings returns the stored configuration. Without one it returns local, the configuration of this
// server's agent, or Consul's defaults if local is zero.
func Settings(tx *store.Txn, local api.AutopilotConfig) (api.AutopilotConfig, error) {
	c, set, err := Read(tx)
	switch {
	case err != nil || set:
		return c, err
	case local != (api.AutopilotConfig{}):
		return local, nil
	}
	return api.DefaultAutopilot(), nil
}

// Import restores a configuration returned by Read; an empty one means none.
func Import(tx *store.Txn, c api.AutopilotConfig) error {
	if c.ModifyIndex == 0 {
		return nil
	}
	if err := tx.Insert(table, &row{table, c}); err != nil {
		return fmt.Errorf("autopilot: write the configuration: %w", err)
	}
	return tx.SetIndex(table, c.ModifyIndex)
}
