package apimodel

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// NodePrefix begins the names of the model's nodes, which have no agents.
const NodePrefix = "ext-" + Marker + "-"

var (
	nodeIDs      = []string{"a1000000-0000-4000-8000-00000000000a", "a2000000-0000-4000-8000-00000000000b"}
	nodeNames    = []string{"a", "a", "a", "b", "ab"} // after NodePrefix
	serviceNames = []string{Marker + "-web", Marker + "-db"}
	serviceIDs   = []string{"i1", "i2", serviceNames[0]}
	checkIDs     = []string{"c1", "c1", "c2", "c3", serfHealth}
)

func (g *Generator) nodeName() string {
	return g.anyCase(NodePrefix + g.awkward(nodeKind, pick(g, nodeNames...)))
}

func (g *Generator) serviceID() string {
	return g.awkward(serviceIDKind, pick(g, serviceIDs...))
}

func (g *Generator) checkID() string {
	id := pick(g, checkIDs...)
	if id == serfHealth {
		return id
	}
	return g.awkward(checkIDKind, id)
}

// serviceName picks a service name, and sometimes converts the part after Marker to upper case.
func (g *Generator) serviceName() string {
	name := g.awkward(serviceKind, pick(g, serviceNames...))
	return rarely(g, 12, Marker+strings.ToUpper(name[len(Marker):]), name)
}

func (g *Generator) meta() map[string]string {
	return pick(g, nil, map[string]string{}, map[string]string{"rack": filterRack},
		map[string]string{"rack": "r2", "os": "linux"}, map[string]string{"rack": "R1", "Rack": filterRack, "os": "a\x00"})
}

func (g *Generator) tags() []string {
	return pickUpToTwo(g, filterTag, filterTag, "Blue", g.text("green"))
}

func (g *Generator) node() node {
	name := g.nodeName()
	n := g.nodes[fold(name)]
	switch g.rng.IntN(12) {
	case 0:
		n.Address = pick(g, "192.0.2.7", "192.0.2.8")
	case 1:
		n.Meta = g.meta()
	case 2:
		n.TaggedAddresses = pick(g, nil, map[string]string{"lan": "192.0.2.9"})
	case 3, 4:
		n.ID = ""
	}
	n.Node, n.Address = name, cmp.Or(n.Address, "192.0.2.7")
	if g.nodes[fold(name)] = n; g.oneIn(6) {
		n.ID = g.anyCase(pick(g, nodeIDs...)) // if another node has this ID, the request tries to rename that node
		if g.oneIn(2) {
			g.nodes[fold(name)] = n // otherwise the next registration removes the ID
		}
	}
	return n
}

func (g *Generator) service() service {
	id := g.serviceID()
	v := g.services[id]
	switch v.Service = cmp.Or(v.Service, g.serviceName()); g.rng.IntN(12) {
	case 0:
		v.Service = g.serviceName()
	case 1, 2:
		v.Tags = g.tags()
	case 3:
		v.Address = pick(g, "", "192.0.2.10")
	case 4:
		v.TaggedAddresses = pick(g, nil, map[string]serviceAddress{"lan": {"192.0.2.11", 81}})
	case 5:
		v.Meta = g.meta()
	case 6:
		v.Port = pick(g, 0, 80, 443)
		if g.features.Ports {
			v.Ports = pick(g, nil, []namedPort{{"admin", 81, false}}, []namedPort{{"admin", 81, false}, {"http", 8080, true}})
			v.Port = pick(g, 0, v.Port)
		}
	case 7:
		v.SocketPath = pick(g, "", "/run/a.sock")
	case 8:
		v.Weights = pick(g, weights{}, weights{1, 1}, weights{3, 0}, weights{3, 2}, weights{3, -1}, weights{70000, 1})
	case 9:
		v.EnableTagOverride = !v.EnableTagOverride
	case 10:
		v.Proxy = pick(g, nil, &proxy{DestinationServiceName: g.serviceName()}, &proxy{Config: g.nested()})
	}
	if g.services[id] = v; id != v.Service {
		v.ID = id
	}
	return v
}

func (g *Generator) check() check {
	id := g.checkID()
	c, known := g.checks[id]
	if !known || c.Status != passing && g.oneIn(2) {
		c.Status = passing
	}
	switch n := g.rng.IntN(12); {
	case n < 3:
		c.Status = pick(g, passing, warning, warning, critical, critical, "")
	case n == 3:
		c.Output = g.text("", "ok", "slow")
	case n == 4:
		c.Notes = g.text("", "note")
	case n == 5:
		c.Name = pick(g, "", "name", id)
	case id == serfHealth:
	case n < 8:
		c.ServiceID = pick(g, "", g.serviceID())
	case n == 8:
		c.Definition = pick(g, definition{}, definition{HTTP: "http://192.0.2.7/", Interval: duration(time.Second)},
			definition{TCP: "192.0.2.7:80", DeregisterCriticalServiceAfter: duration(time.Hour)},
			definition{Method: "POST", Body: "b", Header: map[string][]string{"x": {"1"}}, DisableRedirects: true, Timeout: duration(time.Second)},
			definition{UDP: "u:1", GRPC: "g:2", H2PING: "h:3", OSService: "s", TLSServerName: "n", TLSSkipVerify: g.oneIn(2),
				TCPUseTLS: g.oneIn(2), GRPCUseTLS: g.oneIn(2), H2PingUseTLS: g.oneIn(2)})
	case n == 9:
		c.Type, c.Interval, c.Timeout = pick(g, "", "ttl"), pick(g, "", "5s"), pick(g, "", "1s")
	case n == 10:
		c.Type, c.Definition = sessionType, definition{SessionName: sessionName(g.sessions + g.rng.IntN(3))}
	}
	if g.checks[id] = c; c.Name != id {
		c.CheckID = id
	}
	return c
}

func (g *Generator) register() request {
	n := g.node()
	r := register{ID: n.ID, Node: n.Node, Address: n.Address, TaggedAddresses: n.TaggedAddresses, NodeMeta: n.Meta,
		SkipNodeUpdate: g.oneIn(5)}
	if !g.oneIn(3) {
		r.Service = new(g.service())
	}
	for range rarely(g, 6, 4, g.rng.IntN(3)) { // some name a check twice
		c := g.check()
		c.Node = rarely(g, 4, g.anyCase(rarely(g, 10, g.nodeName(), n.Node)), "")
		switch {
		case r.Check == nil && g.oneIn(2):
			r.Check = &c
		default:
			r.Checks = append(r.Checks, c)
		}
	}
	return g.repeatable(r)
}

// respellNode gives a node a new address, and so the spelling of this request. ACL rules are case-sensitive, so that
// changes who may see its services, although none of them changes.
func (g *Generator) respellNode() request {
	n := g.node()
	g.serial++
	return register{ID: n.ID, Node: pick(g, n.Node, upperCase(n.Node)), Address: fmt.Sprint("198.51.100.", g.serial%256),
		TaggedAddresses: n.TaggedAddresses, NodeMeta: n.Meta}
}

func listServices() request { return catalogRead{route: "catalog/services"} }

func (g *Generator) deregister() request {
	node, service, check := g.nodeName(), g.serviceID(), g.anyCase(g.checkID())
	return g.repeatable(pick(g, deregister{node, "", ""}, deregister{node, service, ""},
		deregister{node, service, check}, deregister{node, "", check}, deregister{node, "", check}))
}

func (g *Generator) catalogOp(verb string) txnOp {
	switch g.rng.IntN(5) {
	case 0:
		n := g.node()
		n.ModifyIndex = g.index(n.Node)
		return txnOp{Node: &nodeOp{verb, n}}
	case 1, 2:
		v := g.service()
		v.ModifyIndex = g.index(cmp.Or(v.ID, v.Service))
		return txnOp{Service: &serviceOp{verb, g.nodeName(), v}}
	}
	c := g.check()
	c.Node, c.CheckID = g.nodeName(), c.withDefaults().CheckID
	c.ModifyIndex = g.index(c.CheckID)
	return txnOp{Check: &checkOp{verb, c}}
}

func (g *Generator) readCatalog() request {
	r := catalogRead{filtered: g.oneIn(5), route: pick(g, "catalog/nodes", "catalog/services", "catalog/service/",
		"catalog/node/", "catalog/node-services/", "health/service/", "health/service/", "health/node/", "health/checks/",
		"health/state/")}
	r.effective = strings.HasPrefix(r.route, "health/") && g.oneIn(3)
	switch r.route {
	case "catalog/node/", "catalog/node-services/":
		r.name = rarely(g, 4, pick(g, nodeIDs...), g.nodeName())
		return r
	case "health/node/":
		r.name = g.nodeName()
		return r
	case "health/state/":
		r.name = pick(g, "any", passing, warning, critical)
	case "health/checks/":
		r.name = g.serviceName()
	case "catalog/service/", "health/service/":
		r.name, r.tags = g.serviceName(), rarely(g, 3, g.tags(), nil)
		r.passing = r.route == "health/service/" && g.oneIn(3)
	}
	r.rack = rarely(g, 4, filterRack, "")
	if r.route != "catalog/services" && g.oneIn(6) {
		r.near = g.nodeName()
	}
	return r
}

func (g *Generator) updateCoordinate() request {
	const dimensions = 8
	c := coordinate{Node: g.nodeName()}
	c.Coord.Vec, c.Coord.Error = make([]float64, dimensions), 1.5
	c.Coord.Vec[0] = float64(g.rng.IntN(8)) // whole seconds, so that rounding does not break ties in distance
	return c
}

func (g *Generator) queryName() string {
	return Marker + pick(g, "-", "-q", "-Q", "-web", "-we", "-db", "-dbx")
}

func (g *Generator) writeQuery() request {
	w := queryWrite{verb: pick(g, "create", "create", "update", "update", "delete")}
	if w.verb != "create" {
		w.ID = g.id("query")
	}
	if w.verb == "delete" {
		return w
	}
	g.serial++
	w.DNS.TTL = fmt.Sprint(g.serial, "s")
	w.Name = rarely(g, 3, rarely(g, 5, g.id("query"), ""), g.queryName())
	w.Session = rarely(g, 3, "", g.id("session"))
	if g.features.ACLs && g.oneIn(3) {
		w.Token = pick(g, callers...).secret
	}
	w.Service = serviceQuery{
		Service: g.serviceName(), OnlyPassing: g.oneIn(3), IgnoreCheckIDs: pickUpToTwo(g, g.checkID(), g.checkID()),
		Tags: rarely(g, 3, pickUpToTwo(g, filterTag, "!"+filterTag, "!green"), nil), Near: rarely(g, 6, g.nodeName(), ""),
		NodeMeta: rarely(g, 5, g.meta(), nil), ServiceMeta: rarely(g, 5, g.meta(), nil),
	}
	w.Service.Failover.Datacenters = rarely(g, 6, []string{"nowhere"}, nil)
	if strings.HasPrefix(w.Name, Marker) && g.oneIn(2) {
		w.Template = queryTemplate{"name_prefix_match", pick(g, "", "^"+Marker+"-(web|db)"), g.oneIn(2)}
		w.Service.Service = pick(g, Marker+"-${match(1)}", Marker+"-${name.suffix}", "${name.full}", "${name.prefix}")
		w.Service.Tags = rarely(g, 3, []string{"${name.suffix}"}, w.Service.Tags)
	}
	return w
}

func (g *Generator) executeQuery() request {
	return queryExecute{
		name: pick(g, g.id("query"), g.queryName()), explain: g.oneIn(3), limitOne: g.oneIn(4), near: rarely(g, 3, g.nodeName(), ""),
	}
}

func (g *Generator) autopilot() request {
	if g.oneIn(2) {
		return autopilotRead{}
	}
	return autopilotWrite{
		autopilot{RedundancyZoneTag: pick(g, "", "zone"), UpgradeVersionTag: g.unique(), DisableUpgradeMigration: g.oneIn(2)},
		pick(g, nil, new(g.index("autopilot"))),
	}
}
