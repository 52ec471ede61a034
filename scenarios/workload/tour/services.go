package tour

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"tribune/impl/api"
)

// absent is the status of a check that does not exist.
const absent = "absent"

// statuses are those of checks, by ID.
type statuses map[string]string

// awaitChecks waits until the catalog has checks of each agent's node in the given states.
func (v *visit) awaitChecks(agents []string, limit time.Duration, want statuses) {
	v.await(agents, limit, fmt.Sprintf("the checks %v in the catalog", map[string]string(want)), func(agent string) error {
		var checks []struct{ CheckID, Status, Output string }
		if err := v.get(agent, "/v1/health/node/"+v.cluster.NodeName(agent)).decode(&checks); err != nil {
			return err
		}
		got, outputs := statuses{}, map[string]string{}
		for _, c := range checks {
			got[c.CheckID] = c.Status
			outputs[c.CheckID] = c.Output
		}
		for _, id := range slices.Sorted(maps.Keys(want)) {
			if status := cmp.Or(got[id], absent); status != want[id] {
				return fmt.Errorf("%s is %s, with the output %.100q", id, status, outputs[id])
			}
		}
		return nil
	})
}

// services registers an instance at each agent, with each kind of check that needs no other program. The instances must
// appear, resolve, fail, and go again.
func services(v *visit) {
	const (
		interval   = 3 * time.Second
		definition = `{"Name": "tour", "Port": 80, "Checks": [
			{"CheckID": "tour-ttl", "TTL": "10m", "Status": "passing"},
			{"CheckID": "tour-tcp", "TCP": "127.0.0.1:8500", "Interval": "3s"},
			{"CheckID": "tour-http", "HTTP": "http://127.0.0.1:8500/v1/agent/version", "Interval": "3s"}]}`
		mirror = `{"Name": "tour-mirror", "Check": {"CheckID": "tour-mirror", "AliasService": "tour", "Status": "passing"}}`
	)
	all := func(status string) statuses {
		return statuses{"tour-ttl": status, "tour-tcp": status, "tour-http": status}
	}
	agents := v.dc.agents
	v.must("PUT /v1/agent/service/register", definition, agents...)
	v.sleep(interval)
	v.awaitChecks(agents, v.syncLimit(), all(api.HealthPassing))
	v.expectAddress("tour.service.consul.", agents...)

	v.must("PUT /v1/agent/check/fail/tour-ttl", "", agents...)
	v.awaitChecks(agents, prompt, statuses{"tour-ttl": api.HealthCritical})
	v.await([]string{v.dc.last()}, prompt, "status 503 for the health of a failed service", func(agent string) error {
		return v.get(agent, "/v1/agent/health/service/id/tour").is(http.StatusServiceUnavailable)
	})
	v.must("PUT /v1/agent/service/register", mirror, v.dc.last())
	v.awaitChecks([]string{v.dc.last()}, prompt, statuses{"tour-mirror": api.HealthCritical}) // its output may be discarded

	// A check goes before its service, or with it.
	v.must("PUT /v1/agent/check/deregister/tour-tcp", "", v.dc.last())
	v.must("PUT /v1/agent/service/deregister/tour-mirror", "", v.dc.last())
	v.must("PUT /v1/agent/service/deregister/tour", "", agents...)
	v.expect("/v1/health/state/any?filter=ServiceName+matches+%22^tour(-mirror)?$%22", "[]", v.dc.first())
}

// syncLimit returns the limit for an agent's first update of the catalog in a lap.
func (t *Tour) syncLimit() time.Duration {
	const longestRetry = 15 * time.Second // a quarter of the period of anti-entropy
	if t.after.backoff {
		return longestRetry + prompt
	}
	return prompt
}

// registrations requires that a service stays registered from lap to lap, although its check never gets a result. It also
// keeps a service passing by nothing but registrations, and then lets its TTL expire.
func registrations(v *visit) {
	if !v.dc.hasRegistrations {
		const waiting = `{"Name": "tour-waiting", "Check": {"CheckID": "tour-waiting", "TTL": "24h", "DeregisterCriticalServiceAfter": "1m"}}`
		v.must("PUT /v1/agent/service/register", waiting, v.dc.agents...)
		v.dc.hasRegistrations = true
	}
	v.expect("/v1/agent/services", "tour-waiting", v.dc.agents...)
	v.awaitChecks(v.dc.agents, v.syncLimit(), statuses{"tour-waiting": api.HealthCritical})

	const (
		ttl      = 6 * time.Second
		repeated = `{"Name": "tour-repeated", "Check": {"CheckID": "tour-repeated", "TTL": "6s", "Status": "passing"}}`
	)
	agent := v.dc.last()
	for range 2 {
		registered := v.now()
		v.must("PUT /v1/agent/service/register", repeated, agent)
		v.sleep(registered + ttl*2/3 - v.now())
		var checks map[string]struct{ Status string }
		v.create("GET /v1/agent/checks", "", agent, &checks)
		age := v.now() - registered
		if age >= v.cluster.Plan.Scenario.Earliest(ttl) {
			break // the TTL may have expired, and another registration would not change that status
		}
		if status := checks["tour-repeated"].Status; status != api.HealthPassing {
			v.fail(agent, "want a check with a TTL of %v to pass %v after its last registration; it is %q", ttl, age, status)
		}
	}
	v.sleep(ttl / 3)
	v.awaitChecks([]string{agent}, prompt, statuses{"tour-repeated": api.HealthCritical})
	v.must("PUT /v1/agent/service/deregister/tour-repeated", "", agent)
}

// aliases changes an external node that an alias of each agent follows. A session is bound to each alias, and must keep its
// lock from lap to lap.
func aliases(v *visit) {
	const alias = `{"Name": "tour-alias", "Check": {"CheckID": "tour-alias", "AliasNode": "ext-aliased"}}`
	agents := v.dc.agents
	setTarget := func(status string) {
		v.must("PUT /v1/catalog/register", `{"Node": "ext-aliased", "Address": "192.0.2.4",
			"Check": {"CheckID": "target", "Name": "target", "Status": "`+status+`"}}`, v.dc.first())
	}
	setTarget(api.HealthWarning)
	if !v.dc.hasAliases {
		v.must("PUT /v1/agent/service/register", alias, agents...)
		v.dc.hasAliases = true
	}
	v.awaitChecks(agents, v.catchUp(), statuses{"tour-alias": api.HealthWarning})
	setTarget(api.HealthPassing)
	v.awaitChecks(agents, prompt, statuses{"tour-alias": api.HealthPassing})

	for _, agent := range agents {
		h, exists := v.dc.holders[agent]
		if exists && !slices.Contains(v.after.disturbed, agent) {
			v.awaitOnce(agent, prompt, "a lock whose session is bound to a passing alias to be still held", func() error {
				return v.get(agent, h.key).has(h.session)
			})
			continue
		}
		if exists {
			v.must("PUT /v1/session/destroy/"+h.session, "", agent)
		}
		v.dc.holders[agent] = v.acquire(agent, `"Checks": ["tour-alias"], "Behavior": "delete"`)
	}
}

// outlastRemoval lets two services fail, and registers one of them again before it would be removed. Only the other one must go.
func (v *visit) outlastRemoval() {
	const (
		limit        = time.Minute // the shortest DeregisterCriticalServiceAfter
		reapInterval = 30 * time.Second
	)
	agent := v.dc.last()
	registerAndFail := func(name string) {
		v.must("PUT /v1/agent/service/register", fmt.Sprintf(
			`{"Name": %q, "Check": {"CheckID": %[1]q, "TTL": "1h", "DeregisterCriticalServiceAfter": "1m"}}`, name), agent)
		v.must("PUT /v1/agent/check/fail/"+name, "", agent)
	}
	scenario := &v.cluster.Plan.Scenario
	registerAndFail("tour-restarted")
	registerAndFail("tour-dead")
	v.sleep(scenario.Earliest(limit - 2*prompt))
	restarted := v.now()
	registerAndFail("tour-restarted")
	v.awaitChecks([]string{agent}, 3*prompt+reapInterval, statuses{"tour-dead": absent})
	if v.now()-restarted < scenario.Earliest(limit-prompt) {
		v.expect("/v1/agent/service/tour-restarted", "tour-restarted", agent)
	}
	v.send(agent, "PUT /v1/agent/service/deregister/tour-restarted", "") // it may be gone by now
}
