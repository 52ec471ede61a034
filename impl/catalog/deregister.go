package catalog

import (
	"fmt"

	"tribune/impl/api"
	"tribune/impl/store"
)

// Deregister removes the service that r names, with its checks; or else the check that r names; or else the node, with
// its services and checks. Removing a missing entry succeeds.
func Deregister(tx *store.Txn, index uint64, r api.DeregisterRequest) error {
	switch {
	case r.ServiceID != "":
		row, err := first[instance](tx, services, "id", r.Node, r.ServiceID)
		if err != nil || row == nil {
			return err
		}
		return removeService(tx, index, row)
	case r.CheckID != "":
		row, err := first[api.HealthCheck](tx, checks, "id", r.Node, r.CheckID)
		if err != nil || row == nil {
			return err
		}
		return removeCheck(tx, index, row)
	}
	return removeNode(tx, index, r.Node)
}

func deleteRow(tx *store.Txn, index uint64, table string, row any, indexNames ...string) error {
	if err := tx.Delete(table, row); err != nil {
		return fmt.Errorf("catalog: remove from %s: %w", table, err)
	}
	return bumpIndexes(tx, index, append(indexNames, table)...)
}

func removeCheck(tx *store.Txn, index uint64, c *api.HealthCheck) error {
	if err := deleteRow(tx, index, checks, c, indexName(nodes, c.Node)); err != nil {
		return err
	}
	return bumpForCheck(tx, index, *c)
}

func removeService(tx *store.Txn, index uint64, s *instance) error {
	serviceChecks, err := all[api.HealthCheck](tx, checks, "service", s.Node, s.ID)
	if err != nil {
		return err
	}
	for _, c := range serviceChecks {
		if err := removeCheck(tx, index, c); err != nil {
			return err
		}
	}
	if err := deleteRow(tx, index, services, s, indexName(nodes, s.Node)); err != nil {
		return err
	}
	return bumpForRemoval(tx, index, s.Service)
}

func removeNode(tx *store.Txn, index uint64, name string) error {
	node, err := first[api.Node](tx, nodes, "id", name)
	if err != nil || node == nil {
		return err
	}
	instances, err := all[instance](tx, services, "id_prefix", name)
	if err != nil {
		return err
	}
	for _, s := range instances {
		if err := removeService(tx, index, s); err != nil {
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
