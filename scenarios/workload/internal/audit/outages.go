package audit

import (
	"fmt"
	"net/http"
	"time"

	"tribune/scenarios/internal/steps"
	"tribune/sim/simnet"
)

var outagesAudit = Audit{
	Name: "outages", Needs: needsAgents, MaxDuration: 70 * time.Second, run: auditOutages,
	Checks: "a blocking query outlasts repeated broken connections, but fails within 15 s once its agent reaches no server",
}

func auditOutages(a *auditor) {
	const (
		key         = "/v1/kv/outages"
		breaks      = 3
		pause       = 8 * time.Second // longer than the retries of one outage
		cutOffLimit = 15 * time.Second
		bareSegment = 60 // bytes; larger ones carry data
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
	result = watch("")
	a.sleep(50 * time.Millisecond)
	links := simnet.OneWay(servers, []string{auditedAgent})
	heal := a.World.Net().Add(simnet.Block("no RPC", func(p *simnet.Packet) bool {
		return links(p) && p.FromPort == steps.ServerPort && p.Size > bareSegment
	}))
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
