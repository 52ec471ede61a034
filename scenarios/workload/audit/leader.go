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
	"tribune/scenarios/workload/base"
	"tribune/scenarios/workload/steps"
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
		a.equal("port of the service consul on "+name, entries[name].Port, steps.ServerPort)
	}
	start := a.World.Now()
	change := func(verb api.ServiceOp, node string, edit func(*api.AgentService)) expectation {
		s := entries[node]
		edit(&s)
		a.put("s1", "/v1/txn", api.TxnOps{{Service: &api.ServiceTxnOp{Verb: verb, Node: node, Service: s}}})
		return expectation{"the leader repaired the service consul on " + node, 0, resyncLimit, func() bool {
			got := a.catalogServices(node)[id]
			return got.Port == steps.ServerPort && maps.Equal(got.Meta, entries[node].Meta)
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
		index = r.Header.Get("X-Consul-Index")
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

// catalogCheck returns a check from the catalog, or the zero value.
func (a *auditor) catalogCheck(node, id string) api.HealthCheck {
	for _, c := range fetch[[]api.HealthCheck](a, "s1", "/v1/health/node/"+node) {
		if c.CheckID == id {
			return c
		}
	}
	return api.HealthCheck{}
}
