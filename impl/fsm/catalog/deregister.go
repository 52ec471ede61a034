package catalog

import (
	"fmt"

	"tribune/impl/api"
	"tribune/impl/store"
)

// Deregister removes the service that r names, with its checks; or else the check that r names; or else the node, with
// its services and checks. Removing a missing entry succeeds.
func Deregister(tx *store.Txn, index uint64, r api.DeregisterRequest) error {
	return new(Writer).Deregister(tx, index, r)
}

// Deregister is like the function [Deregister].
func (w *Writer) Deregister(tx *store.Txn, index uint64, r api.DeregisterRequest) error {
	w.Affected = append(w.Affected, r.Node)
	switch {
	case r.ServiceID != "":
		row, err := first[instance](tx, services, "id", r.Node, r.ServiceID)
		if err != nil || row == nil {
			return err
		}
		return w.removeService(tx, index, row)
	case r.CheckID != "":
		row, err := first[api.HealthCheck](tx, checks, "id", r.Node, r.CheckID)
		if err != nil || row == nil {
			return err
		}
		return w.removeCheck(tx, index, row)
	}
	return w.removeNode(tx, index, r.Node)
}

func deleteRow(tx *store.Txn, index uint64, table string, row any, indexNames ...string) error {
	if err := tx.Delete(table, row); err != nil {
		return fmt.Errorf("catalog: remove from %s: %w", table, err)
	}
	return bumpIndexes(tx, index, append(indexNames, table)...)
}

func (w *Writer) removeCheck(tx *store.Txn, index uint64, c *api.HealthCheck) error {
	w.Failed = append(w.Failed, CheckKey{c.Node, c.CheckID})
	if err := deleteRow(tx, index, checks, c, indexName(nodes, c.Node)); err != nil {
		return err
	}
	return bumpForCheck(tx, index, *c)
}

func (w *Writer) removeService(tx *store.Txn, index uint64, s *instance) error {
	serviceChecks, err := all[api.HealthCheck](tx, checks, "service", s.Node, s.ID)
	if err != nil {
		return err
	}
	for _, c := range serviceChecks {
		if err := w.removeCheck(tx, index, c); err != nil {
			return err
		}
	}
	if err := deleteRow(tx, index, services, s, indexName(nodes, s.Node)); err != nil {
		return err
	}
	return bumpForRemoval(tx, index, s.Service)
}

func (w *Writer) removeNode(tx *store.Txn, index uint64, name string) error {
	node, err := first[api.Node](tx, nodes, "id", name)
	if err != nil || node == nil {
		return err
	}
	w.Removed = append(w.Removed, name)
	instances, err := all[instance](tx, services, "id_prefix", name)
	if err != nil {
		return err
	}
	for _, s := range instances {
		if err := w.removeService(tx, index, s); err != nil {
			return err
		}
	}
	nodeChecks, err := all[api.HealthCheck](tx, checks, "id_prefix", name)
	if err != nil {
		return err
	}
	for _, c := range nodeChecks {
		if err := deleteRow(tx, index, checks, c); err != nil {
			return err
		}
	}
	if err := deleteRow(tx, index, nodes, node); err != nil {
		return err
	}
	if err := tx.DropIndex(indexName(nodes, name)); err != nil {
		return err
	}
	return bumpIndexes(tx, index, nodeRemovals)
}
