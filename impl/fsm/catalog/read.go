package catalog

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"tribune/impl/api"
	"tribune/impl/api/health"
	"tribune/impl/api/names"
	"tribune/impl/store"
	"tribune/impl/store/feature"
)

// Nodes lists the nodes that match meta: those whose metadata includes all its pairs. It sorts them by name
// and returns them with the index for a blocking query. Like all reads that take a WatchSet, it adds the
// channels to watch to ws.
func Nodes(tx *store.Txn, ws store.WatchSet, meta map[string]string) (uint64, []api.Node, error) {
	return nodesBy(tx, ws, meta, "id_prefix")
}

// WatchNodes returns the index of Nodes, without listing them.
func WatchNodes(tx *store.Txn, ws store.WatchSet) (uint64, error) { return tx.Watch(ws, nodes) }

func nodesBy(tx *store.Txn, ws store.WatchSet, meta map[string]string,
	tableIndex string, args ...any) (uint64, []api.Node, error) {
	index, err := WatchNodes(tx, ws)
	if err != nil {
		return 0, nil, err
	}
	rows, err := all[api.Node](tx, nodes, tableIndex, args...)
	if err != nil {
		return 0, nil, err
	}
	var found []api.Node
	for _, n := range rows {
		if includes(n.Meta, meta) {
			found = append(found, *n)
		}
	}
	return index, found, nil
}

// includes reports whether m contains all of subset.
func includes(m, subset map[string]string) bool {
	for k, v := range subset {
		if got, ok := m[k]; !ok || got != v {
			return false
		}
	}
	return true
}

// Services returns the tags of each service with instances on nodes that match meta, keyed by service name.
func Services(tx *store.Txn, ws store.WatchSet, meta map[string]string) (uint64, map[string][]string, error) {
	return ServicesWhere(tx, ws, meta, func(_, _ string) bool { return true })
}

// ServicesWhere is like Services, but counts only the instances for whose node and service names keep is true.
// The index need not advance when only the spelling of a node's name changes; see WatchNodes.
func ServicesWhere(tx *store.Txn, ws store.WatchSet, meta map[string]string,
	keep func(node, service string) bool) (uint64, map[string][]string, error) {
	names := []string{services}
	if len(meta) > 0 {
		names = append(names, nodes)
	}
	index, err := tx.Watch(ws, names...)
	if err != nil {
		return 0, nil, err
	}
	rows, err := all[instance](tx, services, "id_prefix")
	if err != nil {
		return 0, nil, err
	}
	byName := map[string][]string{}
	var n *api.Node
	for _, s := range rows {
		if n == nil || n.Node != s.Node { // the rows are sorted by node
			if n, err = first[api.Node](tx, nodes, "id", s.Node); err != nil {
				return 0, nil, err
			}
		}
		if includes(n.Meta, meta) && keep(n.Node, s.Service) {
			byName[s.Service] = append(byName[s.Service], s.Tags...)
		}
	}
	return index, dedupeTags(byName), nil
}

// dedupeTags sorts the tags of each service and removes duplicates.
func dedupeTags(byName map[string][]string) map[string][]string {
	for name, tags := range byName {
		slices.Sort(tags)
		byName[name] = slices.Compact(tags)
	}
	return byName
}

// AllInstances lists the instances of all services on nodes that match meta, sorted by node and ID.
func AllInstances(tx *store.Txn, ws store.WatchSet, meta map[string]string) (uint64, []api.CatalogService, error) {
	return instancesBy(tx, ws, meta, "id_prefix")
}

func instancesBy(tx *store.Txn, ws store.WatchSet, meta map[string]string,
	tableIndex string, args ...any) (uint64, []api.CatalogService, error) {
	index, err := tx.Watch(ws, services, nodes)
	if err != nil {
		return 0, nil, err
	}
	rows, err := all[instance](tx, services, tableIndex, args...)
	if err != nil {
		return 0, nil, err
	}
	var found []api.CatalogService
	for _, s := range rows {
		n, err := first[api.Node](tx, nodes, "id", s.Node)
		if err != nil {
			return 0, nil, err
		}
		if includes(n.Meta, meta) {
			found = append(found, catalogService(n, &s.NodeService))
		}
	}
	return index, found, nil
}

// TagsByName returns the tags of the instances of each service, keyed by service name.
func TagsByName(found []api.CatalogService) map[string][]string {
	byName := map[string][]string{}
	for _, s := range found {
		byName[s.ServiceName] = append(byName[s.ServiceName], s.ServiceTags...)
	}
	return dedupeTags(byName)
}

// watchService watches a service and returns the index for a blocking query.
func watchService(tx *store.Txn, ws store.WatchSet, name string) (uint64, error) {
	index, err := tx.Watch(ws, indexName(services, name))
	if err != nil || index > 0 {
		return index, err
	}
	return tx.Index(serviceRemovals)
}

// watchNode watches a node with its services and checks, and returns the index for a blocking
// query.
func watchNode(tx *store.Txn, ws store.WatchSet, name string) (uint64, error) {
	index, err := tx.Watch(ws, indexName(nodes, name))
	if err != nil || index > 0 {
		return index, err
	}
	return tx.Index(nodeRemovals)
}

// Instances lists the instances of a service with all of the tags, on nodes that match meta, sorted
// by node and ID.
func Instances(tx *store.Txn, ws store.WatchSet, name string, tags []string,
	meta map[string]string) (uint64, []api.CatalogService, error) {
	index, err := watchService(tx, ws, name)
	if err != nil {
		return 0, nil, err
	}
	instances, err := healthOf(tx, name)
	if err != nil {
		return 0, nil, err
	}
	found := slices.Grow([]api.CatalogService(nil), len(instances))
	for _, i := range instances {
		if hasTags(i.Service.Tags, tags) && includes(i.Node.Meta, meta) {
			found = append(found, catalogService(i.Node, i.Service))
		}
	}
	return index, found, nil
}

// catalogService returns an instance together with its node.
func catalogService(n *api.Node, s *api.NodeService) api.CatalogService {
	return api.CatalogService{
		ID: n.ID, Node: n.Node, Address: n.Address, Datacenter: n.Datacenter, TaggedAddresses: n.TaggedAddresses,
		NodeMeta:    n.Meta,
		ServiceKind: s.Kind, ServiceID: s.ID, ServiceName: s.Service, ServiceTags: s.Tags, ServiceAddress: s.Address,
		ServiceTaggedAddresses: s.TaggedAddresses, ServiceWeights: s.Weights, ServiceMeta: s.Meta, ServicePort: s.Port,
		ServiceSocketPath: s.SocketPath, ServiceEnableTagOverride: s.EnableTagOverride,
		CatalogMesh: api.CatalogMesh{ServicePorts: s.Ports, ServiceProxy: s.Proxy, ServiceConnect: s.Connect,
			ServiceLocality: s.Locality},
		RaftIndex: s.RaftIndex,
	}
}

// hasTags reports whether tags contains all of want, ignoring case.
func hasTags(tags, want []string) bool {
	for _, w := range want {
		if !slices.ContainsFunc(tags, func(t string) bool { return names.Equal(t, w) }) {
			return false
		}
	}
	return true
}

// Node returns a node (nil if there is none) and its services, sorted by ID.
func Node(tx *store.Txn, ws store.WatchSet, name string) (uint64, *api.Node, []api.NodeService, error) {
	index, err := watchNode(tx, ws, name)
	if err != nil {
		return 0, nil, nil, err
	}
	n, err := first[api.Node](tx, nodes, "id", name)
	if err != nil || n == nil {
		return index, nil, nil, err
	}
	rows, err := all[instance](tx, services, "id_prefix", name)
	var found []api.NodeService
	for _, s := range rows {
		found = append(found, s.NodeService)
	}
	return index, n, found, err
}

// minIDPrefix is the length of the shortest prefix of a node's ID that finds the node, as in
// Consul.
const minIDPrefix = 2

// ResolveNodeName returns the name of a node, given a unique prefix of its ID of at least two characters.
// A node's name, or any other text, is returned unchanged.
func ResolveNodeName(tx *store.Txn, nameOrID string) (string, error) {
	n, err := Find(tx, nameOrID)
	if err != nil || n != nil || len(nameOrID) < minIDPrefix {
		return nameOrID, err
	}
	found, err := all[api.Node](tx, nodes, "uuid_prefix", nameOrID)
	if err != nil || len(found) != 1 {
		return nameOrID, err
	}
	return found[0].Node, nil
}

// NodeByNameOrID is like Node, but also accepts a unique prefix of an ID. A change of any node can change
// which node a prefix refers to, so a lookup that may be by ID also watches the whole nodes table.
func NodeByNameOrID(tx *store.Txn, ws store.WatchSet, nameOrID string) (uint64, *api.Node, []api.NodeService, error) {
	name, err := ResolveNodeName(tx, nameOrID)
	if err != nil {
		return 0, nil, nil, err
	}
	index, n, found, err := Node(tx, ws, name)
	mayBeID := len(nameOrID) >= minIDPrefix && strings.Trim(nameOrID, "0123456789abcdefABCDEF-") == ""
	if err != nil || !mayBeID || n != nil && names.Equal(n.Node, nameOrID) {
		return index, n, found, err
	}
	nodesIndex, err := tx.Watch(ws, nodes)
	return max(index, nodesIndex), n, found, err
}

// Find returns a node, nil if it does not exist.
func Find(tx *store.Txn, name string) (*api.Node, error) {
	return first[api.Node](tx, nodes, "id", name)
}

// CheckRequirements checks the requirements of a session: the node must exist, and each of the checks must be
// on it and not critical, unless its type is api.CheckTypeSession. The errors are Consul's.
func CheckRequirements(tx *store.Txn, node string, required []string) error {
	n, err := Find(tx, node)
	if err != nil {
		return err
	}
	if n == nil {
		return errNoNode
	}
	for _, id := range required {
		c, err := first[api.HealthCheck](tx, checks, "id", node, id)
		switch {
		case err != nil:
			return err
		case c == nil:
			return refusal(fmt.Sprintf("Missing check '%s' registration", id))
		case c.Type == api.CheckTypeSession && feature.WriteRules.Enabled(tx): // critical until its session exists
		case c.Status == api.HealthCritical:
			return refusal(fmt.Sprintf("Check '%s' is in %s state", id, c.Status))
		}
	}
	return nil
}

// ChecksOfNode lists the checks of a node and of its services, sorted by ID.
func ChecksOfNode(tx *store.Txn, ws store.WatchSet, name string) (uint64, []api.HealthCheck, error) {
	index, err := watchNode(tx, ws, name)
	if err != nil {
		return 0, nil, err
	}
	rows, err := all[api.HealthCheck](tx, checks, "id_prefix", name)
	return index, values(rows), err
}

// values copies the rows of several lists.
func values[Row any](lists ...[]*Row) []Row {
	total := 0
	for _, list := range lists {
		total += len(list)
	}
	found := slices.Grow([]Row(nil), total)
	for _, list := range lists {
		for _, row := range list {
			found = append(found, *row)
		}
	}
	return found
}

// ChecksOfService lists the checks of all instances of a service on nodes that match meta, sorted by
// node and ID.
func ChecksOfService(tx *store.Txn, ws store.WatchSet, name string,
	meta map[string]string) (uint64, []api.HealthCheck, error) {
	index, err := watchService(tx, ws, name)
	if err != nil {
		return 0, nil, err
	}
	rows, err := all[api.HealthCheck](tx, checks, "name", name)
	if err != nil {
		return 0, nil, err
	}
	rows, err = checksOnNodes(tx, rows, meta)
	return index, values(rows), err
}

// WatchChecks returns the index of the checks, and adds its channel to ws.
func WatchChecks(tx *store.Txn, ws store.WatchSet) (uint64, error) { return tx.Watch(ws, checks) }

// ChecksInState lists the checks with a status (all checks for api.HealthAny) on nodes that match meta.
func ChecksInState(tx *store.Txn, ws store.WatchSet, state string,
	meta map[string]string) (uint64, []api.HealthCheck, error) {
	index, rows, err := CheckRowsInState(tx, ws, state, meta)
	return index, values(rows), err
}

// CheckRowsInState is like ChecksInState, but does not copy the checks. The caller must not change them.
func CheckRowsInState(tx *store.Txn, ws store.WatchSet, state string,
	meta map[string]string) (uint64, []*api.HealthCheck, error) {
	names := []string{checks}
	tableIndex := "state"
	args := []any{state}
	if len(meta) > 0 {
		names = append(names, nodes)
	}
	if state == api.HealthAny {
		tableIndex, args = "id_prefix", nil
	}
	index, err := tx.Watch(ws, names...)
	if err != nil {
		return 0, nil, err
	}
	rows, err := all[api.HealthCheck](tx, checks, tableIndex, args...)
	if err != nil {
		return 0, nil, err
	}
	found, err := checksOnNodes(tx, rows, meta)
	return index, found, err
}

// checksOnNodes returns the checks on nodes that match meta.
func checksOnNodes(tx *store.Txn, rows []*api.HealthCheck, meta map[string]string) ([]*api.HealthCheck, error) {
	if len(meta) == 0 {
		return rows, nil
	}
	var found []*api.HealthCheck
	for _, c := range rows {
		n, err := first[api.Node](tx, nodes, "id", c.Node)
		if err != nil {
			return nil, err
		}
		if includes(n.Meta, meta) {
			found = append(found, c)
		}
	}
	return found, nil
}

// Health lists the instances of a service like Instances, each with its node and the checks of
// both. With passing, it includes only instances whose checks all pass. Other readers
// share the nodes, services and checks: the caller must not change them.
func Health(tx *store.Txn, ws store.WatchSet, name string, tags []string, meta map[string]string,
	passing bool) (uint64, []api.CheckServiceNode, error) {
	index, err := watchService(tx, ws, name)
	if err != nil {
		return 0, nil, err
	}
	instances, err := healthOf(tx, name)
	if err != nil {
		return 0, nil, err
	}
	return index, slices.DeleteFunc(slices.Clone(instances), func(i api.CheckServiceNode) bool {
		return !hasTags(i.Service.Tags, tags) || !includes(i.Node.Meta, meta) || passing && !health.AllPassing(i.Checks)
	}), nil
}

// healthOf lists all instances of a service as in Health. Read transactions may share the result until
// the index of the service advances, so the CriticalTime fields of its checks may be stale.
func healthOf(tx *store.Txn, name string) ([]api.CheckServiceNode, error) {
	return store.Derive(tx, indexName(services, name), func() ([]api.CheckServiceNode, error) {
		rows, err := all[instance](tx, services, "name", name)
		if err != nil {
			return nil, err
		}
		found := slices.Grow([]api.CheckServiceNode(nil), len(rows))
		for _, s := range rows {
			n, err := first[api.Node](tx, nodes, "id", s.Node)
			if err != nil {
				return nil, err
			}
			nodeChecks, err := all[api.HealthCheck](tx, checks, "service", s.Node, "")
			if err != nil {
				return nil, err
			}
			serviceChecks, err := all[api.HealthCheck](tx, checks, "service", s.Node, s.ID)
			if err != nil {
				return nil, err
			}
			found = append(found, api.CheckServiceNode{
				Node: n, Service: &s.NodeService, Checks: values(nodeChecks, serviceChecks),
				JSON: new(atomic.Pointer[[]byte]),
			})
		}
		return found, nil
	})
}

// CountNodes returns the number of nodes.
func CountNodes(tx *store.Txn) (int, error) { return tx.Count(nodes) }

// CountServices returns the number of distinct service names, ignoring case.
func CountServices(tx *store.Txn) (int, error) {
	rows, err := all[instance](tx, services, "name")
	n := 0
	for i, s := range rows {
		if i == 0 || !names.Equal(s.Service, rows[i-1].Service) {
			n++
		}
	}
	return n, err
}

// Usage counts the catalog's nodes, services and instances. It adds the channels to watch to ws.
func Usage(tx *store.Txn, ws store.WatchSet) (uint64, api.Usage, error) {
	u := api.Usage{ConnectServiceInstances: map[string]int{
		"api-gateway": 0, "connect-native": 0, "connect-proxy": 0, "ingress-gateway": 0, "mesh-gateway": 0,
		"terminating-gateway": 0,
	}}
	index, err := tx.Watch(ws, services, nodes)
	if err != nil {
		return 0, u, err
	}
	rows, err := all[instance](tx, services, "id_prefix")
	if err != nil {
		return 0, u, err
	}
	for _, s := range rows {
		u.ServiceInstances++
		switch {
		case s.Kind != "":
			u.ConnectServiceInstances[s.Kind]++
		case s.Service != api.ServerServiceName:
			u.BillableServiceInstances++
		}
		if s.Connect != nil && s.Connect.Native {
			u.ConnectServiceInstances["connect-native"]++
		}
	}
	if u.Nodes, err = CountNodes(tx); err != nil {
		return 0, u, err
	}
	u.Services, err = CountServices(tx)
	return index, u, err
}
