package overview

import (
	"cmp"
	"net"
	"slices"
	"strconv"
	"strings"

	"tribune/impl/api"
	"tribune/impl/api/filter"
	"tribune/impl/api/health"
	"tribune/impl/api/names"
	"tribune/impl/base/fault"
	"tribune/impl/fsm/catalog"
	"tribune/impl/fsm/since"
	"tribune/impl/store"
)

// model is the part of the catalog that a request selects and may read, with the computed status of
// each node and instance.
type model struct {
	index                      uint64
	nodes                      []*node
	nodeCounts, instanceCounts Counts
}

type node struct {
	*api.Node
	status    string
	checks    []*api.HealthCheck // node-level checks only
	instances []instance
}

type instance struct {
	*api.NodeService
	node   *node
	status string             // worst status of the instance's checks and its node's checks
	checks []*api.HealthCheck // service-level checks only
}

func load(tx *store.Txn, ws store.WatchSet, r Request, canRead Permissions) (m model, err error) {
	var inventories []catalog.Inventory
	switch {
	case r.Node != "":
		m.index, inventories, err = catalog.InventoryOf(tx, ws, r.Node)
	case r.Service != "":
		m.index, inventories, err = catalog.InventoriesWith(tx, ws, r.Service)
	default:
		m.index, inventories, err = catalog.Inventories(tx, ws)
	}
	for _, inv := range inventories {
		if !canRead.Node(inv.Node.Node) {
			continue
		}
		n := &node{inv.Node, inv.Checks.Status, inv.Checks.All, make([]instance, 0, len(inv.Services))}
		for _, entry := range inv.Services {
			s, serviceChecks := entry.Service, entry.Checks
			if !selects(r.Service, s.Service) || !selects(r.ID, s.ID) || !canRead.Service(s.Service) {
				continue
			}
			status := health.Worse(n.status, serviceChecks.Status)
			n.instances = append(n.instances, instance{s, n, status, serviceChecks.All})
			m.instanceCounts.add(status)
		}
		if r.Service != "" && len(n.instances) == 0 {
			continue // listing the node would reveal the location of a service that the caller may not read
		}
		m.nodes = append(m.nodes, n)
		m.nodeCounts.add(n.status)
	}
	return m, err
}

// selects reports whether want is empty or equals name, ignoring case.
func selects(want, name string) bool { return want == "" || names.Equal(want, name) }

// worstFirst compares two statuses for sorting.
func worstFirst(a, b string) int { return cmp.Compare(health.Severity(b), health.Severity(a)) }

// withTimes returns checks with the time of their last status change, the worst first.
func withTimes(tx *store.Txn, checks []*api.HealthCheck) []Check {
	out := make([]Check, len(checks))
	for i, c := range checks {
		out[i] = Check{*c, since.Check(tx, c)}
	}
	slices.SortStableFunc(out, func(a, b Check) int { return worstFirst(a.Status, b.Status) })
	return out
}

// newPage converts the rows of the requested page to items.
func newPage[Row, Item any](m model, r Request, rows []Row, item func(Row) Item) Page[Item] {
	p := Page[Item]{Items: []Item{}, Total: len(rows), Nodes: m.nodeCounts, Instances: m.instanceCounts}
	for _, row := range pageItems(rows, r) {
		p.Items = append(p.Items, item(row))
	}
	return p
}

// search returns the rows that match r: every word of r.Search must match one of texts(row), and r.Filter
// must match at least one element of subjects(row).
func search[Row, Subject any](rows []Row, r Request, texts func(Row) []string,
	subjects func(Row) []Subject) ([]Row, error) {
	if words := ParseWords(r.Search); len(words) > 0 {
		rows = slices.DeleteFunc(rows, func(row Row) bool { return !words.Match(texts(row)...) })
	}
	if r.Filter == "" {
		return rows, nil
	}
	keep, err := filter.By[Subject](r.Filter)
	if err != nil {
		return nil, fault.Wrap(fault.Invalid, err)
	}
	var kept []Row
	for _, row := range rows {
		matches, err := keep(subjects(row))
		if err != nil {
			return nil, fault.Wrap(fault.Invalid, err)
		}
		if len(matches) > 0 {
			kept = append(kept, row)
		}
	}
	return kept, nil
}

// texts returns the strings in which Request.Search looks for words.
func (n *node) texts() []string {
	return appendPairs([]string{n.Node.Node, n.Address, n.status}, n.Meta)
}

// texts returns the strings in which Request.Search looks for words.
func (i instance) texts() []string {
	texts := []string{i.Service, i.ID, i.node.Node.Node, Address(i.node.Node, i.NodeService), i.status}
	texts = append(texts, cmp.Or(i.Address, i.node.Address)) // without the port, for a quoted address
	texts = append(texts, WithPairs(i.Tags...)...)           // a tag may hold several words
	texts = appendPairs(texts, i.Meta)
	for key, value := range i.node.Meta {
		// Each agent has pairs such as consul-network-segment, so "network" would find all instances.
		if !strings.HasPrefix(key, "consul-") {
			texts = append(texts, key+"="+value)
		}
	}
	return texts
}

// textsWithCauses adds the failing checks to texts.
func (n *node) textsWithCauses() []string { return appendCauses(n.texts(), n.checks) }

// textsWithCauses adds the failing checks to texts, those of the node too.
func (i instance) textsWithCauses() []string {
	return appendCauses(appendCauses(i.texts(), i.checks), i.node.checks)
}

// appendCauses appends the texts of the checks that do not pass.
func appendCauses(texts []string, checks []*api.HealthCheck) []string {
	for _, c := range checks {
		if c.Status != api.HealthPassing {
			texts = append(texts, CheckTexts(c)...)
		}
	}
	return texts
}

// CheckTexts returns the strings of a failing check in which Request.Search looks for words.
func CheckTexts(c *api.HealthCheck) []string { return WithPairs(c.Name, c.Output, c.Notes) }

func appendPairs(texts []string, meta map[string]string) []string {
	for k, v := range meta {
		texts = append(texts, k+"="+v)
	}
	return texts
}

func values(checks []*api.HealthCheck) []api.HealthCheck {
	out := make([]api.HealthCheck, len(checks))
	for i, c := range checks {
		out[i] = *c
	}
	return out
}

// Address returns the address at which clients reach an instance.
func Address(n *api.Node, s *api.NodeService) string {
	host := cmp.Or(s.Address, n.Address)
	if s.Port == 0 {
		return cmp.Or(s.SocketPath, host)
	}
	return net.JoinHostPort(host, strconv.Itoa(s.Port))
}
