package overview

import (
	"cmp"
	"slices"
	"strings"

	"tribune/impl/api"
	"tribune/impl/store"
)

// Service is a service with the health of its instances.
type Service struct {
	Name      string
	Tags      []string `json:",omitempty"` // union of the tags of the matching instances; empty in Problem.Affected
	Instances Counts
}

// Services lists the services with an instance that matches, the worst first. The counts ignore
// Search and Filter, so that a search cannot make a service look healthy. Filters are as for Instances.
func Services(tx *store.Txn, ws store.WatchSet, r Request, canRead Permissions) (uint64, Page[Service], error) {
	m, instances, err := findInstances(tx, ws, r, canRead)
	if err != nil {
		return 0, Page[Service]{}, err
	}
	services := m.services()
	var rows []*Service
	for _, i := range instances {
		s := services[strings.ToLower(i.Service)]
		if s.Tags == nil { // the service's first matching instance
			s.Tags = []string{}
			rows = append(rows, s)
		}
		s.Tags = append(s.Tags, i.Tags...)
	}
	slices.SortFunc(rows, func(a, b *Service) int {
		return cmp.Or(worstFirst(a.Instances.Status(), b.Instances.Status()), cmp.Compare(a.Name, b.Name))
	})
	return m.index, newPage(m, r, rows, func(s *Service) Service {
		slices.Sort(s.Tags)
		return Service{s.Name, slices.Compact(s.Tags), s.Instances}
	}), nil
}

// services returns the services by their names in lower case, without tags.
func (m model) services() map[string]*Service {
	services := map[string]*Service{}
	for _, n := range m.nodes {
		for _, i := range n.instances {
			name := strings.ToLower(i.Service)
			s := services[name]
			if s == nil {
				s = &Service{Name: i.Service}
				services[name] = s
			}
			s.Instances.add(i.status)
		}
	}
	return services
}

// Instance is an instance of a service with all checks that affect it, the worst first.
type Instance struct {
	Node    *api.Node
	Service *api.NodeService
	Status  string
	Checks  []Check
}

// Instances lists instances, the worst first. A filter applies to an api.CheckServiceNode.
func Instances(tx *store.Txn, ws store.WatchSet, r Request, canRead Permissions) (uint64, Page[Instance], error) {
	m, rows, err := findInstances(tx, ws, r, canRead)
	slices.SortStableFunc(rows, func(a, b instance) int { return worstFirst(a.status, b.status) })
	return m.index, newPage(m, r, rows, func(i instance) Instance {
		return Instance{i.node.Node, i.NodeService, i.status, withTimes(tx, slices.Concat(i.node.checks, i.checks))}
	}), err
}

func findInstances(tx *store.Txn, ws store.WatchSet, r Request, canRead Permissions) (model, []instance, error) {
	m, err := load(tx, ws, r, canRead)
	if err != nil {
		return m, nil, err
	}
	rows := make([]instance, 0, m.instanceCounts.Total())
	for _, n := range m.nodes {
		rows = append(rows, n.instances...)
	}
	rows, err = search(rows, r, instance.textsWithCauses, func(i instance) []api.CheckServiceNode {
		checks := values(slices.Concat(i.node.checks, i.checks))
		return []api.CheckServiceNode{{Node: i.node.Node, Service: i.NodeService, Checks: checks}}
	})
	return m, rows, err
}

// Node is a node with its own checks, the worst first, and the health of its instances.
type Node struct {
	Node      *api.Node
	Status    string
	Checks    []Check
	Instances Counts
}

// Nodes lists nodes, the worst first. A filter applies to an api.Node.
func Nodes(tx *store.Txn, ws store.WatchSet, r Request, canRead Permissions) (uint64, Page[Node], error) {
	m, err := load(tx, ws, r, canRead)
	if err != nil {
		return 0, Page[Node]{}, err
	}
	rows, err := search(m.nodes, r, (*node).textsWithCauses, func(n *node) []api.Node { return []api.Node{*n.Node} })
	slices.SortStableFunc(rows, func(a, b *node) int { return worstFirst(a.status, b.status) })
	return m.index, newPage(m, r, rows, func(n *node) Node {
		item := Node{Node: n.Node, Status: n.status, Checks: withTimes(tx, n.checks)}
		for _, i := range n.instances {
			item.Instances.add(i.status)
		}
		return item
	}), err
}
