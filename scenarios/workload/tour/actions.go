package tour

import (
	"fmt"
	"net/url"
	"strings"
	"time"

	"tribune/impl/api"
	"tribune/impl/gossip"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/faults"
)

// begin begins an operator's action, and waits for its outcome, which must be success.
func (v *visit) begin(action spec.Fault) {
	const retries = 5
	if v.err != nil {
		return
	}
	entry := len(v.nemesis.Log())
	action.Retries = retries
	v.inject(action)
	for len(v.nemesis.Log()[entry].Outcomes) == 0 {
		time.Sleep(100 * time.Millisecond)
	}
	if outcome := v.nemesis.Log()[entry].Outcomes[0]; !strings.HasPrefix(outcome, "succeeded") {
		v.fail(action.Target, "want %s to succeed in %d attempts; it %s", action.Kind, retries+1, outcome)
	}
}

// act is like begin, for an action without a duration at each of some agents.
func (v *visit) act(kind string, targets ...string) {
	for _, target := range targets {
		v.begin(spec.Fault{Kind: kind, Target: target})
	}
}

// leadAgain makes a process the leader that has led before, in each datacenter with followers.
func leadAgain(v *visit) {
	for _, v.dc = range v.datacenters {
		if len(v.dc.servers) < 3 {
			continue
		}
		former := v.dc.firstLeader.agent
		if former == "" || v.dc.firstLeader.process != v.cluster.World.Node(former).Starts() {
			former = v.leader()
		}
		if former == v.leader() {
			v.transferTo(v.follower())
		}
		v.transferTo(former)
	}
}

// transferTo repeats a transfer until a server leads. A sound cluster may elect another one.
func (v *visit) transferTo(server string) {
	v.awaitOnce(server, v.cluster.Plan.Scenario.Recovery.TurnLimit(), "the leadership", func() error {
		if v.leader() != server {
			v.act(faults.TransferLeader, server)
			v.sleep(time.Second) // so that its tasks begin
		}
		if leader := v.leader(); leader != server && v.err == nil {
			return fmt.Errorf("%s leads", leader)
		}
		return nil
	})
}

func transferLeader(v *visit) { v.transferTo(v.follower()) }

// removePeer removes a running follower, which the leader must add again.
func removePeer(v *visit) {
	follower := v.follower()
	v.disturb(append([]string{follower}, v.dc.clientAgents...)...) // they may use that server
	v.begin(spec.Fault{Kind: faults.RemovePeer, Target: follower, With: v.leader()})
}

// forceLeave removes an agent that has failed, and then lets it return.
func forceLeave(v *visit) {
	const downTime = 20 * time.Second
	agent := v.spare()
	v.disturb(agent)
	v.inject(lasting("kill", agent, downTime))
	v.sleep(downTime - prompt)
	v.begin(spec.Fault{Kind: faults.ForceLeave, Target: agent, With: v.leader()})
}

func join(v *visit) { v.begin(spec.Fault{Kind: faults.Join, Target: v.dc.last(), With: v.dc.first()}) }

// leave makes an agent leave, which must promptly remove it from the catalog. Gossip is random: about once in 130 times, the
// leader hears of the member's end but not of its intent, and rightly keeps the node. The agent then leaves a second time.
func leave(v *visit) {
	agent := v.spare()
	v.disturb(agent)
	v.forgetEvents(agent)
	if seemedFailed := v.leaveOnce(agent, true); !seemedFailed {
		return
	}
	v.note("the leader took the leave of %s for a failure", agent)
	v.awaitFaults()
	v.settle()
	v.leaveOnce(agent, false)
}

// leaveOnce makes an agent leave, and waits until the catalog lacks its node. With acceptFailed, it also stops waiting if the
// leader lists the member as failed, and reports that.
func (v *visit) leaveOnce(agent string, acceptFailed bool) (seemedFailed bool) {
	v.begin(lasting(faults.Leave, agent, 3*prompt))
	node, leader := v.cluster.NodeName(agent), v.leader()
	// A lookup of the node would take a missing name such as a1 for the beginning of another node's ID.
	path := "/v1/catalog/nodes?filter=" + url.QueryEscape(fmt.Sprintf("Node == %q", node))
	v.awaitOnce(leader, prompt, "a catalog without "+node+", which has left,", func() error {
		err := v.get(leader, path).has("[]")
		if err != nil && acceptFailed && v.listsAsFailed(leader, node) {
			seemedFailed = true
			return nil
		}
		return err
	})
	return seemedFailed
}

// listsAsFailed reports whether an agent's gossip regards a member as failed.
func (t *Tour) listsAsFailed(agent, member string) bool {
	var members []struct {
		Name   string
		Status int
	}
	_ = t.get(agent, "/v1/agent/members").decode(&members) // after an error, it lists none
	for _, m := range members {
		if m.Name == member {
			return m.Status == gossip.StatusFailed
		}
	}
	return false
}

func reload(v *visit) { v.act(faults.Reload, v.everyAgent()...) }

// maintenance puts an agent into maintenance, and takes it out again.
func maintenance(v *visit) {
	const check = "_node_maintenance"
	agent := v.dc.last()
	v.begin(lasting(faults.Maint, agent, v.stretch(prompt)))
	v.awaitChecks([]string{agent}, prompt, statuses{check: api.HealthCritical})
	v.awaitFaults()
	v.awaitChecks([]string{agent}, prompt, statuses{check: absent})
}

func saveSnapshot(v *visit) { v.act(faults.SnapshotSave, v.dc.last()) }

// restoreSnapshot undoes a write, which must wake the watchers, and a registration, which the agent must promptly repeat.
func restoreSnapshot(v *visit) {
	agents := v.dc.agents
	v.act(faults.SnapshotSave, v.dc.first())
	saved := v.dc.watched
	v.changeWatched(v.dc.last(), prompt)
	v.register("tour-unsaved", agents...)
	v.awaitWatchers(prompt)

	v.act(faults.SnapshotRestore, v.dc.last())
	if v.err == nil {
		v.dc.watched = saved
	}
	v.awaitWatchers(prompt)
	v.awaitChecks(agents, 4*prompt, statuses{"tour-unsaved": api.HealthPassing})
	v.must("PUT /v1/agent/service/deregister/tour-unsaved", "", agents...)
}

func changeKeyring(v *visit) { v.act(faults.Keyring, v.dc.first()) }

// recoverFromLeader recovers the cluster from the server that has all writes.
func recoverFromLeader(v *visit) {
	v.disturb(v.dc.servers...)
	v.forgetEvents(v.dc.servers...)
	v.begin(lasting(faults.Recover, v.leader(), 2*prompt))
	v.awaitFaults()
	v.cluster.EndLosses()
}
