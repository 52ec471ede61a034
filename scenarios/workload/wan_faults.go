package workload

import (
	"slices"
	"time"

	"tribune/scenarios/spec"
	"tribune/sim/nemesis"
)

// linkSettleTime is the time that agents have to notice that a link has failed or recovered.
const linkSettleTime = 10 * time.Second

// hasTimingGuarantees reports whether the network, disks, clocks and client timeout of s allow timing guarantees.
func hasTimingGuarantees(s spec.Scenario) bool {
	return s.Network == spec.Network{Model: "lan"} &&
		s.Disk.Sync.Duration+s.Disk.Write.Duration <= 25*time.Millisecond &&
		s.Latest(time.Second) <= 1100*time.Millisecond && s.Workload.Timeout.Duration >= failFastLimit
}

// faultLog derives, from the faults injected so far, the guarantees for an operation that has just returned. The
// parameter call of its methods is the time at which the operation was called.
type faultLog struct {
	scenario    spec.Scenario
	faults      []nemesis.FaultRecord
	federatedAt time.Duration // see cluster.Monitor.FederatedAt
}

func (s *shared) faultLog() faultLog {
	return faultLog{s.Plan.Scenario, s.Nemesis.Log(), s.monitor.FederatedAt()}
}

func lastedUntil(f nemesis.FaultRecord, t time.Duration) bool { return f.Until == 0 || f.Until >= t }

// startupTime returns the time by which a datacenter without faults works.
func (l faultLog) startupTime() time.Duration {
	return linkSettleTime * time.Duration(l.scenario.Agent.RaftMultiplier)
}

// federationTime returns the time by which requests between datacenters work. A fault or a lost message can delay the
// datacenters' first contact, and the only bound on that delay is the scenario's recovery.members.
func (l faultLog) federationTime() time.Duration {
	const firstProbe = 3 * time.Second // allowance for the first probe of a link; servers probe every 2 s
	return max(l.startupTime(), min(l.federatedAt+firstProbe, l.scenario.Recovery.Members.Duration))
}

// datacenterHealthy reports whether a datacenter has started, and has had time to recover from the faults inside it.
// It reports false unless hasTimingGuarantees holds and, for a secondary datacenter, replicaReady.
func (l faultLog) datacenterHealthy(dc int, call time.Duration) bool {
	started := call >= l.startupTime()
	if dc > 0 && l.scenario.HasACLs() {
		started = call >= l.federationTime() && l.replicaReady()
	}
	return hasTimingGuarantees(l.scenario) && started && !slices.ContainsFunc(l.faults, func(f nemesis.FaultRecord) bool {
		targeted := slices.ContainsFunc(f.Nodes, func(node string) bool { return spec.DatacenterOf(node) == dc })
		global := f.Kind == "loss" // assume that packet loss affects all datacenters, as it does without a target
		return !f.BetweenSites() && (targeted || global) && lastedUntil(f, call-l.scenario.Recovery.Write.Duration)
	})
}

// crosses reports whether f is a fault of the link that a route takes.
func (r route) crosses(f nemesis.FaultRecord) bool {
	return r.from != r.to && f.BetweenSites() && !slices.ContainsFunc(f.Sites, func(dc string) bool {
		return dc != spec.DatacenterName(r.from) && dc != spec.DatacenterName(r.to)
	})
}

// healthy reports whether a request on a route must succeed.
func (l faultLog) healthy(r route, call time.Duration) bool {
	linked := r.from == r.to || call >= l.federationTime()
	return linked && l.datacenterHealthy(r.from, call) && l.datacenterHealthy(r.to, call) &&
		!slices.ContainsFunc(l.faults, func(f nemesis.FaultRecord) bool {
			return r.crosses(f) && lastedUntil(f, call-linkSettleTime)
		})
}

// dead reports whether a route's link has been cut, or its destination has been down, for at least linkSettleTime.
func (l faultLog) dead(r route, call time.Duration) bool {
	return slices.ContainsFunc(l.faults, func(f nemesis.FaultRecord) bool {
		cut := r.crosses(f) && f.Kind == "partition" && f.Protocol != "udp"
		down := slices.Equal(f.Sites, []string{spec.DatacenterName(r.to)}) && (f.Kind == "kill" || f.Kind == "power")
		return (cut || down) && f.At <= call-linkSettleTime && f.Until == 0
	})
}
