package tour

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"tribune/impl/api"
	"tribune/scenarios/spec"
	"tribune/sim/nemesis"
)

// restartLeader restarts the leader gracefully.
func restartLeader(v *visit) {
	leader := v.leader()
	v.disturb(leader)
	if v.cluster.Plan.LeavesOnStop(leader) {
		v.forgetEvents(leader)
	}
	v.inject(lasting("restart", leader, time.Second))
}

// reboot cuts the power of the client agents, or else of a follower, for long enough that gossip notices. They start before
// their network does. At first their own joins still fail, as if they waited for a retry, so other members make the first contact.
func reboot(v *visit) {
	const downTime, networkDelay, joinDelay = 15 * time.Second, 5 * time.Second, 10 * time.Second
	agents := v.dc.clientAgents
	if len(agents) == 0 {
		agents = []string{v.follower()}
	}
	v.disturb(agents...)
	for _, agent := range agents {
		// A join that hangs would hide a bug, since serf ignores old events as long as one runs.
		joins := lasting("reject", agent, downTime+networkDelay+joinDelay)
		joins.Protocol = "tcp"
		joins.Port = "serf_lan"
		joins.Connections = nemesis.Outbound
		v.inject(lasting("power", agent, downTime), isolation(agent, downTime+networkDelay), joins)
	}
}

// readdress gives a follower another address, so that the leader changes its raft group without an election.
func readdress(v *visit) {
	follower := v.follower()
	v.disturb(follower)
	v.inject(lasting("readdress", follower, time.Second))
}

func resetConnections(v *visit) {
	v.after.backoff = true
	v.inject(spec.Fault{Kind: "reset", Target: strings.Join(v.everyAgent(), ", ")})
	v.sleep(time.Second)
}

// pauseLeader freezes the leader for longer than an election takes.
func pauseLeader(v *visit) {
	leader := v.leader()
	v.disturb(leader)
	v.inject(lasting("pause", leader, 3*prompt))
}

// slowDisks lets many sessions expire while each commit takes long.
func slowDisks(v *visit) {
	const syncTime = 60 * time.Millisecond
	f := lasting("disk-slow", "all", 2*sessionTTL+3*prompt)
	f.By = nemesis.Duration{Duration: syncTime}
	v.inject(f)
	v.expireTogether(syncTime)
}

// idle leaves the cluster alone for longer than the periods of the agents' timers.
func idle(v *visit) { v.outlastRemoval() }

// An outage is a fault that overlaps changes, which must all take effect when it is over.
type outage struct {
	fault spec.Fault
	// cutOff are running agents that cannot reach a leader. Their services change.
	cutOff []string
	// writer is an agent of the first datacenter that can reach a leader, or "". It changes what the watchers follow, and
	// revokes a token.
	writer string
	// atEnd checks what must still work after so long, and atReturn what must work again at once. Either may be nil.
	atEnd, atReturn func()
}

func isolation(target string, d time.Duration) spec.Fault {
	f := lasting("partition", target, d)
	f.Shape = "isolate"
	return f
}

// leaderOutage cuts the leader off until it has been replaced and declared failed.
func leaderOutage(v *visit) {
	leader, follower := v.leader(), v.follower()
	v.disturb(leader)
	v.endure(outage{fault: isolation(leader, 20*time.Second), cutOff: []string{leader}, writer: follower})
}

// clientOutage cuts a client agent off for longer than the period of anti-entropy. The leader must then recall it at once,
// and not leave that to gossip, which tries twice a minute.
func clientOutage(v *visit) {
	agent := v.dc.clientAgents[0]
	v.disturb(agent)
	v.limitAgentToken(agent)
	v.endure(outage{
		fault: isolation(agent, 70*time.Second), cutOff: []string{agent}, writer: v.dc.first(),
		atEnd:    func() { v.expectCached(agent, v.dc) },
		atReturn: func() { v.awaitChecks([]string{agent}, 3*prompt, statuses{api.SerfCheckID: api.HealthPassing}) },
	})
}

// limitAgentToken gives an agent a token of its own, which cannot even read its services. It has that until it restarts.
func (v *visit) limitAgentToken(agent string) {
	if !managesACLs(v.Tour) || agent == v.cluster.Plan.Scenario.AgentWithoutACLs() {
		return
	}
	limited := v.newToken(fmt.Sprintf(`node %q { policy = "write" }
		key_prefix "_rexec" { policy = "write" }`, v.cluster.NodeName(agent)))
	v.must("PUT /v1/agent/token/agent", fmt.Sprintf(`{"Token": %q}`, limited.SecretID), agent)
}

// majorityOutage kills the leader and enough other servers, for longer than any agent waits for a leader. The remaining
// servers must keep serving stale reads.
func majorityOutage(v *visit) {
	leader := v.leader()
	killed := append([]string{leader}, without(v.dc.servers, leader)[:len(v.dc.servers)/2]...)
	running := without(v.dc.agents, killed...)
	v.disturb(killed...)
	o := outage{fault: lasting("kill", strings.Join(killed, ", "), 100*time.Second), cutOff: running}
	if len(killed) < len(v.dc.servers) {
		o.atEnd = func() { v.expect("/v1/kv/tour/watched?raw&stale", v.dc.watched, running...) }
	}
	v.endure(o)
}

// datacenterOutage cuts the second datacenter off, for longer than gossip takes to declare its servers failed.
func datacenterOutage(v *visit) {
	const probeTime = 10 * time.Second // in which the servers notice that a link has recovered
	remote := v.datacenters[1]
	v.after.backoff = true
	v.endure(outage{
		fault: isolation(remote.name, 70*time.Second), writer: v.dc.first(),
		atEnd: func() {
			v.expectCached(v.neighbour(remote).last(), remote)
			v.must("PUT /v1/kv/tour/alone", "", remote.last())
		},
		atReturn: func() {
			v.await(v.dc.agents, probeTime+prompt, "a response from "+remote.name, func(agent string) error {
				return v.get(agent, "/v1/kv/tour/alone?dc="+remote.name).ok()
			})
		},
	})
}

// expectCached requires that an agent's cache still has the watched service of a datacenter that it cannot reach.
func (v *visit) expectCached(agent string, dc *datacenter) {
	s := &v.cluster.Plan.Scenario
	if s.HasACLs() && s.Agent.ACLDownPolicy == "deny" && dc == v.dc {
		return // the agent cannot resolve the token
	}
	v.expect(dc.cachedRead(), watchedService, agent)
}

// endure takes the cluster through an outage.
func (v *visit) endure(o outage) {
	v.register("tour-outgoing", o.cutOff...)
	v.awaitChecks(o.cutOff, prompt, statuses{"tour-outgoing": api.HealthPassing})
	var revoked token
	if managesACLs(v.Tour) && o.writer != "" {
		revoked = v.newToken("")
		v.awaitToken(revoked, true)
	}

	end := v.now() + o.fault.For.Duration
	v.inject(o.fault)
	replaced := v.replaceServices(o.cutOff)
	if o.writer != "" {
		limit := v.cluster.Plan.Scenario.Recovery.TurnLimit()
		v.changeWatched(o.writer, limit)
		if revoked != (token{}) {
			v.revoke(revoked, o.writer, limit)
		}
	}
	if o.atEnd != nil {
		v.sleep(end - 2*prompt - v.now())
		o.atEnd()
	}
	v.awaitFaults()
	if o.atReturn != nil {
		o.atReturn()
	}

	v.settle()
	v.awaitChecks(replaced, v.syncLimit(), statuses{"tour-outgoing": absent, "tour-incoming": api.HealthPassing})
	if revoked != (token{}) {
		v.awaitToken(revoked, false)
	}
	v.await(o.cutOff, prompt, "the removal of the outage's services", func(agent string) error {
		v.send(agent, "PUT /v1/agent/service/deregister/tour-outgoing", "") // it is gone if it was replaced
		r := v.send(agent, "PUT /v1/agent/service/deregister/tour-incoming", "")
		return r.unless(r.status == http.StatusOK || r.status == http.StatusNotFound)
	})
}

// passingService returns the definition of a service whose check has the same name.
func passingService(name string) string {
	return fmt.Sprintf(`{"Name": %q, "Check": {"CheckID": %[1]q, "TTL": "1h", "Status": "passing"}}`, name)
}

func (v *visit) register(service string, agents ...string) {
	v.must("PUT /v1/agent/service/register", passingService(service), agents...)
}

// replaceServices deregisters one service and registers another, and returns the agents that have acknowledged both. The
// others may be unable to resolve the token.
func (v *visit) replaceServices(agents []string) []string {
	replaced := slices.Clone(agents)
	var wg sync.WaitGroup
	for i, agent := range agents {
		wg.Go(func() {
			removed := v.send(agent, "PUT /v1/agent/service/deregister/tour-outgoing", "")
			added := v.send(agent, "PUT /v1/agent/service/register", passingService("tour-incoming"))
			if removed.ok() != nil || added.ok() != nil {
				replaced[i] = ""
			}
		})
	}
	wg.Wait()
	return without(replaced, "")
}
