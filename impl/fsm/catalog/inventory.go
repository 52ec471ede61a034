package catalog

import (
	"strings"

	"tribune/impl/api"
	"tribune/impl/api/health"
	"tribune/impl/store"
)

// Inventory is a node with its services and checks, each sorted by ID. Readers share it and must
// not change it.
type Inventory struct {
	Node     *api.Node
	Checks   CheckSet // node-level checks
	Services []CheckedService
}

// CheckedService is an instance of a service with its own checks.
type CheckedService struct {
	Service *api.NodeService
	Checks  CheckSet
}

// CheckSet is a list of checks with the worst of their statuses.
type CheckSet struct {
	All    []*api.HealthCheck
	Status string
}

// Inventories lists the whole catalog, sorted by node, without copying its rows.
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
		if i > 0 && indexName(nodes, s.Node) == indexName(nodes, rows[i-1].Node) {
			continue
		}
		inv, err := inventories(tx, s.Node)
		if err != nil {
			return 0, nil, err
		}
		found = append(found, inv...)
	}
	return index, found, nil
}

// inventories lists all nodes, or only the one with the given name.
func inventories(tx *store.Txn, name ...any) ([]Inventory, error) {
	rows, err := all[api.Node](tx, nodes, "id_prefix", name...)
	if err != nil {
		return nil, err
	}
	found := make([]Inventory, len(rows))
	for i, n := range rows {
		found[i], err = store.Derive(tx, indexName(nodes, n.Node), func() (Inventory, error) { return inventory(tx, n) })
		if err != nil {
			return nil, err
		}
	}
	return found, nil
}

func inventory(tx *store.Txn, n *api.Node) (Inventory, error) {
	rows, err := all[api.HealthCheck](tx, checks, "id_prefix", n.Node)
	if err != nil {
		return Inventory{}, err
	}
	byService := map[string][]*api.HealthCheck{}
	for _, c := range rows {
		id := strings.ToLower(c.ServiceID)
		byService[id] = append(byService[id], c)
	}
	checksOf := func(serviceID string) CheckSet {
		list := byService[strings.ToLower(serviceID)]
		return CheckSet{list, health.Worst(list)}
	}
	instances, err := all[instance](tx, services, "id_prefix", n.Node)
	inv := Inventory{n, checksOf(""), make([]CheckedService, len(instances))}
	for i, s := range instances {
		inv.Services[i] = CheckedService{&s.NodeService, checksOf(s.ID)}
	}
	return inv, err
}
