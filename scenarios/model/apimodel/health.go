package apimodel

import (
	"cmp"
	"math"
	"slices"
)

// catalogRead is a read under /v1/catalog or /v1/health.
type catalogRead struct {
	route string // such as "catalog/service/"
	name  string // the node, service or health state to read, if the route ends in a slash

	tags               []string
	rack               string // if set, only nodes with this value of the metadata key "rack" match
	near               string
	passing, effective bool
	filtered           bool // send filters[route] as the filter parameter
}

// The tag and the rack that the filter expressions select.
const filterTag, filterRack = "blue", "r1"

var filters = map[string]string{
	"catalog/nodes":          `Meta.rack == ` + filterRack,
	"catalog/services":       filterTag + ` in ServiceTags`,
	"catalog/service/":       filterTag + ` in ServiceTags`,
	"catalog/node/":          filterTag + ` in Tags`,
	"catalog/node-services/": filterTag + ` in Tags`,
	"health/service/":        filterTag + ` in Service.Tags`,
	"health/node/":           `Status != passing`,
	"health/checks/":         `Status != passing`,
	"health/state/":          `Status != passing`,
}

func (r catalogRead) encode() message {
	q := params("near", r.near)
	for _, tag := range r.tags {
		q.Add("tag", tag)
	}
	if r.rack != "" {
		q.Set("node-meta", "rack:"+r.rack)
	}
	if r.passing {
		q.Set("passing", "")
	}
	if r.effective {
		q.Set("effective", "true")
	}
	if r.filtered {
		q.Set("filter", filters[r.route])
	}
	m := get("/v1/"+r.route+r.name, q)
	m.shared = r.name == "" || r.route == "health/state/"
	return m
}

// instance is a service with its node and the checks of both.
type instance struct {
	Node    node
	Service service
	Checks  []check
}

// catalogInstance is an instance in the form of /v1/catalog/service.
type catalogInstance struct {
	ID, Node, Address, Datacenter          string
	TaggedAddresses, NodeMeta              map[string]string
	ServiceID, ServiceName, ServiceAddress string
	ServiceTags                            []string
	ServiceTaggedAddresses                 map[string]serviceAddress
	ServiceWeights                         weights
	ServiceMeta                            map[string]string
	ServicePort                            int
	ServicePorts                           []namedPort
	ServiceSocketPath                      string
	ServiceEnableTagOverride               bool
	ServiceProxy                           *proxy
	indexes
}

func (i instance) flat() catalogInstance {
	n, v := i.Node, i.Service
	return catalogInstance{n.ID, n.Node, n.Address, n.Datacenter, n.TaggedAddresses, n.Meta, v.ID, v.Service, v.Address,
		v.Tags, v.TaggedAddresses, v.Weights, v.Meta, v.Port, v.Ports, v.SocketPath, v.EnableTagOverride, v.Proxy, v.indexes}
}

// instances returns the instances of a service, or of all services if name is empty, sorted by node and ID.
func (s state) instances(name string) []instance {
	var all []instance
	for _, key := range sortedKeys(s.services) {
		if v := s.services[key]; name == "" || sameName(v.Service, name) {
			checksOf := func(id string) []check {
				return s.checksWhere(func(c check) bool { return keyOf(c.Node, c.ServiceID) == keyOf(key.node, id) })
			}
			all = append(all, instance{s.nodes[key.node], v, append(checksOf(""), checksOf(v.ID)...)})
		}
	}
	return all
}

func (s state) checksWhere(keep func(check) bool) []check {
	var found []check
	for _, key := range sortedKeys(s.checks) {
		if c := s.checks[key]; keep(c) {
			found = append(found, c)
		}
	}
	return found
}

func hasTag(tags []string, tag string) bool {
	return slices.ContainsFunc(tags, func(t string) bool { return sameName(t, tag) })
}

func (r catalogRead) apply(s *step) response {
	resp := r.read(s)
	if r.near != "" {
		r.near = ""
		resp.content = r.read(s).bodies
	}
	return resp
}

func (r catalogRead) read(s *step) response {
	switch r.route {
	case "catalog/nodes":
		nodes := rows(s.nodes, func(n node) bool {
			return r.inRack(n) && s.sees(n) && (!r.filtered || n.Meta["rack"] == filterRack)
		})
		return ok(nearestFirst(s.state, r.near, nodes, func(n node) string { return n.Node })).withIndex(0)
	case "catalog/services":
		tags := map[string][]string{}
		for _, i := range r.instances(s) {
			name := i.Service.Service
			tags[name] = slices.Compact(slices.Sorted(slices.Values(slices.Concat(tags[name], i.Service.Tags))))
		}
		return ok(tags).withIndex(0)
	case "catalog/service/":
		var found []catalogInstance
		for _, i := range r.instances(s) {
			found = append(found, i.flat())
		}
		return ok(found).withIndex(s.indexOfService(r.name))
	case "health/service/":
		return ok(r.instances(s)).withIndex(s.indexOfService(r.name))
	case "health/node/":
		return ok(r.checks(s, func(c check) string { return c.Node })).withIndex(s.indexOfNode(r.name))
	case "health/checks/":
		return ok(r.checks(s, func(c check) string { return c.ServiceName })).withIndex(s.indexOfService(r.name))
	case "health/state/":
		return ok(r.checks(s, func(c check) string { return c.Status })).withIndex(0)
	}
	return r.nodeServices(s)
}

func (s state) indexOfService(name string) uint64 {
	for _, v := range s.services {
		if sameName(v.Service, name) {
			return s.serviceIndex[fold(name)]
		}
	}
	return 0
}

func (s state) indexOfNode(name string) uint64 {
	if _, found := s.nodes[fold(name)]; !found {
		return 0
	}
	return s.nodeIndex[fold(name)]
}

func (r catalogRead) inRack(n node) bool { return r.rack == "" || n.Meta["rack"] == r.rack }

func (r catalogRead) instances(s *step) []instance {
	found := slices.DeleteFunc(s.instances(r.name), func(i instance) bool {
		return !r.inRack(i.Node) || slices.ContainsFunc(r.tags, func(tag string) bool { return !hasTag(i.Service.Tags, tag) })
	})
	found = slices.DeleteFunc(visible(s, found), func(i instance) bool {
		return r.filtered && !slices.Contains(i.Service.Tags, filterTag) ||
			r.passing && slices.ContainsFunc(i.Checks, func(c check) bool { return c.Status != passing })
	})
	for _, i := range found {
		r.makeEffective(s.state, i.Checks)
	}
	return nearestFirst(s.state, r.near, found, func(i instance) string { return i.Node.Node })
}

// checks returns the checks that pass the filters of r and whose given field equals r.name; "any" matches all.
func (r catalogRead) checks(s *step, field func(check) string) []check {
	found := s.checksWhere(func(c check) bool { return r.inRack(s.nodes[fold(c.Node)]) })
	r.makeEffective(s.state, found)
	found = slices.DeleteFunc(found, func(c check) bool {
		return r.name != "any" && !sameName(field(c), r.name) || !s.sees(c) || r.filtered && c.Status == passing
	})
	return nearestFirst(s.state, r.near, found, func(c check) string { return c.Node })
}

// makeEffective applies the parameter effective: all checks of a node whose agent has failed count as critical.
func (r catalogRead) makeEffective(s state, checks []check) {
	for i, c := range checks {
		if r.effective && c.Status != critical && s.checks[keyOf(c.Node, serfHealth)].Status == critical {
			checks[i].Status = critical
			checks[i].Output = "Agent not live or unreachable; it was " + c.Status + ": " + c.Output
		}
	}
}

// nodeServices reads the node whose name or ID is r.name, with its services.
func (r catalogRead) nodeServices(s *step) response {
	n, found := s.nodes[fold(r.name)]
	if !found {
		n, found = s.nodeByID(r.name)
	}
	if !found || !s.sees(n) {
		return ok(struct{}{}).withIndex(s.indexOfNode(r.name))
	}
	var list []service
	byID := map[string]service{}
	for _, key := range sortedKeys(s.services) {
		if v := s.services[key]; key.node == fold(n.Node) && s.sees(v) &&
			(!r.filtered || slices.Contains(v.Tags, filterTag)) {
			list, byID[v.ID] = append(list, v), v
		}
	}
	if r.route == "catalog/node/" {
		return ok(withServices[map[string]service]{n, byID}).withIndex(s.indexOfNode(r.name))
	}
	return ok(withServices[[]service]{n, list}).withIndex(s.indexOfNode(r.name))
}

type withServices[Services any] struct {
	Node     node
	Services Services
}

// nearestFirst sorts items by the distance of their nodes from a node, if one is given.
func nearestFirst[Item any](s state, from string, items []Item, nodeOf func(Item) string) []Item {
	slices.SortStableFunc(items, func(a, b Item) int { return cmp.Compare(s.distance(from, nodeOf(a)), s.distance(from, nodeOf(b))) })
	return items
}

// distance returns the distance between two nodes, or 0 if the first is "".
func (s state) distance(from, to string) float64 {
	a, b := s.coordinates[fold(from)], s.coordinates[fold(to)]
	switch {
	case from == "" || sameName(from, to):
		return 0
	case a.Node == "" || b.Node == "":
		return math.Inf(1)
	}
	return math.Abs(a.Coord.Vec[0] - b.Coord.Vec[0]) // all nodes lie on one axis
}
