package httpapi

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/api/definition"
	"tribune/impl/api/filter"
	"tribune/impl/api/names"
	"tribune/impl/base/fault"
	"tribune/impl/fsm/authz"
)

// Local is the agent's own services and checks.
type Local interface {
	AddService(d api.ServiceDefinition, replaceChecks bool) error
	RemoveService(id string) error
	AddCheck(api.CheckDefinition) error
	RemoveCheck(id string) error
	// Touch sets the status and output of a TTL check, and restarts its TTL.
	Touch(id, status, output string) error
	ServiceMaintenance(id string, on bool, reason, token string) error
	NodeMaintenance(on bool, reason, token string) error
	Services() []api.AgentService
	Checks() []api.HealthCheck
	Health(match func(api.AgentService) bool) []api.AgentServiceHealth
	// Changed returns a channel that is closed at the next change of a service or a check.
	Changed() <-chan struct{}
	// Flush waits until the catalog has received all changes except delayed check outputs, or an attempt has
	// failed. It gives up when the servers do not respond, after ten seconds, or when the context is done.
	Flush(context.Context)
}

// localAPI has the endpoints for the agent's own services and checks.
type localAPI struct {
	Local
	acls       *ACL
	queryTimes api.QueryTimes
}

// endpoints returns these handlers' entries in the routing table.
func (s localAPI) endpoints() []endpoint {
	get := []string{"GET"}
	put := []string{"PUT"}
	return []endpoint{
		{"/v1/agent/services", get, byHandler, s.services},
		{"/v1/agent/service/", get, byHandler, s.service},
		{"/v1/agent/service/register", put, byHandler, s.registerService},
		{"/v1/agent/service/deregister/", put, byHandler, s.deregisterService},
		{"/v1/agent/service/maintenance/", put, byHandler, s.serviceMaintenance},
		{"/v1/agent/maintenance", put, nodeWrite, s.nodeMaintenance},
		{"/v1/agent/checks", get, byHandler, s.checks},
		{"/v1/agent/check/register", put, byHandler, s.registerCheck},
		{"/v1/agent/check/deregister/", put, byHandler, s.deregisterCheck},
		{"/v1/agent/check/pass/", put, byHandler, s.setStatus("/v1/agent/check/pass/", api.HealthPassing)},
		{"/v1/agent/check/warn/", put, byHandler, s.setStatus("/v1/agent/check/warn/", api.HealthWarning)},
		{"/v1/agent/check/fail/", put, byHandler, s.setStatus("/v1/agent/check/fail/", api.HealthCritical)},
		{"/v1/agent/check/update/", put, byHandler, s.updateCheck},
		{"/v1/agent/health/service/id/", get, byHandler, s.healthByID},
		{"/v1/agent/health/service/name/", get, byHandler, s.healthByName},
	}
}

// decodeTree decodes a JSON body into the generic map that package definition parses.
func decodeTree(r *http.Request) (map[string]any, error) {
	var tree map[string]any
	err := decode(r, &tree)
	return tree, err
}

// flushAndRespond responds to a write request. If err is nil, it first waits for the sync to the catalog (Local.Flush).
func (s localAPI) flushAndRespond(w http.ResponseWriter, r *http.Request, err error) (any, error) {
	if err == nil {
		s.Flush(r.Context())
	}
	return respondEmpty(w, err)
}

// pathSuffix returns the part of the path after prefix, or an error if that part is empty.
func pathSuffix(r *http.Request, prefix, what string) (string, error) {
	id := strings.TrimPrefix(r.URL.Path, prefix)
	if id == "" {
		return "", fault.New(fault.Invalid, "Missing %s", what)
	}
	return id, nil
}

func (s localAPI) registerService(w http.ResponseWriter, r *http.Request) (any, error) {
	tree, err := decodeTree(r)
	if err != nil {
		return nil, err
	}
	mesh, err := extractMesh(tree)
	if err != nil {
		return nil, err
	}
	d, err := definition.Service(tree, definition.Body)
	if err != nil {
		return nil, fault.New(fault.Invalid, "Request decode failed: %w", err)
	}
	if err := checkDefinitionLimits(d); err != nil {
		return nil, err
	}
	mesh.applyTo(&d)
	q := r.URL.Query()
	if t := explicitToken(r, q); t != "" && d.Token == "" {
		d.Token = t
	}
	replace, err := boolParameter(q, "replace-existing-checks")
	if err != nil {
		return nil, err
	}
	if err := authorizeRegistration(s.acls, r, RegistrationPermissions.MayAddService, d); err != nil {
		return nil, err
	}
	return s.flushAndRespond(w, r, s.AddService(d, replace))
}

// boolParameter reads a parameter that is true, false or present without a value.
func boolParameter(q url.Values, name string) (bool, error) {
	if !q.Has(name) || q.Get(name) == "" {
		return q.Has(name), nil
	}
	v, err := strconv.ParseBool(q.Get(name))
	if err != nil {
		return false, fault.New(fault.Invalid, "Invalid value for %s: %q", name, q.Get(name))
	}
	return v, nil
}

func (s localAPI) deregisterService(w http.ResponseWriter, r *http.Request) (any, error) {
	id := strings.TrimPrefix(r.URL.Path, "/v1/agent/service/deregister/")
	if err := authorizeRegistration(s.acls, r, RegistrationPermissions.MayChangeService, id); err != nil {
		return nil, err
	}
	return s.flushAndRespond(w, r, s.RemoveService(id))
}

// maintenanceParameters reads the parameters of the two endpoints for maintenance.
func maintenanceParameters(r *http.Request) (on bool, reason, secret string, err error) {
	q := r.URL.Query()
	if !q.Has("enable") {
		return false, "", "", fault.New(fault.Invalid, "Missing value for enable")
	}
	if on, err = strconv.ParseBool(q.Get("enable")); err != nil {
		return false, "", "", fault.New(fault.Invalid, "Invalid value for enable: %q", q.Get("enable"))
	}
	return on, q.Get("reason"), explicitToken(r, q), nil
}

func (s localAPI) serviceMaintenance(w http.ResponseWriter, r *http.Request) (any, error) {
	id, err := pathSuffix(r, "/v1/agent/service/maintenance/", "service ID")
	if err != nil {
		return nil, err
	}
	on, reason, secret, err := maintenanceParameters(r)
	if err != nil {
		return nil, err
	}
	if err := authorizeRegistration(s.acls, r, RegistrationPermissions.MayChangeService, id); err != nil {
		return nil, err
	}
	return s.respondToMaintenance(w, r, s.ServiceMaintenance(id, on, reason, secret))
}

func (s localAPI) nodeMaintenance(w http.ResponseWriter, r *http.Request) (any, error) {
	on, reason, secret, err := maintenanceParameters(r)
	if err != nil {
		return nil, err
	}
	return s.respondToMaintenance(w, r, s.NodeMaintenance(on, reason, secret))
}

// respondToMaintenance is like flushAndRespond, but also waits after an internal error: a change of maintenance mode takes
// effect even if it cannot be saved.
func (s localAPI) respondToMaintenance(w http.ResponseWriter, r *http.Request, err error) (any, error) {
	if err == nil || fault.Of(err) == fault.Internal {
		s.Flush(r.Context())
	}
	return respondEmpty(w, err)
}

func (s localAPI) registerCheck(w http.ResponseWriter, r *http.Request) (any, error) {
	tree, err := decodeTree(r)
	if err != nil {
		return nil, err
	}
	d, err := definition.Check(tree, definition.Body)
	if err != nil {
		return nil, fault.New(fault.Invalid, "Request decode failed: %w", err)
	}
	if t := explicitToken(r, r.URL.Query()); t != "" && d.Token == "" {
		d.Token = t
	}
	if err := checkCheckID(d.CheckID, d.Name); err != nil {
		return nil, err
	}
	if err := authorizeRegistration(s.acls, r, RegistrationPermissions.MayAddCheck, d); err != nil {
		return nil, err
	}
	return s.flushAndRespond(w, r, s.AddCheck(d))
}

func (s localAPI) deregisterCheck(w http.ResponseWriter, r *http.Request) (any, error) {
	id := strings.TrimPrefix(r.URL.Path, "/v1/agent/check/deregister/")
	if err := authorizeRegistration(s.acls, r, RegistrationPermissions.MayChangeCheck, id); err != nil {
		return nil, err
	}
	return s.flushAndRespond(w, r, s.RemoveCheck(id))
}

func (s localAPI) setStatus(prefix, status string) handler {
	return func(w http.ResponseWriter, r *http.Request) (any, error) {
		id := strings.TrimPrefix(r.URL.Path, prefix)
		if err := authorizeRegistration(s.acls, r, RegistrationPermissions.MayChangeCheck, id); err != nil {
			return nil, err
		}
		return s.flushAndRespond(w, r, s.Touch(id, status, r.URL.Query().Get("note")))
	}
}

func (s localAPI) updateCheck(w http.ResponseWriter, r *http.Request) (any, error) {
	id := strings.TrimPrefix(r.URL.Path, "/v1/agent/check/update/")
	var body struct{ Status, Output string }
	if err := decode(r, &body); err != nil {
		return nil, err
	}
	switch body.Status {
	case api.HealthPassing, api.HealthWarning, api.HealthCritical:
	default:
		return nil, fault.New(fault.Invalid, "Invalid check status: '%s'", body.Status)
	}
	if err := authorizeRegistration(s.acls, r, RegistrationPermissions.MayChangeCheck, id); err != nil {
		return nil, err
	}
	return s.flushAndRespond(w, r, s.Touch(id, body.Status, body.Output))
}

// applyFilter applies the request's filter.
func applyFilter[Item any](r *http.Request, all []Item) ([]Item, error) {
	keep, err := filter.By[Item](r.URL.Query().Get("filter"))
	if err != nil {
		return nil, err
	}
	return keep(all)
}

func (s localAPI) services(w http.ResponseWriter, r *http.Request) (any, error) {
	list, err := applyFilter(r, visibleOnly(w, r, s.Services(), agentServiceVisible))
	body := map[string]api.AgentService{}
	for _, n := range list {
		n.ContentHash = ""
		body[n.ID] = n
	}
	return body, err
}

func (s localAPI) checks(w http.ResponseWriter, r *http.Request) (any, error) {
	list, err := applyFilter(r, visibleOnly(w, r, s.Checks(), authz.CheckOwnerVisible))
	body := map[string]api.HealthCheck{}
	for _, c := range list {
		body[c.CheckID] = c
	}
	return body, err
}

// service returns one service. With ?hash, it blocks until the hash of the service differs or the wait time
// ends (Consul API: Hash-based Blocking Queries).
func (s localAPI) service(w http.ResponseWriter, r *http.Request) (any, error) {
	id := strings.TrimPrefix(r.URL.Path, "/v1/agent/service/")
	var o api.QueryOptions
	if err := parseBlocking(r.URL.Query(), &o); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), s.queryTimes.Wait(o.MaxQueryTime))
	defer cancel()
	hash := r.URL.Query().Get("hash")
	for {
		changed := s.Changed()
		body, found := s.find(id)
		if !found {
			return nil, fault.New(fault.NotFound, "unknown service ID: %s", id)
		}
		if err := permissionsOf(r).Check(acl.Service, acl.Read, body.Service); err != nil {
			return nil, err
		}
		if hash == "" || body.ContentHash != hash || ctx.Err() != nil {
			w.Header().Set("X-Consul-ContentHash", body.ContentHash)
			return body, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

func (s localAPI) find(id string) (api.AgentService, bool) {
	if found := s.Health(func(n api.AgentService) bool { return names.Equal(n.ID, id) }); len(found) > 0 {
		return found[0].Service, true
	}
	return api.AgentService{}, false
}

func (s localAPI) healthByID(w http.ResponseWriter, r *http.Request) (any, error) {
	id, err := pathSuffix(r, "/v1/agent/health/service/id/", "serviceID")
	if err != nil {
		return nil, err
	}
	found, meta := s.healthOf(r, func(n api.AgentService) bool { return names.Equal(n.ID, id) })
	if len(found) == 0 {
		return s.health(w, r, nil, meta, "ServiceId "+id+" not found", unknownService{AggregatedStatus: api.HealthCritical})
	}
	if err := permissionsOf(r).Check(acl.Service, acl.Read, found[0].Service.Service); err != nil {
		return nil, err
	}
	return s.health(w, r, found, meta, "", found[0])
}

// unknownService is the health response for an unknown service ID, in which Service is null.
type unknownService struct {
	AggregatedStatus string
	Service          *api.AgentService
	Checks           []api.HealthCheck
}

func (s localAPI) healthByName(w http.ResponseWriter, r *http.Request) (any, error) {
	name, err := pathSuffix(r, "/v1/agent/health/service/name/", "service Name")
	if err != nil {
		return nil, err
	}
	if err := permissionsOf(r).Check(acl.Service, acl.Read, name); err != nil {
		return nil, err
	}
	found, meta := s.healthOf(r, func(n api.AgentService) bool { return n.Service == name })
	return s.health(w, r, found, meta, "ServiceName "+name+" Not Found", nonNil(found))
}

// serviceHealth is the health of a service of this agent. Its checks have an empty type and an empty
// definition, as in Consul.
type serviceHealth struct {
	AggregatedStatus string
	Service          api.AgentService
	Checks           []plainCheck
}

// plainCheck is a HealthCheck whose Type and Definition the response replaces with empty ones.
type plainCheck struct {
	api.HealthCheck
	Type       string
	Definition json.RawMessage
}

// emptyDefinition is the JSON of an empty check definition, with all fields present.
const emptyDefinition = `{"Interval":"0s","Timeout":"0s","DeregisterCriticalServiceAfter":"0s","HTTP":"",` +
	`"Header":null,"Method":"","Body":"",` +
	`"TLSServerName":"","TLSSkipVerify":false,"TCP":"","TCPUseTLS":false,"UDP":"","GRPC":"","OSService":"",` +
	`"GRPCUseTLS":false}`

func (s localAPI) healthOf(r *http.Request, match func(api.AgentService) bool) (list []serviceHealth, meta api.QueryMeta) {
	for _, h := range s.Health(match) {
		body := serviceHealth{h.AggregatedStatus, h.Service, []plainCheck{}}
		for _, c := range authz.Filter(permissionsOf(r), &meta, h.Checks, authz.CheckOwnerVisible) {
			body.Checks = append(body.Checks, plainCheck{HealthCheck: c, Definition: json.RawMessage(emptyDefinition)})
		}
		list = append(list, body)
	}
	return list, meta
}

// health responds with a status for load balancers: 200 for passing, 429 for warning, 503 for any
// other status, 404 if no service was found. With several instances, the worst status counts.
func (s localAPI) health(w http.ResponseWriter, r *http.Request, found []serviceHealth, meta api.QueryMeta,
	notFoundReason string, body any) (any, error) {
	code := http.StatusNotFound
	reason := notFoundReason
	for _, h := range found {
		c := http.StatusServiceUnavailable
		switch h.AggregatedStatus {
		case api.HealthPassing:
			c = http.StatusOK
		case api.HealthWarning:
			c = http.StatusTooManyRequests
		}
		if code == http.StatusNotFound || c > code { // a higher code means worse health
			code = c
			reason = h.AggregatedStatus
		}
	}
	w.Header().Set("X-Consul-Reason", reason)
	w.Header().Set("X-Content-Type-Options", "nosniff") // the text may repeat parts of the request
	if !strings.HasPrefix(r.Header.Get("Accept"), "text/plain") && r.URL.Query().Get("format") != "text" {
		writeFiltered(w, meta)
		return statusResponse{code, body}, nil
	}
	w.Header().Set("Content-Type", "text/plain")
	w.WriteHeader(code)
	_, _ = io.WriteString(w, reason) // an error means that the client has gone
	return nil, nil
}
