package catalog

import (
	"tribune/impl/api"
	"tribune/impl/store"
)

// ErrNoService is the error for a health check of an unknown service instance, in a transaction or in an agent's
// registration. The agent then registers the service again.
const ErrNoService = errNoService

// FindService returns the instance with an ID on a node, or nil.
func FindService(tx *store.Txn, node, id string) (*api.NodeService, error) {
	row, err := first[instance](tx, services, "id", node, id)
	if row == nil {
		return nil, err
	}
	return &row.NodeService, nil
}

// FindCheck returns the check with an ID on a node, or nil.
func FindCheck(tx *store.Txn, node, id string) (*api.HealthCheck, error) {
	return first[api.HealthCheck](tx, checks, "id", node, id)
}

// ChangedNodes returns the names of the nodes that a registration would create, modify, rename or
// replace. It returns none if the registration concerns only services and checks.
func ChangedNodes(tx *store.Txn, r api.RegisterRequest) ([]string, error) {
	holder, renamed, err := conflictingNodes(tx, r)
	if err != nil {
		return nil, err
	}
	if holder != nil {
		if _, changed := updatedNode(tx, holder, r); r.SkipNodeUpdate || !changed {
			return nil, nil
		}
	}
	names := []string{r.Node}
	for _, n := range []*api.Node{holder, renamed} {
		if n != nil {
			names = append(names, n.Node)
		}
	}
	return names, nil
}
