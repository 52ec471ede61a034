package local

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"tribune/impl/api"
)

// Services lists the services of this agent, sorted by ID.
func (t *table) Services() []api.AgentService {
	t.mu.Lock()
	defer t.mu.Unlock()
	list := []api.AgentService{}
	for _, n := range sorted(t.services) {
		if !n.deleted {
			list = append(list, withHash(t.toAPI(n)))
		}
	}
	return list
}

// toAPI returns a service in the API's form, without the content hash.
func (t *table) toAPI(n *service) api.AgentService {
	a := api.AgentService{
		Kind: n.Kind, ID: n.ID, Service: n.NodeService.Service, Tags: append([]string{}, n.Tags...), Meta: n.Meta,
		Port: n.Port, Ports: n.Ports,
		Address: n.Address, SocketPath: n.SocketPath, TaggedAddresses: n.TaggedAddresses, Weights: n.Weights,
		EnableTagOverride: n.EnableTagOverride,
		Proxy:             n.Proxy, Connect: n.Connect, Locality: n.Locality, Datacenter: t.node.Datacenter,
	}
	if a.Meta == nil {
		a.Meta = map[string]string{}
	}
	return a
}

// withHash sets the content hash. It covers all other fields, so that a blocking query detects any
// change.
func withHash(a api.AgentService) api.AgentService {
	if b, err := json.Marshal(a); err == nil { // these fields always encode
		sum := sha256.Sum256(b)
		a.ContentHash = hex.EncodeToString(sum[:8])
	}
	return a
}

// Checks lists the checks of this agent, sorted by ID.
func (t *table) Checks() []api.HealthCheck {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.listChecks(t.checks)
}

// listChecks lists checks, each with the current name and tags of its service. The caller
// holds mu.
func (t *table) listChecks(checks map[key]*check) []api.HealthCheck {
	list := []api.HealthCheck{}
	for _, c := range sorted(checks) {
		if c.deleted {
			continue
		}
		h := c.HealthCheck
		h.ServiceTags = []string{}
		if n := t.services[keyOf(h.ServiceID)]; n != nil && h.ServiceID != "" {
			h.ServiceName, h.ServiceTags = n.NodeService.Service, append(h.ServiceTags, n.Tags...)
		}
		list = append(list, h)
	}
	return list
}

// ChecksOf lists the checks of a service, or the node's checks if serviceID is empty; found is false if there is
// no such service.
func (t *table) ChecksOf(serviceID string) (checks []api.HealthCheck, found bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	n := t.services[keyOf(serviceID)]
	return t.listChecks(t.byService[keyOf(serviceID)]), n != nil && !n.deleted
}

// Health lists the matching services with their aggregated status, sorted by ID.
func (t *table) Health(match func(api.AgentService) bool) []api.AgentServiceHealth {
	t.mu.Lock()
	defer t.mu.Unlock()
	list := []api.AgentServiceHealth{}
	matching := map[key]*service{}
	for id, n := range t.services {
		if !n.deleted && match(t.toAPI(n)) {
			matching[id] = n
		}
	}
	for _, n := range sorted(matching) {
		relevant := map[key]*check{}
		maps.Copy(relevant, t.byService[""])
		maps.Copy(relevant, t.byService[keyOf(n.ID)])
		checks := t.listChecks(relevant)
		list = append(list, api.AgentServiceHealth{
			AggregatedStatus: aggregateStatus(checks), Service: withHash(t.toAPI(n)), Checks: checks,
		})
	}
	return list
}

// aggregateStatus returns the worst status of the checks, or api.HealthMaintenance if one is a maintenance check.
func aggregateStatus(checks []api.HealthCheck) string {
	rank := []string{api.HealthPassing, api.HealthWarning, api.HealthCritical, api.HealthMaintenance}
	worst := 0
	for _, c := range checks {
		status := c.Status
		if c.CheckID == api.NodeMaintenanceID || strings.HasPrefix(c.CheckID, api.ServiceMaintenance) {
			status = api.HealthMaintenance
		}
		worst = max(worst, slices.Index(rank, status))
	}
	return rank[worst]
}

// InSync reports whether nothing is left to push to the catalog. Denied writes and delayed check outputs
// (Config.OutputDelay) count as pushed.
func (t *table) InSync() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	synced := t.nodeSynced
	for _, n := range t.services {
		synced = synced && n.synced
	}
	for _, c := range t.checks {
		synced = synced && c.synced
	}
	return synced
}
