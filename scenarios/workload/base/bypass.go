package base

import (
	"slices"
	"time"

	"tribune/scenarios/spec"
	"tribune/sim/nemesis"
)

// bypassTime is the time that servers have to get around one that is blocked. A server notices a lost route within
// linkSettleTime, waits for 10 s more, and then asks the others for a detour.
const bypassTime = linkSettleTime + 12*time.Second

// Bypassed reports whether a request to another datacenter must succeed although a fault blocks one server on its route.
// That fault must have lasted for bypassTime, and the route must otherwise have been healthy for as long.
func (l FaultLog) Bypassed(r Route, call time.Duration) bool {
	if r.From == r.To || !l.ReplicaReady() {
		return false
	}
	if l.Scenario.Upgrades() {
		return false // earlier releases get around no server
	}
	since := call - bypassTime
	i := slices.IndexFunc(l.Faults, func(f nemesis.FaultRecord) bool {
		return f.At <= since && LastedUntil(f, call) && l.blocksOneServer(f, r)
	})
	if i < 0 {
		return false
	}
	others := l
	others.Faults = slices.Delete(slices.Clone(l.Faults), i, i+1)
	return others.Healthy(r, since)
}

// blocksOneServer reports whether f cuts a single link, which the requests on a route can do without.
func (l FaultLog) blocksOneServer(f nemesis.FaultRecord, r Route) bool {
	cuts := f.Kind == "partition" || f.Kind == "reject"
	if !cuts || len(f.Ends) != 2 {
		return false
	}
	isBetween := func(one, other []string) bool {
		return slices.Contains(one, f.Ends[0]) && slices.Contains(other, f.Ends[1]) ||
			slices.Contains(one, f.Ends[1]) && slices.Contains(other, f.Ends[0])
	}
	senders := l.redundantServers(r.From)
	receivers := l.redundantServers(r.To)
	switch {
	case isBetween(senders, []string{spec.DatacenterName(r.To)}): // the server takes a detour
		return true
	case isBetween(receivers, []string{spec.DatacenterName(r.From)}): // the senders use another server
		return true
	case isBetween(receivers, receivers): // the senders leave a follower that a firewall keeps from its leader
		return f.Partial
	}
	return false
}

// redundantServers returns the servers of a datacenter if it can do without one of them.
func (l FaultLog) redundantServers(dc int) []string {
	servers := l.Scenario.ServersOf(dc)
	if len(servers) < 3 {
		return nil
	}
	return servers
}
