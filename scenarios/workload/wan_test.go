package workload

import (
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/linearizability"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload/base"
	"tribune/sim/nemesis"
)

// cutLink returns the fault log of a run in which the link between dc1 and dc2 is cut from 20 s to until, or
// permanently if until is 0. From dc1, dc2 is nearer than dc3.
func cutLink(until time.Duration) base.FaultLog {
	s := spec.Defaults()
	s.Datacenters = []spec.Datacenter{{Region: "us-east-1"}, {Region: "eu-west-1"}, {Region: "ap-south-1"}}
	cut := nemesis.FaultRecord{At: 20 * second, Until: until, Kind: "partition", Sites: []string{"dc1", "dc2"}}
	return base.FaultLog{Scenario: s, Faults: []nemesis.FaultRecord{cut}}
}

// lateFederation returns the log of a run without faults, in which the datacenters first reached each other at 15 s.
func lateFederation() base.FaultLog {
	return base.FaultLog{Scenario: cutLink(0).Scenario, FederatedAt: 15 * second}
}

// firewall returns the log of cutLink(0), with a firewall between two other ends in place of its fault.
func firewall(one, other string) base.FaultLog {
	log := cutLink(0)
	ends := []string{one, other}
	log.Faults = []nemesis.FaultRecord{{At: 20 * second, Kind: "reject", Partial: true, Ends: ends, Nodes: ends}}
	return log
}

// twoLostRoutes returns a log in which two servers of dc1 cannot reach dc2.
func twoLostRoutes() base.FaultLog {
	log := firewall("s1", "dc2")
	log.Faults = append(log.Faults, firewall("s2", "dc2").Faults...)
	return log
}

func failedRequest(log base.FaultLog, to int, call, took time.Duration) func(*run) {
	return func(r *run) {
		o := linearizability.Op{Call: call, Return: call + took, Outcome: linearizability.Unknown}
		o.Error = "called at " + call.String() // the world ignores a violation that repeats an earlier text
		(&wan{Env: r.Env}).checkResponse(log, base.Route{From: 0, To: to}, o)
	}
}

func failoverTo(log base.FaultLog, response string) func(*run) {
	return func(r *run) {
		w := &wan{Env: r.Env, setUpAt: map[int]time.Duration{0: second, 1: second, 2: second}}
		w.checkFailover(log, failoverQueries(log.Scenario)[0], minute, response)
	}
}

func wanCanaries() map[string]func(*run) {
	return map[string]func(*run){
		"remote write at most once": func(r *run) {
			(&wan{Env: r.Env}).checkWrittenOnce(api.KVPairs{{Key: "once/1", CreateIndex: 7, ModifyIndex: 8}})
		},
		"local operations undisturbed":                    failedRequest(cutLink(0), 0, 21*second, 0),
		"dead link fails fast":                            failedRequest(cutLink(0), 1, 30*second, 5*second),
		"healed link works":                               failedRequest(cutLink(30*second), 1, 41*second, 0),
		"healed link works, another link":                 failedRequest(cutLink(0), 2, 21*second, 0),
		"healed link works, first use":                    failedRequest(lateFederation(), 1, 19*second, 0),
		"local operations undisturbed, before federation": failedRequest(lateFederation(), 0, 14*second, time.Millisecond),
		"blocked server bypassed, sender":                 failedRequest(firewall("s1", "dc2"), 1, 42*second, 0),
		"blocked server bypassed, receiver":               failedRequest(firewall("dc1", "dc2-s1"), 1, 43*second, 0),
		"blocked server bypassed, follower":               failedRequest(firewall("dc2-s1", "dc2-s2"), 1, 44*second, 0),
		"nearest failover, too far":                       failoverTo(cutLink(30*second), failoverAddress(2)),
		"nearest failover, timeout":                       failoverTo(cutLink(0), "i/o timeout"),
	}
}

func wanControls() map[string]func(*run) {
	return map[string]func(*run){
		"hang on a link that just died":      failedRequest(cutLink(0), 1, 29*second, 5*second),
		"quick failure on a dead link":       failedRequest(cutLink(0), 1, 30*second, second),
		"failure on a link that just healed": failedRequest(cutLink(30*second), 1, 39*second, 0),
		"failure before federation":          failedRequest(lateFederation(), 1, 14*second, 0),
		"failure before a detour":            failedRequest(firewall("s1", "dc2"), 1, 41*second, 0),
		"failure with two lost routes":       failedRequest(twoLostRoutes(), 1, minute, 0),
		"failure at a stranded follower":     failedRequest(firewall("s1", "s2"), 0, minute, 0),
		"failover around a dead link":        failoverTo(cutLink(0), failoverAddress(2)),
	}
}
