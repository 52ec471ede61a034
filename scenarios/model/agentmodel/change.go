package agentmodel

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/netip"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

const (
	nodeMaintenance    = "_node_maintenance"
	serviceMaintenance = "_service_maintenance:"
	renamedNodeCheck   = "node:" // see withOwnCheckIDs
)

// A Change is a PUT request with its expected status and effect.
type Change struct {
	Path   string
	Body   []byte
	Status int
	// Delayed is the key of a check of which only the output changes, so that the catalog may get it late.
	Delayed string

	after      Registry
	updated    string   // the key of the check that gets a result
	registered []string // the keys of the checks that it defines
}

func (c Change) String() string {
	if len(c.Body) == 0 {
		return "PUT " + c.Path
	}
	return fmt.Sprintf("PUT %s %s", c.Path, c.Body)
}

// Interpret predicts a PUT request. Its Status is 0 if the model does not describe it.
func (r Registry) Interpret(target string, body []byte) Change {
	c := Change{Path: target, Body: body, after: r.clone()}
	if u, err := url.Parse(target); err == nil && concernsOwn(u.Path, body) {
		c.Status = c.apply(strings.TrimPrefix(u.Path, "/v1/agent/"), u.Query())
	}
	c.after.link()
	return c
}

// concernsOwn reports whether a PUT request is about the node, or about a service or check of the model.
func concernsOwn(path string, body []byte) bool {
	kind, rest, _ := strings.Cut(strings.TrimPrefix(path, "/v1/agent/"), "/")
	if verb, id, _ := strings.Cut(rest, "/"); verb != "register" {
		return kind == "maintenance" || isOwn(id)
	}
	var subject struct{ ID, Name string }
	if json.Unmarshal(body, &subject) != nil || subject.Name == "" {
		return true // it is refused, whoever sends it
	}
	return isOwn(cmp.Or(subject.ID, subject.Name))
}

// apply applies the request to c.after, and returns its status.
func (c *Change) apply(path string, q url.Values) int {
	r := c.after
	kind, rest, _ := strings.Cut(path, "/")
	verb, spelled, _ := strings.Cut(rest, "/")
	id := keyOf(spelled)
	switch kind + " " + verb {
	case "service register":
		var s serviceSpec
		if json.Unmarshal(c.Body, &s) != nil || !s.valid() {
			return http.StatusBadRequest
		}
		const replace = "replace-existing-checks"
		c.registered = r.addService(s, q.Has(replace) && q.Get(replace) != "false")
		r.respellSaved(s.id())
		return http.StatusOK
	case "check register":
		var s checkSpec
		if json.Unmarshal(c.Body, &s) != nil || !s.valid() || s.Name == "" {
			return http.StatusBadRequest
		}
		if !r.addCheck(s) {
			return http.StatusNotFound
		}
		c.registered = []string{keyOf(s.id())}
		return http.StatusOK
	case "service deregister":
		defer r.removeService(id)
		return found(r.hasService(id))
	case "check deregister":
		defer delete(r.Checks, id)
		return found(r.hasCheck(id))
	case "check pass", "check warn", "check fail":
		status := map[string]string{"pass": passing, "warn": warning, "fail": critical}[verb]
		return c.update(id, result{Status: status, Output: q.Get("note")})
	case "check update":
		var next result
		if json.Unmarshal(c.Body, &next) != nil || !isStatus(next.Status) {
			return http.StatusBadRequest
		}
		return c.update(id, next)
	case "service maintenance":
		checkID := serviceMaintenance + r.Services[id].ID
		return r.setMaintenance(q, "service", checkSpec{ID: checkID, Name: "Service Maintenance Mode", ServiceID: id})
	case "maintenance ":
		return r.setMaintenance(q, "node", checkSpec{ID: nodeMaintenance, Name: "Node Maintenance Mode"})
	}
	return 0
}

// found returns the status of a valid request for an object.
func found(exists bool) int {
	if exists {
		return http.StatusOK
	}
	return http.StatusNotFound
}

// respellSaved records that a request has registered a service, which saves its checks again if they spell its ID otherwise.
func (r Registry) respellSaved(serviceID string) {
	for id, c := range r.Checks {
		if c.owner == keyOf(serviceID) && c.saved.serviceID != serviceID {
			c.saved = savedCheck{serviceID, c.spec}
			r.Checks[id] = c
		}
	}
}

// addService adds or replaces a service, and returns the keys of the checks in its definition.
func (r Registry) addService(d serviceSpec, removeOtherChecks bool) (checks []string) {
	id := keyOf(d.id())
	s := Service{
		ID: d.id(), Service: d.Name, Address: d.Address, Port: d.Port, Tags: d.Tags, Meta: d.Meta,
		Weights:         cmp.Or(d.Weights, weights{1, 1}),
		TaggedAddresses: d.TaggedAddresses, EnableTagOverride: d.EnableTagOverride, placement: d.placement,
	}
	if s.Port == 0 && s.defaultPort() != 0 {
		s.earlier = new(s)
		s.earlier.TaggedAddresses = withDefaultAddresses(s)
		s.Port = s.defaultPort()
	}
	s.TaggedAddresses = withDefaultAddresses(s)
	r.Services[id] = s
	for i, c := range d.allChecks() {
		c.ID, c.CheckID = cmp.Or(c.CheckID, d.defaultCheckID(i)), ""
		c.Name = cmp.Or(c.Name, "Service '"+d.Name+"' check")
		c.ServiceID = id
		r.addCheck(c)
		checks = append(checks, keyOf(c.ID))
	}
	maps.DeleteFunc(r.Checks, func(checkID string, c Check) bool {
		return removeOtherChecks && c.owner == id && !slices.Contains(checks, checkID)
	})
	return checks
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

// addCheck adds or replaces a check, unless its service is missing. An existing check keeps its result unless it changes its
// owner, and an unchanged one keeps running.
func (r Registry) addCheck(s checkSpec) (added bool) {
	if s.ServiceID != "" && !r.hasService(s.ServiceID) {
		return false
	}
	s.ServiceID = keyOf(s.ServiceID)
	old := r.Checks[keyOf(s.id())]
	if old.owner != s.ServiceID {
		old = Check{}
	}
	c := Check{
		definition: definition{s.id(), s.Name, s.Notes, s.kind(), s.ServiceID},
		result:     cmp.Or(old.result, result{Status: cmp.Or(s.Status, critical)}), spec: &s,
		failing: old.failing, saved: savedCheck{r.Services[s.ServiceID].ID, &s},
	}
	if reflect.DeepEqual(old.spec, c.spec) {
		c.run = old.run
	}
	r.Checks[keyOf(s.id())] = c
	return true
}

func (r Registry) removeService(id string) {
	delete(r.Services, id)
	maps.DeleteFunc(r.Checks, func(_ string, c Check) bool { return c.owner == id })
}

// update sets the result of a TTL check.
func (c *Change) update(id string, next result) int {
	check, exists := c.after.Checks[id]
	switch {
	case !exists:
		return http.StatusNotFound
	case check.Type != "ttl":
		return http.StatusInternalServerError
	case next.Status == check.Status && next.Output != check.Output:
		c.Delayed = id
	}
	check.result = next
	c.after.Checks[id], c.updated = check, id
	return http.StatusOK
}

// setMaintenance turns a maintenance mode on or off. Turning it on again keeps the first reason.
func (r Registry) setMaintenance(q url.Values, subject string, s checkSpec) int {
	s.Notes = cmp.Or(q.Get("reason"),
		"Maintenance mode is enabled for this "+subject+", but no reason was provided. This is a default message.")
	switch on, err := strconv.ParseBool(q.Get("enable")); {
	case err != nil:
		return http.StatusBadRequest
	case s.ServiceID != "" && !r.hasService(s.ServiceID):
		return http.StatusNotFound
	case !on:
		delete(r.Checks, keyOf(s.ID))
	case !r.hasCheck(s.ID):
		r.addCheck(s)
	}
	return http.StatusOK
}
