package audit

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"tribune/scenarios/workload/steps"
	"tribune/sim/simnet"
)

var outagesAudit = Audit{
	Name: "outages", Needs: needsAgents, MaxDuration: 80 * time.Second, run: auditOutages,
	Checks: "a blocking query outlasts repeated broken connections and leaves a silent server, but fails within 15 s once its agent reaches no server",
}

func auditOutages(a *auditor) {
	const (
		key         = "/v1/kv/outages"
		breaks      = 3
		pause       = 8 * time.Second // longer than the retries of one outage
		cutOffLimit = 15 * time.Second
		moveLimit   = 8 * time.Second // the next confirmation, which is due within 5 s, shows the silence
		bareSegment = 60              // bytes; larger ones carry data
	)
	watch := func(mode string) <-chan steps.Response {
		index := a.expect(http.StatusOK, auditedAgent, "GET "+key, nil).Index
		done := make(chan steps.Response, 1)
		a.World.Go(func() { done <- a.try(auditedAgent, fmt.Sprint("GET ", key, "?raw&wait=40s&index=", index, mode), nil) })
		return done
	}
	servers := a.Plan.ServerNames()

	a.put("s1", key, "before")
	result := watch("")
	staleResult := watch("&stale") // it needs no confirmation, and is retried by another rule
	for range breaks {
		a.sleep(pause)
		for _, name := range servers {
			a.World.Net().ResetConns(name)
		}
	}
	a.sleep(2 * time.Second)
	a.put("s1", key, "after")
	a.equal("the result of a blocking query whose connections broke", string((<-result).Body), "after")
	a.equal("the result of a stale blocking query whose connections broke", string((<-staleResult).Body), "after")

	// Gossip and TCP's acknowledgements still pass, so that only the silence tells the agent: the slowest case.
	silence := func(silent ...string) (heal func()) {
		links := simnet.OneWay(silent, []string{auditedAgent})
		return a.World.Net().Add(simnet.Block("no RPC", func(p *simnet.Packet) bool {
			return links(p) && p.FromPort == steps.ServerPort && p.Size > bareSegment
		}))
	}

	// All servers but one fall silent. If the query is at that one already, it is at a silent one in the second round.
	for _, responsive := range servers[:min(2, len(servers))] {
		result = watch("")
		a.sleep(50 * time.Millisecond)
		heal := silence(slices.DeleteFunc(slices.Clone(servers), func(name string) bool { return name == responsive })...)
		start := a.World.Now()
		a.put("s1", key, responsive)
		r := <-result
		heal()
		if took := a.World.Now() - start; string(r.Body) != responsive || took > moveLimit {
			a.failf("a blocking query at an agent that hears only %s got %v after %v, want the new value within %v",
				responsive, r, took, moveLimit)
		}
	}

	result = watch("")
	a.sleep(50 * time.Millisecond)
	heal := silence(servers...)
	start := a.World.Now()
	r := <-result
	heal()
	if took := a.World.Now() - start; r.Status != http.StatusInternalServerError || took > cutOffLimit {
		a.failf("a blocking query at an agent that is cut off got %v after %v, want status 500 within %v", r, took, cutOffLimit)
	}
	a.within(auditTimeout, auditedAgent+" reaches a server again", func() bool {
		return a.try(auditedAgent, "DELETE "+key, nil).Status == http.StatusOK
	})
}
