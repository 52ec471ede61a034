package agentmodel

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
)

const (
	marker             = "own-" // is part of the IDs of the model's services and checks
	nodeMaintenance    = "_node_maintenance"
	serviceMaintenance = "_service_maintenance:"
	endlessTTL         = "87600h"
)

// A Change is a PUT request with its expected status and effect.
type Change struct {
	Path   string
	Body   []byte
	Status int
	// Delayed is the ID of a check of which only the output changes, so that the catalog may get it late.
	Delayed string

	after   Registry
	updated string // the ID of the check that gets a result
}

func (c Change) String() string {
	if len(c.Body) == 0 {
		return "PUT " + c.Path
	}
	return fmt.Sprintf("PUT %s %s", c.Path, c.Body)
}

// object is a JSON object.
type object = map[string]any

// generator builds one change. It applies the effect to the registry Change.after.
type generator struct {
	Change
	rng        *rand.Rand
	nodeChecks bool
}

func pick[T any](rng *rand.Rand, values ...T) T { return values[rng.IntN(len(values))] }

// Next returns a random change, valid or not. Only with nodeChecks may it add a check or the maintenance mode of the
// node, which affect the health of others' services.
func (m *Model) Next(rng *rand.Rand, nodeChecks bool) Change {
	g := &generator{Change{after: m.clone()}, rng, nodeChecks}
	pick(rng, g.addService, g.addService, g.addService, g.removeService, g.addCheck, g.addCheck, g.removeCheck,
		g.update, g.update, g.update, g.serviceMaintenance, g.nodeMaintenance)()
	g.after.link()
	return g.Change
}

// RemoveNodeCheck returns a change that removes one of the node's checks, and reports whether there is any.
func (m *Model) RemoveNodeCheck() (Change, bool) {
	for _, id := range slices.Sorted(maps.Keys(m.Checks)) {
		if m.Checks[id].ServiceID == "" {
			g := &generator{Change: Change{after: m.clone()}}
			g.deregisterCheck(id)
			return g.Change, true
		}
	}
	return Change{}, false
}

// put sets the request, and reports whether its status is 200.
func (g *generator) put(status int, path string, body object) bool {
	g.Path, g.Status = "/v1/agent/"+path, status
	if body != nil {
		g.Body, _ = json.Marshal(body) // all values are plain data
	}
	return status == http.StatusOK
}

// found returns the status of a valid request for an object.
func found(exists bool) int {
	if exists {
		return http.StatusOK
	}
	return http.StatusNotFound
}

func (g *generator) oneIn(n int) bool { return g.rng.IntN(n) == 0 }

// Services have one of three IDs. With the second, files and URLs need escapes; the third is also a name.
const (
	plainID   = marker + "0"
	awkwardID = marker + "1/ü 1"
	namedID   = marker + "x"
)

func serviceID(rng *rand.Rand) string { return pick(rng, plainID, awkwardID, namedID) }

func serviceName(rng *rand.Rand) string { return pick(rng, namedID, marker+"y") }

// checkID returns the ID of an existing check, or one that no check has.
func (g *generator) checkID() string {
	return pick(g.rng, append(slices.Sorted(maps.Keys(g.after.Checks)), marker+"missing")...)
}

func (g *generator) status() string { return pick(g.rng, passing, passing, warning, critical) }

func (g *generator) addService() {
	r, id := g.rng, serviceID(g.rng)
	s := Service{
		Service: serviceName(r), Address: pick(r, "", "192.0.2.1", "2001:db8::1", "db.example.com"), Port: pick(r, 0, 1, 65535),
		Tags:    pick(r, nil, []string{"a"}, []string{"b", "a"}, []string{"a", "b"}),
		Meta:    pick(r, nil, map[string]string{"k": "v"}, map[string]string{"k": ""}),
		Weights: pick(r, weights{1, 1}, weights{3, 1}, weights{3, 0}),
		TaggedAddresses: pick(r, nil, nil, map[string]address{"lan_ipv4": {"192.0.2.2", 2}},
			map[string]address{"wan": {"192.0.2.3", 3}}),
	}
	if g.after.hasService(id) && g.oneIn(2) {
		s = varied(r, g.after.Services[id], s)
	}
	if id == plainID {
		s.EnableTagOverride, s.Tags = true, []string{"fixed"} // a full sync could undo a change of these tags
	}
	body := object{
		"ID": id, "Name": s.Service, "Address": s.Address, "Port": s.Port, "Tags": s.Tags, "Meta": s.Meta,
		"TaggedAddresses": s.TaggedAddresses, "EnableTagOverride": s.EnableTagOverride,
	}
	if s.Weights != (weights{1, 1}) {
		body["Weights"] = s.Weights
	}
	if id == s.Service {
		delete(body, "ID")
	}
	if g.oneIn(10) {
		maps.Copy(body, pick(r, object{"Name": ""}, object{"Address": "0.0.0.0"}, object{"Port": 65536},
			object{"Weights": weights{0, 1}}, object{"Meta": object{"consul-k": "v"}}, object{"Meta": object{"bad key": "v"}},
			object{"Checks": []object{{"TTL": endlessTTL}, {"TTL": endlessTTL, "Status": "fine"}}}))
		g.put(http.StatusBadRequest, "service/register?replace-existing-checks", body)
		return
	}
	s.TaggedAddresses = withDefaultAddresses(s)
	g.after.Services[id] = s
	named := g.embedChecks(id, body)
	query := pick(r, "", "=false", "=true", "=")
	if query == "=true" || query == "=" {
		maps.DeleteFunc(g.after.Checks, func(checkID string, c Check) bool { return c.ServiceID == id && !named[checkID] })
	}
	if query != "" {
		query = "?replace-existing-checks" + query
	}
	g.put(http.StatusOK, "service/register"+query, body)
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

// withDefaultAddresses returns the tagged addresses of a service. Its IP address is the default of those of its family.
func withDefaultAddresses(s Service) map[string]address {
	all := map[string]address{}
	if ip, err := netip.ParseAddr(s.Address); err == nil {
		family := "_ipv6"
		if ip.Is4() {
			family = "_ipv4"
		}
		all["lan"+family], all["wan"+family] = address{s.Address, s.Port}, address{s.Address, s.Port}
	}
	maps.Copy(all, s.TaggedAddresses)
	return all
}

// embedChecks adds checks to the registration of a service, and returns their IDs.
func (g *generator) embedChecks(service string, body object) map[string]bool {
	named := map[string]bool{}
	var list []object
	for i, n := 0, g.rng.IntN(3); i < n; i++ {
		id, status := "service:"+service, pick(g.rng, "", g.status())
		if n > 1 {
			id += fmt.Sprint(":", i+1)
		}
		d := definition{Name: pick(g.rng, "", "", "probe"), Notes: pick(g.rng, "", "note"), ServiceID: service, Type: "ttl"}
		c := object{"TTL": endlessTTL, "Name": d.Name, "Notes": d.Notes, "Status": status}
		if i == 0 && g.oneIn(5) {
			id = marker + "id" // which may belong to another service or the node
			c["CheckID"] = id
		}
		if i == 0 && g.oneIn(2) {
			body["Check"] = c
		} else {
			list = append(list, c)
		}
		d.Name = cmp.Or(d.Name, "Service '"+g.after.Services[service].Service+"' check")
		g.define(id, d, status)
		named[id] = true
	}
	body["Checks"] = list
	return named
}

// define adds or replaces a check. An existing check keeps its result.
func (g *generator) define(id string, d definition, initial string) {
	g.after.Checks[id] = Check{
		definition: d, result: cmp.Or(g.after.Checks[id].result, result{Status: cmp.Or(initial, critical)}),
	}
}

func (g *generator) removeService() {
	if id := serviceID(g.rng); g.put(found(g.after.hasService(id)), "service/deregister/"+url.PathEscape(id), nil) {
		delete(g.after.Services, id)
		maps.DeleteFunc(g.after.Checks, func(_ string, c Check) bool { return c.ServiceID == id })
	}
}

func (g *generator) addCheck() {
	id, status := pick(g.rng, "", marker+"id"), pick(g.rng, "", g.status())
	d := definition{Name: marker + pick(g.rng, "disk", "load"), Notes: pick(g.rng, "", "note"), Type: "ttl"}
	if !g.nodeChecks || !g.oneIn(3) {
		d.ServiceID = serviceID(g.rng)
	}
	body := object{"ID": id, "Name": d.Name, "Notes": d.Notes, "ServiceID": d.ServiceID, "TTL": endlessTTL, "Status": status}
	if g.oneIn(8) {
		delete(body, "ServiceID")
		maps.Copy(body, pick(g.rng, object{"Name": ""}, object{"Status": "fine"}, object{"TTL": ""}))
		g.put(http.StatusBadRequest, "check/register", body)
	} else if g.put(found(d.ServiceID == "" || g.after.hasService(d.ServiceID)), "check/register", body) {
		g.define(cmp.Or(id, d.Name), d, status)
	}
}

func (g *generator) removeCheck() { g.deregisterCheck(g.checkID()) }

func (g *generator) deregisterCheck(id string) {
	g.put(found(g.after.hasCheck(id)), "check/deregister/"+url.PathEscape(id), nil)
	delete(g.after.Checks, id)
}

// update sets the result of a TTL check.
func (g *generator) update() {
	id := g.checkID()
	c, next := g.after.Checks[id], result{g.status(), pick(g.rng, "", "fine", "two\nlines & more")}
	status := found(g.after.hasCheck(id))
	if c.Type == maintenance {
		status = http.StatusInternalServerError
	}
	path, body := "check/update/"+url.PathEscape(id), object{"Status": next.Status, "Output": next.Output}
	if g.oneIn(2) {
		verb := map[string]string{passing: "pass", warning: "warn", critical: "fail"}[next.Status]
		path, body = fmt.Sprintf("check/%s/%s?note=%s", verb, url.PathEscape(id), url.QueryEscape(next.Output)), nil
	} else if status == http.StatusOK && g.oneIn(10) {
		body["Status"], status = pick(g.rng, "", maintenance), http.StatusBadRequest
	}
	if !g.put(status, path, body) {
		return
	}
	if next.Status == c.Status && next.Output != c.Output {
		g.Delayed = id
	}
	c.result = next
	g.after.Checks[id], g.updated = c, id
}

func (g *generator) serviceMaintenance() {
	id := serviceID(g.rng)
	g.setMaintenance(g.oneIn(2), "service/maintenance/"+url.PathEscape(id), serviceMaintenance+id,
		definition{Name: "Service Maintenance Mode", ServiceID: id})
}

func (g *generator) nodeMaintenance() {
	g.setMaintenance(g.nodeChecks && g.oneIn(3), "maintenance", nodeMaintenance, definition{Name: "Node Maintenance Mode"})
}

// setMaintenance turns a maintenance mode on or off. Turning it on again keeps the first reason.
func (g *generator) setMaintenance(on bool, path, id string, d definition) {
	reason, subject := pick(g.rng, "", "upgrade", "repair"), "node"
	if d.ServiceID != "" {
		subject = "service"
	}
	d.Type = maintenance
	d.Notes = cmp.Or(reason,
		"Maintenance mode is enabled for this "+subject+", but no reason was provided. This is a default message.")
	status := found(d.ServiceID == "" || g.after.hasService(d.ServiceID))
	switch {
	case g.oneIn(10):
		g.put(http.StatusBadRequest, path+pick(g.rng, "", "?enable=perhaps"), nil)
	case !g.put(status, fmt.Sprintf("%s?enable=%t&reason=%s", path, on, reason), nil):
	case !on:
		delete(g.after.Checks, id)
	case !g.after.hasCheck(id):
		g.define(id, d, critical)
	}
}
