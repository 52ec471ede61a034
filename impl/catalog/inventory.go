package catalog

import (
	"tribune/impl/api"
	"tribune/impl/store"
)

// Inventory is a node with its services and checks, each sorted by ID. The rows belong to the store
// and must not be changed.
type Inventory struct {
	Node     *api.Node
	Services []*api.NodeService
	Checks   []*api.HealthCheck
}

// Inventories lists the whole catalog, by node, without copying its rows.
func Inventories(tx *store.Txn, ws store.WatchSet) (uint64, []Inventory, error) {
	index, err := tx.Watch(ws, nodes, services, checks)
	if err != nil {
		return 0, nil, err
	}
	found, err := inventories(tx)
	return index, found, err
}

// InventoryOf is like Inventories for one node. The list is empty if the node does not exist.
func InventoryOf(tx *store.Txn, ws store.WatchSet, node string) (uint64, []Inventory, error) {
	index, err := watchNode(tx, ws, node)
	if err != nil {
		return 0, nil, err
	}
	found, err := inventories(tx, node)
	return index, found, err
}

// InventoriesWith is like Inventories for the nodes that have an instance of a service. It watches
// only what affects that service.
func InventoriesWith(tx *store.Txn, ws store.WatchSet, service string) (uint64, []Inventory, error) {
	index, err := watchService(tx, ws, service)
	if err != nil {
		return 0, nil, err
	}
	rows, err := all[instance](tx, services, "name", service)
	if err != nil {
		return 0, nil, err
	}
	var found []Inventory
	for i, s := range rows {
		if i > 0 && of(nodes, s.Node) == of(nodes, rows[i-1].Node) {
			continue
		}
		one, err := inventories(tx, s.Node)
		if err != nil {
			return 0, nil, err
		}
		found = append(found, one...)
	}
	return index, found, nil
}

// inventories lists all nodes, or the one with a name.
func inventories(tx *store.Txn, name ...any) ([]Inventory, error) {
	rows, err := all[api.Node](tx, nodes, "id_prefix", name...)
	if err != nil {
		return nil, err
	}
	found := make([]Inventory, len(rows))
	for i, n := range rows {
		instances, err := all[instance](tx, services, "id_prefix", n.Node)
		if err != nil {
			return nil, err
		}
		found[i] = Inventory{Node: n, Services: make([]*api.NodeService, len(instances))}
		for k, s := range instances {
			found[i].Services[k] = &s.NodeService
		}
		if found[i].Checks, err = all[api.HealthCheck](tx, checks, "id_prefix", n.Node); err != nil {
			return nil, err
		}
	}
	return found, nil
}
