package agentmodel

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/url"
	"slices"
	"strings"

	"tribune/scenarios/model/outside"
)

const endlessTTL = "87600h"

// A Generator generates changes of an agent, valid or not.
type Generator struct {
	Rand *rand.Rand
	// NodeChecks allows checks and the maintenance mode of the node, which affect the health of others' services.
	NodeChecks bool
	// Node is the name of the agent. If it is set, checks are of all types, and TTLs expire; only an Agent models that.
	Node string
	// PlainIDs keeps IDs in lower case, and the ID of each check with one owner. Releases up to 0.14.0 tell spellings apart, and
	// let a check take its status to another owner.
	PlainIDs bool

	registry Registry
	serial   int
	last     Change // the last registration
	file     file
}

func pick[T any](rng *rand.Rand, values ...T) T { return values[rng.IntN(len(values))] }

func (g *Generator) oneIn(n int) bool { return g.Rand.IntN(n) == 0 }

// Next returns a random change of a registry.
func (g *Generator) Next(r Registry) Change {
	if g.registry = r; g.last.Path != "" && g.oneIn(15) {
		return r.Interpret(g.last.Path, g.last.Body)
	}
	return pick(g.Rand, g.addService, g.addService, g.addService, g.removeService, g.addCheck, g.addCheck, g.removeCheck,
		g.update, g.update, g.update, g.maintenance, g.maintenance)()
}

// NextRead returns the path of a random read of a service or its health.
func (g *Generator) NextRead() string {
	id := url.PathEscape(g.serviceID())
	return "/v1/agent/" + pick(g.Rand, "service/"+id, "health/service/id/"+id, "health/service/name/"+serviceName(g.Rand))
}

// NextFile returns a configuration file with services and checks. It keeps some of those in the last one.
func (g *Generator) NextFile(r Registry) string {
	g.registry = r
	s, c := g.service(), g.check()
	c.Name = Prefix + pick(g.Rand, "disk", "file")
	c.setApart()
	for i := range s.Checks {
		s.Checks[i].setApart()
	}
	// No owner gets two checks with one ID: the model does not describe how the first affects the second.
	if len(s.Checks) > 0 && g.oneIn(2) {
		s.Checks[0].CheckID = g.idFor(s.id(), sharedID)
	} else {
		c.ID = pick(g.Rand, "", sharedID)
	}
	f := &g.file
	f.Services = slices.DeleteFunc(f.Services, func(old serviceSpec) bool { return keyOf(old.id()) == keyOf(s.id()) || g.oneIn(3) })
	if !g.oneIn(4) {
		f.Services, c.ServiceID = append(f.Services, s), pick(g.Rand, "", g.spell(keyOf(s.id())))
	}
	g.identify(&c)
	f.Checks = slices.DeleteFunc(f.Checks, func(old checkSpec) bool {
		isDuplicate := keyOf(old.id()) == keyOf(c.id()) && c.ServiceID == ""
		return isDuplicate || old.ServiceID != "" || g.oneIn(2)
	})
	if g.oneIn(2) {
		f.Checks = append(f.Checks, c)
	}
	return string(f.text())
}

// setApart makes a check for a file differ from all that are registered through the API, if it has a timer. A reload that
// replaces an equal one may or may not restart that timer, since the request's token is a part of the definition.
func (c *checkSpec) setApart() {
	if len(c.timers()) > 0 || c.DeregisterCriticalServiceAfter != "" {
		c.Notes = "from a file"
	}
}

// RemoveNodeCheck returns a change that removes one of the node's checks, and reports whether there is any.
func (r Registry) RemoveNodeCheck() (Change, bool) {
	for _, id := range slices.Sorted(maps.Keys(r.Checks)) {
		if r.Checks[id].owner == "" {
			return r.Interpret("/v1/agent/check/deregister/"+url.PathEscape(r.Checks[id].CheckID), nil), true
		}
	}
	return Change{}, false
}

func (g *Generator) put(path string, body []byte) Change {
	return g.registry.Interpret("/v1/agent/"+path, body)
}

// Services have one of three IDs. With the second, files and URLs need escapes; the third is also a name.
const (
	plainID   = Prefix + "0"
	awkwardID = Prefix + "1/ü 1"
	namedID   = Prefix + "x"
)

// sharedID is the ID of a check that all owners use.
const sharedID = Prefix + "id"

func (g *Generator) serviceID() string { return g.spell(pick(g.Rand, plainID, awkwardID, namedID)) }

// spell returns an ID, sometimes in upper case after Prefix.
func (g *Generator) spell(id string) string {
	before, after, found := strings.Cut(id, Prefix)
	if !found || g.PlainIDs || !g.oneIn(3) {
		return id
	}
	return before + Prefix + strings.ToUpper(after)
}

// idFor returns the ID under which an owner registers a check that other owners may have too.
func (g *Generator) idFor(owner, id string) string {
	if g.PlainIDs && owner != "" {
		return id + "@" + owner
	}
	return g.spell(id)
}

// identify gives a check that is defined apart from its service its final ID.
func (g *Generator) identify(c *checkSpec) {
	if c.ID != "" {
		c.ID = g.idFor(c.ServiceID, c.ID)
	} else {
		c.Name = g.idFor(c.ServiceID, c.Name)
	}
}

func serviceName(rng *rand.Rand) string { return pick(rng, namedID, Prefix+"y") }

// checkID returns the ID of an existing check, or one that no check has, as a part of a path.
func (g *Generator) checkID() string {
	return url.PathEscape(g.spell(pick(g.Rand, append(slices.Sorted(maps.Keys(g.registry.Checks)), Prefix+"missing")...)))
}

func (g *Generator) status() string { return pick(g.Rand, passing, passing, warning, critical) }

func (g *Generator) service() serviceSpec {
	r, id := g.Rand, g.serviceID()
	s := Service{
		Service: serviceName(r), Address: pick(r, "", "192.0.2.1", "2001:db8::1", "db.example.com"), Port: pick(r, 0, 1, 65535),
		Tags:    pick(r, nil, []string{"a"}, []string{"b", "a"}, []string{"a", "b"}),
		Meta:    pick(r, nil, map[string]string{"k": "v"}, map[string]string{"k": ""}),
		Weights: pick(r, weights{}, weights{3, 1}, weights{3, 0}),
		TaggedAddresses: pick(r, nil, nil, map[string]address{"lan_ipv4": {"192.0.2.2", 2}},
			map[string]address{"wan": {"192.0.2.3", 3}}),
	}
	if g.registry.hasService(id) && g.oneIn(2) {
		s = varied(r, g.registry.Services[keyOf(id)], s)
	}
	d := serviceSpec{
		ID: id, Name: s.Service, Address: s.Address, Port: s.Port, Tags: s.Tags, Meta: s.Meta, Weights: s.Weights,
		TaggedAddresses: s.TaggedAddresses,
	}
	switch {
	case g.oneIn(3):
		d.Ports = pick(r, []port{{"http", 80, true}}, []port{{"admin", 81, false}, {"http", 8080, true}}, []port{{"admin", 81, false}})
		d.Port = pick(r, 0, 0, d.Port)
	case g.Node != "" && d.Port == 0:
		d.placement = pick(r, placement{SocketPath: "/run/a.sock"}, placement{Locality: locality{"north", "a"}})
	}
	switch id {
	case plainID:
		d.EnableTagOverride, d.Tags = true, []string{"fixed"} // a full sync could undo a change of these tags
	case d.Name:
		d.ID = ""
	}
	for range r.IntN(3) {
		d.Checks = append(d.Checks, g.check())
	}
	return d
}

// varied returns a service with at most one field from another, so that an agent must notice a change in each field.
func varied(rng *rand.Rand, s, other Service) Service {
	pick(rng,
		func() {},
		func() { s.Service = other.Service },
		func() { s.Address = other.Address },
		func() { s.Port = other.Port },
		func() { s.Tags = other.Tags },
		func() { s.Meta = other.Meta },
		func() { s.Weights = other.Weights },
		func() { s.TaggedAddresses = other.TaggedAddresses },
	)()
	return s
}

func (g *Generator) check() checkSpec {
	r := g.Rand
	c := checkSpec{Name: pick(r, "", "", "probe"), Notes: pick(r, "", "note"), Status: pick(r, "", g.status())}
	switch g.serial++; {
	case g.Node == "" || g.oneIn(4):
		c.TTL = endlessTTL
	case g.oneIn(3):
		c.TTL = pick(r, "7s", "20s", "20s", "100s")
	default:
		g.addProbe(&c)
	}
	c.DeregisterCriticalServiceAfter = g.failureLimit()
	return c
}

// failureLimit returns a value of DeregisterCriticalServiceAfter, or "". There are TTLs and intervals on either side of each.
func (g *Generator) failureLimit() string {
	if g.Node == "" || !g.oneIn(3) {
		return ""
	}
	return pick(g.Rand, "1s", "1m", "75s")
}

// addProbe makes a check probe a service of package outside. Its name there is unique.
func (g *Generator) addProbe(c *checkSpec) {
	r, name := g.Rand, fmt.Sprint("p", g.serial)
	kind := pick(r, "http", pick(r, outside.Kinds()...), pick(r, outside.Kinds()...))
	useTLS := kind != "udp" && kind != "script" && g.oneIn(5)
	address := outside.Address(kind, useTLS)
	c.Interval, c.Timeout, c.TLSSkipVerify = pick(r, "2s", "3s"), pick(r, "300ms", "700ms"), useTLS
	switch kind {
	case "tcp":
		c.TCP, c.TCPUseTLS, c.TLSSkipVerify = address, useTLS, useTLS && g.oneIn(2)
	case "udp":
		c.UDP = address
	case "h2ping":
		c.H2PING, c.H2PingUseTLS = address, &useTLS
	case "grpc":
		c.GRPC, c.GRPCUseTLS = address+"/"+name, useTLS
	case "script":
		c.Args = append([]string{outside.ProbeCommand, name}, pick(r, nil, []string{"two words", "$HOME"})...)
	case "http":
		if c.HTTP = "http://"; useTLS {
			c.HTTP, c.TLSServerName = "https://", pick(r, "", "web.example.com")
		}
		c.HTTP += address + "/" + name + pick(r, "", "?a=b%20c", "?author=a&token="+secret)
		c.Method, c.DisableRedirects, c.OutputMaxSize = pick(r, "", "", "POST", "PUT"), g.oneIn(3), pick(r, 0, 0, 4)
		c.Body = pick(r, "", "ping")
		c.Header = pick(r, nil, map[string][]string{"x-probe": {"1", "2"}}, map[string][]string{"host": {"vhost"}, "accept": {"a/b"}})
	}
	if c.probeName() != "" && g.oneIn(6) {
		c.Interval = "3m"
	}
	if c.probeName() != "" && g.oneIn(2) {
		c.SuccessBeforePassing, c.FailuresBeforeCritical = r.IntN(4), r.IntN(4)
		c.FailuresBeforeWarning = r.IntN(c.FailuresBeforeCritical + 1)
	}
}

func (g *Generator) addService() Change {
	s := g.service()
	if len(s.Checks) > 0 && g.oneIn(5) {
		s.Checks[0].CheckID = g.idFor(s.id(), sharedID) // which may belong to another service or the node
	}
	if len(s.Checks) > 0 && g.oneIn(2) {
		s.Check, s.Checks = &s.Checks[0], s.Checks[1:]
	}
	if g.oneIn(10) {
		pick(g.Rand,
			func() { s.ID, s.Name = s.id(), "" },
			func() { s.Address = "0.0.0.0" },
			func() { s.Port = 65536 },
			func() { s.Weights = weights{0, 1} },
			func() { s.Meta = map[string]string{pick(g.Rand, "consul-k", "bad key"): "v"} },
			func() { s.Checks = append(s.Checks, checkSpec{TTL: endlessTTL, Status: "fine"}) },
		)()
	}
	const replace = "?replace-existing-checks="
	g.last = g.put("service/register"+pick(g.Rand, "", replace, replace+"true", replace+"false"), marshal(s))
	return g.last
}

func (g *Generator) removeService() Change {
	return g.put("service/deregister/"+url.PathEscape(g.serviceID()), nil)
}

func (g *Generator) addCheck() Change {
	c := g.check()
	c.ID, c.Name = pick(g.Rand, "", sharedID), Prefix+pick(g.Rand, "disk", "load")
	switch {
	case g.oneIn(8):
		c = pick(g.Rand, checkSpec{ID: c.Name, TTL: endlessTTL}, checkSpec{Name: c.Name, TTL: endlessTTL, Status: "fine"},
			checkSpec{Name: c.Name})
	case g.Node != "" && g.oneIn(4): // there is one alias at most, so none is part of a cycle
		c = checkSpec{Name: Prefix + "alias", ServiceID: namedID, AliasService: plainID, AliasNode: pick(g.Rand, "", g.Node)}
		if c.AliasNode == "" { // the model does not know for how long the catalog shows a failure
			c.DeregisterCriticalServiceAfter = g.failureLimit()
		}
	case !g.NodeChecks || !g.oneIn(3):
		c.ServiceID = g.serviceID()
	}
	g.identify(&c)
	g.last = g.put("check/register", marshal(c))
	return g.last
}

func (g *Generator) removeCheck() Change { return g.put("check/deregister/"+g.checkID(), nil) }

func (g *Generator) update() Change {
	next := result{Status: g.status(), Output: pick(g.Rand, "", "fine", "two\nlines & more")}
	if g.oneIn(2) {
		verb := map[string]string{passing: "pass", warning: "warn", critical: "fail"}[next.Status]
		return g.put(fmt.Sprintf("check/%s/%s?note=%s", verb, g.checkID(), url.QueryEscape(next.Output)), nil)
	}
	c := g.put("check/update/"+g.checkID(), marshal(next))
	if next.Status = pick(g.Rand, "", maintenance); c.updated != "" && g.oneIn(10) {
		return g.registry.Interpret(c.Path, marshal(next))
	}
	return c
}

func (g *Generator) maintenance() Change {
	path, on := "service/maintenance/"+url.PathEscape(g.serviceID()), g.oneIn(2)
	if g.oneIn(2) && !g.registry.LeavesNodeMaintenance {
		path, on = "maintenance", g.NodeChecks && g.oneIn(3)
	}
	if g.oneIn(10) {
		return g.put(path+pick(g.Rand, "", "?enable=perhaps"), nil)
	}
	return g.put(fmt.Sprintf("%s?enable=%t&reason=%s", path, on, pick(g.Rand, "", "upgrade", "repair")), nil)
}
