package audit

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/sim"
)

var registrationsAudit = Audit{
	Name: "registrations", Needs: needsAgents, MaxDuration: 50 * time.Second, run: auditRegistrations,
	Checks: "after each of 240 random changes of an agent's services, checks, TTL results and maintenance modes, agent " +
		"and catalog match a model, also after a stop, a kill and a power failure",
}

const (
	auditedAgent = "a1"
	stopTimeout  = 10 * time.Second
	auditPrefix  = "own-" // marks the services and checks that the audit registers
	endlessTTL   = "87600h"
)

// modelService and modelCheck hold the fields of a service and a check that the model predicts.
type (
	modelService struct {
		Name, Address string
		Port          int
		Tags          []string
		Meta          map[string]string
		Weights       api.AgentWeights
	}
	modelCheck struct {
		Name, Notes, ServiceID, ServiceName, Type string
		checkResult
	}
	checkResult struct{ Status, Output string }
)

// registry is a sequential model of the registrations of one agent, by ID (Consul: "Agent HTTP API").
type registry struct {
	*auditor
	services map[string]modelService
	checks   map[string]modelCheck
	updates  map[string]checkResult // the last update of each TTL check, which survives a stop or a kill
}

func auditRegistrations(a *auditor) {
	r := &registry{a, map[string]modelService{}, map[string]modelCheck{}, map[string]checkResult{}}
	changes := []func(){
		r.addService, r.addService, r.addService, r.removeService, r.addCheck, r.addCheck, r.removeCheck,
		r.update, r.update, r.update, r.serviceMaintenance, r.nodeMaintenance,
	}
	for round := range 6 {
		for range 40 {
			oneOf(a, changes...)()
			r.compare(r.readAgent, "agent")
			r.compare(r.readCatalog, "catalog") // an acknowledged change is already in the catalog
			r.compareHealth()
			a.sleep(50 * time.Millisecond)
		}
		r.restartAgent(round % 3)
	}
	// A critical node check that remained would make the agent's other services unhealthy.
	for _, id := range slices.Sorted(maps.Keys(r.checks)) {
		r.change(true, "check/deregister/"+id, nil)
	}
}

func oneOf[T any](a *auditor, items ...T) T { return items[a.rng.IntN(len(items))] }

func (r *registry) serviceID() string { return fmt.Sprint(auditPrefix, r.rng.IntN(3)) }

func (r *registry) status() string {
	return oneOf(r.auditor, api.HealthPassing, api.HealthPassing, api.HealthWarning, api.HealthCritical)
}

// checkID picks the ID of an existing check, or an ID that no check has.
func (r *registry) checkID() string {
	return oneOf(r.auditor, append(slices.Sorted(maps.Keys(r.checks)), auditPrefix+"check")...)
}

// change sends a change, expects 200 if its object exists and 404 if not, and returns exists.
func (r *registry) change(exists bool, path string, body any) bool {
	status := http.StatusNotFound
	if exists {
		status = http.StatusOK
	}
	r.expect(status, auditedAgent, "PUT /v1/agent/"+path, body)
	return exists
}

func (r *registry) hasService(id string) bool { return r.services[id].Name != "" }

func (r *registry) addService() {
	a := r.auditor
	d := api.AgentServiceRegistration{
		ID: r.serviceID(), Name: auditPrefix + oneOf(a, "x", "y"), Address: oneOf(a, "", "192.0.2.1", "2001:db8::1"),
		Port: oneOf(a, 1, 2), Tags: oneOf(a, nil, []string{"a"}), Meta: oneOf(a, nil, map[string]string{"k": "v"}),
		Weights: oneOf(a, nil, &api.AgentWeights{Passing: 3, Warning: 2}),
	}
	keep := map[string]bool{}
	for i, n := 0, r.rng.IntN(3); i < n; i++ {
		c := &api.AgentServiceCheck{TTL: endlessTTL, Status: oneOf(a, "", r.status()), Notes: oneOf(a, "", "note")}
		id := "service:" + d.ID
		if n > 1 {
			id += fmt.Sprint(":", i+1)
		}
		d.Checks, keep[id] = append(d.Checks, c), true
		r.setCheck(id, modelCheck{Name: "Service '" + d.Name + "' check", Notes: c.Notes, ServiceID: d.ID, Type: "ttl"},
			c.Status)
	}
	replace := oneOf(a, true, false)
	r.change(true, fmt.Sprint("service/register?replace-existing-checks=", replace), d)
	r.services[d.ID] = modelService{d.Name, d.Address, d.Port, d.Tags, d.Meta,
		*cmp.Or(d.Weights, &api.AgentWeights{Passing: 1, Warning: 1})}
	r.dropChecks(func(id string, c modelCheck) bool { return replace && c.ServiceID == d.ID && !keep[id] })
}

// setCheck defines a check. An existing check keeps its result.
func (r *registry) setCheck(id string, c modelCheck, initial string) {
	c.checkResult = cmp.Or(r.checks[id].checkResult, checkResult{Status: cmp.Or(initial, api.HealthCritical)})
	r.checks[id] = c
}

func (r *registry) dropChecks(drop func(id string, c modelCheck) bool) {
	maps.DeleteFunc(r.checks, drop)
	maps.DeleteFunc(r.updates, func(id string, _ checkResult) bool { return r.checks[id].Name == "" })
}

func (r *registry) dropCheck(id string) {
	r.dropChecks(func(other string, _ modelCheck) bool { return other == id })
}

func (r *registry) removeService() {
	if id := r.serviceID(); r.change(r.hasService(id), "service/deregister/"+id, nil) {
		delete(r.services, id)
		r.dropChecks(func(_ string, c modelCheck) bool { return c.ServiceID == id })
	}
}

func (r *registry) addCheck() {
	a := r.auditor
	d := api.AgentCheckRegistration{
		ID: oneOf(a, "", auditPrefix+"id"), Name: auditPrefix + oneOf(a, "disk", "load"), Notes: oneOf(a, "", "note"),
		ServiceID:         oneOf(a, "", r.serviceID()),
		AgentServiceCheck: api.AgentServiceCheck{TTL: endlessTTL, Status: oneOf(a, "", r.status())},
	}
	if invalid := d; r.rng.IntN(6) == 0 {
		oneOf(a, func() { invalid.Name = "" }, func() { invalid.Status = "fine" }, func() { invalid.TTL = "" })()
		invalid.ServiceID = ""
		r.expect(http.StatusBadRequest, auditedAgent, "PUT /v1/agent/check/register", invalid)
		return
	}
	if r.change(d.ServiceID == "" || r.hasService(d.ServiceID), "check/register", d) {
		r.setCheck(cmp.Or(d.ID, d.Name), modelCheck{Name: d.Name, Notes: d.Notes, ServiceID: d.ServiceID, Type: "ttl"},
			d.Status)
	}
}

func (r *registry) removeCheck() {
	if id := r.checkID(); r.change(r.checks[id].Name != "", "check/deregister/"+id, nil) {
		r.dropCheck(id)
	}
}

func (r *registry) update() { r.updateCheck(r.checkID()) }

// updateCheck sends a TTL update. It changes the output only together with the status, since the agent defers
// syncing a change of the output alone.
func (r *registry) updateCheck(id string) {
	c, result := r.checks[id], checkResult{Status: r.status()}
	if result.Output = fmt.Sprint("result ", r.rng.IntN(100)); result.Status == c.Status {
		result.Output = c.Output
	}
	if c.Type == "maintenance" {
		r.expect(http.StatusInternalServerError, auditedAgent, "PUT /v1/agent/check/update/"+id, result)
	} else if r.change(c.Name != "", "check/update/"+id, result) {
		c.checkResult = result
		r.checks[id], r.updates[id] = c, result
	}
}

func (r *registry) serviceMaintenance() {
	id := r.serviceID()
	r.changeMaintenance(r.hasService(id), "service/maintenance/"+id, api.ServiceMaintPrefix+id,
		modelCheck{Name: "Service Maintenance Mode", ServiceID: id})
}

func (r *registry) nodeMaintenance() {
	r.changeMaintenance(true, "maintenance", api.NodeMaint, modelCheck{Name: "Node Maintenance Mode"})
}

// changeMaintenance turns a maintenance mode on or off, at random. Turning it on again keeps the first reason.
func (r *registry) changeMaintenance(exists bool, path, id string, c modelCheck) {
	on := r.rng.IntN(3) == 0
	c.Notes, c.Type = oneOf(r.auditor, "upgrade", "repair"), "maintenance"
	switch {
	case !r.change(exists, fmt.Sprintf("%s?enable=%t&reason=%s", path, on, c.Notes), nil):
	case !on:
		r.dropCheck(id)
	case r.checks[id].Name == "":
		r.setCheck(id, c, api.HealthCritical)
	}
}

// restartAgent restarts the agent after an orderly stop (mode 0), a kill (1) or a power failure (2). A check then
// has the result of its last update, or is critical if it had none. A power failure may lose updates.
func (r *registry) restartAgent(mode int) {
	const powerFailure = 2
	r.restart(auditedAgent, []func(*sim.Node){
		func(n *sim.Node) { r.equal("error of an orderly stop", n.Stop(stopTimeout), nil) },
		(*sim.Node).Kill,
		powerFailure: (*sim.Node).Crash,
	}[mode])
	_, found := r.readAgent()
	for _, id := range slices.Sorted(maps.Keys(r.checks)) {
		c := r.checks[id]
		c.checkResult = cmp.Or(r.updates[id], checkResult{Status: api.HealthCritical})
		uncertain := mode == powerFailure && c.Type == "ttl" // updates are not synced to disk
		if uncertain {
			c.checkResult = found[id].checkResult
		}
		r.checks[id] = c
		if uncertain {
			r.updateCheck(id)
		}
	}
	r.compare(r.readAgent, "restarted agent")
	r.within(auditTimeout, "the restarted agent is in sync", func() bool {
		agent := r.Agent(auditedAgent)
		return agent != nil && agent.Local().InSync()
	})
	r.compare(r.readCatalog, "catalog after a restart")
}

func (r *registry) compare(read func() (map[string]modelService, map[string]modelCheck), where string) {
	for id, c := range r.checks {
		c.ServiceName = r.services[c.ServiceID].Name
		r.checks[id] = c
	}
	services, checks := read()
	r.equal("services in the "+where, services, r.services)
	r.equal("checks in the "+where, checks, r.checks)
}

func (r *registry) readAgent() (map[string]modelService, map[string]modelCheck) {
	checks := fetch[map[string]api.HealthCheck](r.auditor, auditedAgent, "/v1/agent/checks")
	return toModel(fetch[map[string]api.AgentService](r.auditor, auditedAgent, "/v1/agent/services"),
		slices.Collect(maps.Values(checks)))
}

func (r *registry) readCatalog() (map[string]modelService, map[string]modelCheck) {
	return toModel(r.catalogServices(auditedAgent),
		fetch[[]api.HealthCheck](r.auditor, "s1", "/v1/health/node/"+auditedAgent))
}

func (a *auditor) catalogServices(node string) map[string]api.AgentService {
	return fetch[struct{ Services map[string]api.AgentService }](a, "s1", "/v1/catalog/node/"+node).Services
}

// toModel converts the audit's services and checks to the model's types, and omits all others.
func toModel(
	services map[string]api.AgentService, checks []api.HealthCheck,
) (map[string]modelService, map[string]modelCheck) {
	modelServices, modelChecks := map[string]modelService{}, map[string]modelCheck{}
	for id, s := range services {
		if strings.HasPrefix(id, auditPrefix) {
			modelServices[id] = modelService{s.Service, s.Address, s.Port, s.Tags, s.Meta, s.Weights}
		}
	}
	for _, c := range checks {
		if strings.Contains(c.CheckID, auditPrefix) || c.CheckID == api.NodeMaint {
			modelChecks[c.CheckID] = modelCheck{c.Name, c.Notes, c.ServiceID, c.ServiceName, c.Type,
				checkResult{c.Status, c.Output}}
		}
	}
	return modelServices, modelChecks
}

// compareHealth checks the status of a random service, which is the worst of its own checks and the node's.
func (r *registry) compareHealth() {
	id := r.serviceID()
	request := "GET /v1/agent/health/service/id/" + id
	if !r.hasService(id) {
		r.expect(http.StatusNotFound, auditedAgent, request, nil)
		return
	}
	var checks api.HealthChecks
	for checkID, c := range r.checks {
		if c.ServiceID == "" || c.ServiceID == id {
			checks = append(checks, &api.HealthCheck{CheckID: checkID, Status: c.Status})
		}
	}
	want := checks.AggregatedStatus()
	status := map[string]int{api.HealthPassing: http.StatusOK, api.HealthWarning: http.StatusTooManyRequests}[want]
	response := r.expect(cmp.Or(status, http.StatusServiceUnavailable), auditedAgent, request, nil)
	got := decode[api.AgentServiceChecksInfo](r.auditor, response)
	r.equal("status of "+id, got.AggregatedStatus, want)
	r.equal("number of checks of "+id, len(got.Checks), len(checks))
}
