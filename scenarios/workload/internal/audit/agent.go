package audit

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/cluster"
	"tribune/scenarios/spec"
)

var antiEntropyAudit = Audit{
	Name: "anti-entropy", Needs: needsSmallPool, MaxDuration: 110 * time.Second, run: auditAntiEntropy,
	Checks: "an agent reverts changes of its node in the catalog, except overridden tags; TTL checks expire, aliases " +
		"follow them, and critical services are deregistered on time",
}

func auditAntiEntropy(a *auditor) {
	const ttl, timeout, reapInterval = 5 * time.Second, time.Minute, 30 * time.Second
	register := func(name string, check *api.AgentServiceCheck) {
		a.put(auditedAgent, "/v1/agent/service/register", api.AgentServiceRegistration{
			Name: name, Port: 1, Tags: []string{"own"}, EnableTagOverride: name == "overridden", Check: check,
		})
	}
	ttlCheck := func(deregisterAfter string) *api.AgentServiceCheck {
		return &api.AgentServiceCheck{
			TTL: ttl.String(), Status: api.HealthPassing, DeregisterCriticalServiceAfter: deregisterAfter,
		}
	}
	start := a.World.Now()
	register("expiring", ttlCheck("1s")) // the agent raises this to the minimum timeout, one minute
	register("recovering", ttlCheck("1m"))
	register("long-timeout", ttlCheck("1h")) // its timeout is longer than the audit
	register("unlimited", ttlCheck(""))
	register("alias", &api.AgentServiceCheck{AliasService: "unlimited"})
	for _, name := range []string{"changed", "removed", "overridden", "failed"} {
		register(name, &api.AgentServiceCheck{TTL: endlessTTL, Status: api.HealthPassing})
	}
	critical := func(id string) func() bool {
		return func() bool { return a.catalogCheck(auditedAgent, "service:"+id).Status == api.HealthCritical }
	}
	a.sleep(time.Second)
	a.await(start,
		expectation{"a TTL check expired", ttl, ttl + time.Second, critical("unlimited")},
		expectation{"an alias followed its service", ttl, ttl + time.Second, critical("alias")})

	// A service that passes for a moment restarts its deregistration timer.
	a.World.Go(func() {
		time.Sleep(timeout * 3 / 4)
		a.put(auditedAgent, "/v1/agent/check/pass/service:recovering", nil)
	})
	a.await(start, append(a.tamper(a.World.Now()-start+resyncLimit), expectation{
		"a critical service was deregistered", ttl + timeout, ttl + timeout + reapInterval + time.Second,
		func() bool { return a.catalogServices(auditedAgent)["expiring"].ID == "" },
	})...)

	a.sleep(start + ttl + timeout + reapInterval + time.Second - a.World.Now())
	services := a.catalogServices(auditedAgent)
	for _, id := range []string{"recovering", "long-timeout", "unlimited"} {
		if services[id].ID == "" {
			a.failf("the service %s is missing from the catalog, want it to remain", id)
		}
		a.put(auditedAgent, "/v1/agent/service/deregister/"+id, nil)
	}
	a.equal("overridden tags in the catalog", services["overridden"].Tags, []string{"other"})
}

// tamper changes an agent's node directly in the catalog, and returns the repairs that anti-entropy must make
// by the deadline.
func (a *auditor) tamper(deadline time.Duration) []expectation {
	node := func() api.Node { return fetch[struct{ Node api.Node }](a, "s1", "/v1/catalog/node/"+auditedAgent).Node }
	n := node()
	register := func(r api.CatalogRegistration) {
		r.ID, r.Node, r.Address, r.TaggedAddresses = n.ID, n.Node, n.Address, n.TaggedAddresses
		r.NodeMeta = map[string]string{"stray": "yes"}
		a.put("s1", "/v1/catalog/register", r)
	}
	service := func(id string) api.AgentService { return a.catalogServices(auditedAgent)[id] }
	for _, id := range []string{"changed", "overridden"} {
		s := service(id)
		s.Tags = []string{"other"}
		register(api.CatalogRegistration{Service: &s})
	}
	failed := a.catalogCheck(auditedAgent, "service:failed")
	failed.Status = api.HealthCritical
	register(api.CatalogRegistration{
		Service: &api.AgentService{ID: "stray", Service: "stray"},
		Checks:  api.HealthChecks{&failed, {Node: n.Node, CheckID: "stray", Name: "stray", Status: api.HealthPassing}},
	})
	a.put("s1", "/v1/catalog/deregister", api.CatalogDeregistration{Node: n.Node, ServiceID: "removed"})

	status := func(id string) string { return a.catalogCheck(auditedAgent, id).Status }
	repair := func(what string, happened func() bool) expectation {
		return expectation{"anti-entropy " + what, 0, deadline, happened}
	}
	return []expectation{
		repair("restored the node", func() bool { return maps.Equal(node().Meta, n.Meta) }),
		repair("restored tags", func() bool { return slices.Equal(service("changed").Tags, []string{"own"}) }),
		repair("restored a status", func() bool { return status("service:failed") == api.HealthPassing }),
		repair("restored a service", func() bool { return status("service:removed") == api.HealthPassing }),
		repair("removed a service", func() bool { return service("stray").ID == "" }),
		repair("removed a check", func() bool { return status("stray") == "" }),
		repair("adopted overridden tags", func() bool {
			return slices.Equal(fetch[api.AgentService](a, auditedAgent, "/v1/agent/service/overridden").Tags, []string{"other"})
		}),
	}
}

// catalogCheck returns a check from the catalog, or the zero value.
func (a *auditor) catalogCheck(node, id string) api.HealthCheck {
	for _, c := range fetch[[]api.HealthCheck](a, "s1", "/v1/health/node/"+node) {
		if c.CheckID == id {
			return c
		}
	}
	return api.HealthCheck{}
}

var agentPermissionsAudit = Audit{
	Name: spec.AuditAgentPermissions, Needs: needsAgents, MaxDuration: 20 * time.Second, run: auditAgentPermissions,
	Checks: "a change of an agent's registrations needs the permissions for everything that it replaces, " +
		"and without a default token, the anonymous token applies to a request that has no token",
}

func auditAgentPermissions(a *auditor) {
	a.auditRegistrationPermissions()
	a.auditAnonymousToken()
}

// newPolicy creates a policy, and returns the policy links for a token with only that policy.
func (a *auditor) newPolicy(name, rules string) []*api.ACLTokenPolicyLink {
	a.put("s1", "/v1/acl/policy", api.ACLPolicy{Name: name, Rules: rules})
	return []*api.ACLTokenPolicyLink{{Name: name}}
}

func (a *auditor) auditRegistrationPermissions() {
	tokens := map[string]string{} // by the name of the only resource that each may write
	for _, t := range []struct{ resource, name string }{{"service", "red"}, {"service", "blue"}, {"node", auditedAgent}} {
		policy := a.newPolicy("write-"+t.name, fmt.Sprintf(`%s %q { policy = "write" }`, t.resource, t.name))
		tokens[t.name] = decode[api.ACLToken](a, a.put("s1", "/v1/acl/token", api.ACLToken{Policies: policy})).SecretID
	}
	service := func(id, name, checkID string) api.AgentServiceRegistration {
		return api.AgentServiceRegistration{ID: id, Name: name, Check: &api.AgentServiceCheck{CheckID: checkID, TTL: endlessTTL}}
	}
	ttl := api.AgentServiceCheck{TTL: endlessTTL}
	check := func(id, serviceID string) api.AgentCheckRegistration {
		return api.AgentCheckRegistration{Name: id, ServiceID: serviceID, AgentServiceCheck: ttl}
	}
	const nobody = "" // no single token has all the required permissions
	for _, c := range []struct {
		allowed, path string
		body          any
	}{
		{"red", "service/register", service("r", "red", "r-own")},
		{"blue", "service/register", service("", "blue", "b-own")},
		{"red", "check/register", check("r-extra", "r")},
		{auditedAgent, "check/register", check("n-own", "")},
		{nobody, "service/register", service("R", "blue", "b-extra")},
		{nobody, "service/register", service("consul", "blue", "b-extra")},
		{nobody, "service/register", service("b", "blue", "R-OWN")},
		{nobody, "service/register", service("b", "blue", "n-own")},
		{nobody, "check/register", check("r-extra", "blue")},
		{nobody, "check/register", check("r-extra", "")},
		{nobody, "check/register", check("serfHealth", "r")},
		{nobody, "check/register", check(api.NodeMaint, "r")},
		{nobody, "check/register", check(api.ServiceMaintPrefix+"blue", "r")},
		{"red", "check/pass/r-own", nil},
		{auditedAgent, "check/pass/n-own", nil},
		{"red", "service/maintenance/r?enable=true", nil},
		{auditedAgent, "maintenance?enable=false", nil},
		{"red", "check/deregister/r-extra", nil},
		{auditedAgent, "check/deregister/n-own", nil},
		{"red", "service/deregister/r", nil},
		{"blue", "service/deregister/blue", nil},
	} {
		for _, name := range []string{"red", "blue", auditedAgent} {
			if a.token = tokens[name]; name != c.allowed {
				a.expect(http.StatusForbidden, auditedAgent, "PUT /v1/agent/"+c.path, c.body)
			}
		}
		if a.token = tokens[c.allowed]; c.allowed != nobody {
			a.put(auditedAgent, "/v1/agent/"+c.path, c.body)
			a.token = ""
			a.compareWithCatalog()
		}
	}
	a.token = ""
}

// compareWithCatalog requires the node's checks in the catalog to be exactly the agent's checks plus serfHealth,
// which the leader maintains.
func (a *auditor) compareWithCatalog() {
	local, listed := []string{"serfHealth"}, []string(nil)
	for id := range fetch[map[string]api.HealthCheck](a, auditedAgent, "/v1/agent/checks") {
		local = append(local, id)
	}
	for _, c := range fetch[[]api.HealthCheck](a, "s1", "/v1/health/node/"+auditedAgent) {
		listed = append(listed, c.CheckID)
	}
	slices.Sort(local)
	slices.Sort(listed)
	a.equal("checks in the catalog", listed, local)
}

func (a *auditor) auditAnonymousToken() {
	const anonymous = "00000000-0000-0000-0000-000000000002"
	setToken := func(kind, secret string) {
		a.put(auditedAgent, "/v1/agent/token/"+kind+"?token="+a.AdminSecret, api.AgentToken{Token: secret})
	}
	a.put("s1", "/v1/kv/audit/public", "1")
	a.put("s1", "/v1/kv/audit/secret", "2")
	setToken("agent", a.AdminSecret) // this token and the next would otherwise fall back to the default token
	setToken("config_file_service_registration", a.AdminSecret)
	setToken("default", "")
	a.expect(http.StatusForbidden, auditedAgent, "GET /v1/kv/audit/public", nil)
	a.expect(http.StatusForbidden, auditedAgent, "GET /v1/agent/self", nil)

	policy := a.newPolicy("public", `key "audit/public" { policy = "read" } agent_prefix "" { policy = "read" }`)
	a.put("s1", "/v1/acl/token/"+anonymous, api.ACLToken{Policies: policy})
	list := a.expect(http.StatusOK, auditedAgent, "GET /v1/kv/audit/?keys", nil)
	a.equal("keys that the anonymous token sees", decode[[]string](a, list), []string{"audit/public"})
	a.equal("header for filtered results", list.header.Get("X-Consul-Results-Filtered-By-ACLs"), "")
	a.expect(http.StatusForbidden, auditedAgent, "PUT /v1/kv/audit/public", "3")
	a.within(cluster.TokenTTL+2*time.Second, "the agent knows the anonymous token's policy", func() bool {
		return a.try(auditedAgent, "GET /v1/agent/self", nil).status == http.StatusOK
	})
	if a.try("s1", "DELETE /v1/acl/token/"+anonymous, nil).status == http.StatusOK {
		a.failf("the anonymous token was deleted")
	}
	a.equal("number of policies of the anonymous token",
		len(fetch[api.ACLToken](a, "s1", "/v1/acl/token/"+anonymous).Policies), 1)
	setToken("default", a.AdminSecret)
}
