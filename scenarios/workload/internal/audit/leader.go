package audit

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/impl/fsm"
	"tribune/scenarios/machine"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload/internal/base"
)

var membersAudit = Audit{
	Name: "members", Needs: needsServers, MaxDuration: 145 * time.Second, run: auditMembers,
	Checks: "the leader repairs the servers' entries in the catalog, and otherwise leaves them alone",
}

func auditMembers(a *auditor) {
	const id = "consul"
	servers := a.Plan.ServerNames()
	entries := map[string]api.AgentService{}
	for _, name := range servers {
		entries[name] = a.catalogServices(name)[id]
		a.equal("port of the service consul on "+name, entries[name].Port, serverPort)
	}
	start := a.World.Now()
	change := func(verb api.ServiceOp, node string, edit func(*api.AgentService)) expectation {
		s := entries[node]
		edit(&s)
		a.put("s1", "/v1/txn", api.TxnOps{{Service: &api.ServiceTxnOp{Verb: verb, Node: node, Service: s}}})
		return expectation{"the leader repaired the service consul on " + node, 0, resyncLimit, func() bool {
			got := a.catalogServices(node)[id]
			return got.Port == serverPort && maps.Equal(got.Meta, entries[node].Meta)
		}}
	}
	a.await(start,
		change(api.ServiceSet, "s1", func(s *api.AgentService) { s.Port++ }),
		change(api.ServiceSet, "s2", func(s *api.AgentService) { s.Meta = nil }),
		change(api.ServiceDelete, "s3", func(*api.AgentService) {}))

	// Only s1 needs the next repair, so the leader must not register the other servers again.
	a.put("s1", "/v1/catalog/deregister", api.CatalogDeregistration{Node: "s1", CheckID: "serfHealth"})
	logStart := len(a.Monitor.Entries())
	a.within(resyncLimit, "the leader repaired serfHealth", func() bool {
		return a.catalogCheck("s1", "serfHealth").Status == api.HealthPassing
	})
	a.sleep(time.Second)
	log := a.Monitor.Entries() // an identical registration changes no index, so only the raft log shows it
	for _, e := range log[min(logStart, len(log)):] {
		if e.Command && fsm.Type(e.Data[0]) == fsm.RegisterType &&
			slices.Contains(servers[1:], base.NodeOfCommand(e.Data)) {
			a.failf("%s was registered again although nothing had changed", base.NodeOfCommand(e.Data))
		}
	}
}

var forceLeaveAudit = Audit{
	Name: "force-leave", MaxDuration: 100 * time.Second, run: auditForceLeave,
	Needs: Requirement{"client agents, and at most 10 agents in all", func(s spec.Scenario) bool {
		return needsAgents.Met(s) && s.Topology.Servers+s.Topology.Agents <= 10
	}},
	Checks: "`force-leave` removes a failed agent from the catalog, and with `prune` from the members; the agent can return",
}

func auditForceLeave(a *auditor) {
	const (
		left, unlisted = 3, -1            // statuses of a member
		pushPullTime   = 35 * time.Second // time within which a push/pull sync exchanges the member list
	)
	leader := a.Leader()
	status := func() int {
		for _, m := range fetch[[]api.AgentMember](a, leader, "/v1/agent/members") {
			if m.Name == auditedAgent {
				return m.Status
			}
		}
		return unlisted
	}
	health := func(want string) func() bool {
		return func() bool { return a.catalogCheck(auditedAgent, "serfHealth").Status == want }
	}
	a.expect(http.StatusInternalServerError, "s1", "PUT /v1/agent/force-leave/nobody", nil)
	a.Removed[auditedAgent] = true
	a.Down(auditedAgent, a.World.Node(auditedAgent).Kill)
	a.within(machine.SuspicionBound(len(a.Plan.MemberNames())), "a dead agent was detected", health(api.HealthCritical))

	a.sleep(2 * time.Second) // until all servers have learned of the failure
	a.put(leader, "/v1/agent/force-leave/"+auditedAgent, nil)
	a.within(time.Second, "the leader deregistered the agent", health(""))
	a.equal("services of an agent that left", len(a.catalogServices(auditedAgent)), 0)
	a.equal("status of an agent that left", status(), left)
	a.put(leader, "/v1/agent/force-leave/"+auditedAgent+"?prune", nil)
	a.equal("status of a pruned agent", status(), unlisted)

	a.sleep(2 * time.Second)
	a.resume(auditedAgent)
	a.within(pushPullTime, "the agent is back in the catalog", health(api.HealthPassing))
}

var absentNodesAudit = Audit{
	Name: "absent-nodes", Needs: needsServers, MaxDuration: 150 * time.Second, run: auditAbsentNodes,
	Checks: "a node with the check `serfHealth` but no agent fails after a minute; one that is deregistered at that " +
		"moment does not return",
}

func auditAbsentNodes(a *auditor) {
	const (
		nodes          = 60 // so many that the leader is still marking them as failed when the deregistration arrives
		prefix         = base.ExternalPrefix + "-absent-"
		absenceTimeout = time.Minute
	)
	start := a.World.Now()
	var deletions api.TxnOps
	for i := range nodes {
		name := fmt.Sprintf("%s%02d", prefix, i)
		a.put("s1", "/v1/catalog/register", api.CatalogRegistration{Node: name, Address: "192.0.2.1",
			Check: &api.AgentCheck{CheckID: "serfHealth", Name: "serfHealth", Status: api.HealthPassing}})
		deletions = append(deletions, &api.TxnOp{Node: &api.NodeTxnOp{Verb: api.NodeDelete, Node: api.Node{Node: name}}})
	}
	// A blocking query sees the first failure at once; await would poll too late.
	for index := "0"; a.err == nil; {
		r := a.expect(http.StatusOK, "s1", "GET /v1/health/node/"+prefix+"00?wait=5s&index="+index, nil)
		if decode[api.HealthChecks](a, r).AggregatedStatus() == api.HealthCritical {
			break
		}
		if a.World.Now()-start > resyncLimit+absenceTimeout {
			a.failf("an absent node has not failed after %v", a.World.Now()-start)
		}
		index = r.header.Get("X-Consul-Index")
	}
	if elapsed := a.World.Now() - start; elapsed < absenceTimeout {
		a.failf("an absent node failed after %v, want at least %v", elapsed, absenceTimeout)
	}
	a.put("s1", "/v1/txn", deletions)
	a.sleep(5 * time.Second)
	for _, n := range fetch[[]api.Node](a, "s1", "/v1/catalog/nodes") {
		if strings.HasPrefix(n.Node, prefix) {
			a.failf("the node %s is in the catalog again after its deregistration", n.Node)
		}
	}
}

var externalServicesAudit = Audit{
	Name: spec.AuditExternalServices, Needs: needsServers, MaxDuration: 120 * time.Second, run: auditExternalServices,
	Checks: "with `reap_critical_services`, the leader removes a critical service on time, despite a change of leaders",
}

func auditExternalServices(a *auditor) {
	const node = base.ExternalPrefix + "audited"
	set := func(id, status string, timeout time.Duration) {
		a.put("s1", "/v1/catalog/register", api.CatalogRegistration{
			Node: node, Address: "192.0.2.1", Service: &api.AgentService{ID: id, Service: id},
			Check: &api.AgentCheck{CheckID: id, Name: id, ServiceID: id, Status: status, Output: a.World.Now().String(),
				Definition: api.HealthCheckDefinition{DeregisterCriticalServiceAfterDuration: timeout}},
		})
	}
	start := a.World.Now()
	set("brief", api.HealthCritical, time.Second) // the leader raises this to the minimum timeout, one minute
	set("expiring", api.HealthCritical, 80*time.Second)
	set("recovering", api.HealthCritical, time.Minute)
	set("unlimited", api.HealthCritical, 0)
	set("warning", api.HealthWarning, time.Minute)

	a.sleep(50 * time.Second)
	set("expiring", api.HealthCritical, 80*time.Second) // new output does not restart the timer
	set("recovering", api.HealthPassing, time.Minute)
	set("recovering", api.HealthCritical, time.Minute)
	a.transferLeadership()

	removal := func(id string, timeout time.Duration) expectation {
		const slack = 20 * time.Second // for the change of leaders, and for the leader's polling every 5 s
		latest := timeout + timeout/8 + slack
		return expectation{"the critical service " + id + " was removed", timeout, latest, func() bool {
			return a.catalogServices(node)[id].ID == ""
		}}
	}
	a.await(start, removal("brief", time.Minute), removal("expiring", 80*time.Second))
	services := a.catalogServices(node)
	for _, id := range []string{"recovering", "unlimited", "warning"} {
		if services[id].ID == "" && (id != "recovering" || a.World.Now() < start+110*time.Second) {
			a.failf("the service %s is missing from the catalog, want it to remain", id)
		}
	}
}
