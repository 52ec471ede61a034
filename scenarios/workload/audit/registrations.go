package audit

import (
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/workload/local"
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
)

// auditRegistrations runs the registrar of an agent fuzzer, and restarts its agent in every way.
func auditRegistrations(a *auditor) {
	r := local.NewRegistrar(a.Env, a.node.Name(), auditedAgent)
	r.Audited, r.NodeChecks = true, true
	stops := []func(*sim.Node){
		func(n *sim.Node) { a.equal("error of an orderly stop", n.Stop(stopTimeout), nil) },
		(*sim.Node).Kill,
		func(n *sim.Node) {
			n.Crash()
			r.PowerFailed = true
		},
	}
	for round := range 2 * len(stops) {
		for i := 0; i < 40 && a.err == nil; i++ {
			a.err = r.Step()
			a.sleep(50 * time.Millisecond)
		}
		a.restart(auditedAgent, stops[round%len(stops)])
	}
	for waitsFor := "the first step"; waitsFor != "" && a.err == nil; a.sleep(50 * time.Millisecond) {
		waitsFor, a.err = r.Finish()
	}
}

func oneOf[T any](a *auditor, items ...T) T { return items[a.rng.IntN(len(items))] }

func (a *auditor) catalogServices(node string) map[string]api.AgentService {
	return fetch[struct{ Services map[string]api.AgentService }](a, "s1", "/v1/catalog/node/"+node).Services
}
