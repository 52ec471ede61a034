package base

import (
	"slices"
	"time"

	"tribune/scenarios/spec"
	"tribune/sim/nemesis"
)

// linkSettleTime is the time that agents have to notice that a link has failed or recovered.
const linkSettleTime = 10 * time.Second

// FailFastLimit is the time within which a request across a dead link must return.
const FailFastLimit = 5 * time.Second

// HasTimingGuarantees reports whether the network, disks, clocks and client timeout of s allow timing guarantees.
func HasTimingGuarantees(s spec.Scenario) bool {
	return s.Network == spec.Network{Model: "lan"} &&
		s.Disk.Sync.Duration+s.Disk.Write.Duration <= 25*time.Millisecond &&
		s.Latest(time.Second) <= 1100*time.Millisecond && s.Workload.Timeout.Duration >= FailFastLimit
}

// HasEncryptionOutages reports whether the encryption workload causes outages, which are not in the log of faults.
func HasEncryptionOutages(s spec.Scenario) bool {
	return s.Agent.Encryption == spec.EncryptionRollout || s.Agent.Encryption == spec.EncryptionExpiring
}

// Route holds the indexes of a client's datacenter and of the datacenter whose keys it uses.
type Route struct{ From, To int }

// String returns a text such as "dc1 to dc2".
func (r Route) String() string {
	return spec.DatacenterName(r.From) + " to " + spec.DatacenterName(r.To)
}

// FaultLog derives, from the faults injected so far, the guarantees for an operation that has just returned. The
// parameter call of its methods is the time at which the operation was called.
type FaultLog struct {
	Scenario    spec.Scenario
	Faults      []nemesis.FaultRecord
	FederatedAt time.Duration // see cluster.Monitor.FederatedAt
}

// FaultLog returns the faults that have been injected so far.
func (s *Env) FaultLog() FaultLog {
	return FaultLog{s.Plan.Scenario, s.Cluster.Nemesis.Log(), s.Monitor.FederatedAt()}
}

// LastedUntil reports whether a fault had not ended before t.
func LastedUntil(f nemesis.FaultRecord, t time.Duration) bool { return f.Until == 0 || f.Until >= t }

// LeasesHold reports whether no fault can have kept a deposed leader from stepping down in time.
func (l FaultLog) LeasesHold() bool {
	return !slices.ContainsFunc(l.Faults, func(f nemesis.FaultRecord) bool { return f.Effects.Any(nemesis.DelaysTimers) })
}

// StartupTime returns the time by which a datacenter without faults works.
func (l FaultLog) StartupTime() time.Duration {
	return l.Scenario.StartWindow() + linkSettleTime*time.Duration(l.Scenario.Agent.RaftMultiplier)
}

// FederationTime returns the time by which requests between datacenters work. A fault or a lost message can delay the
// datacenters' first contact, and the only bound on that delay is the scenario's recovery.members.
func (l FaultLog) FederationTime() time.Duration {
	const firstProbe = 3 * time.Second // allowance for the first probe of a link; servers probe every 2 s
	return max(l.StartupTime(), min(l.FederatedAt+firstProbe, l.Scenario.Recovery.Members.Duration))
}

// DatacenterHealthy reports whether a datacenter has started, and has had time to recover from the faults inside it.
// It reports false unless HasTimingGuarantees holds and, for a secondary datacenter, ReplicaReady.
func (l FaultLog) DatacenterHealthy(dc int, call time.Duration) bool {
	started := call >= l.StartupTime()
	if dc > 0 && l.Scenario.HasACLs() {
		started = call >= l.FederationTime() && l.ReplicaReady()
	}
	return HasTimingGuarantees(l.Scenario) && started && !slices.ContainsFunc(l.Faults, func(f nemesis.FaultRecord) bool {
		targeted := slices.ContainsFunc(f.Nodes, func(node string) bool { return spec.DatacenterOf(node) == dc })
		global := f.Kind == "loss" // assume that packet loss affects all datacenters, as it does without a target
		return !f.BetweenSites() && (targeted || global) && LastedUntil(f, call-l.Scenario.Recovery.Write.Duration)
	})
}

// crosses reports whether f is a fault of the link that a route takes.
func (r Route) crosses(f nemesis.FaultRecord) bool {
	return r.From != r.To && f.BetweenSites() && !slices.ContainsFunc(f.Sites, func(dc string) bool {
		return dc != spec.DatacenterName(r.From) && dc != spec.DatacenterName(r.To)
	})
}

// Healthy reports whether a request on a route must succeed.
func (l FaultLog) Healthy(r Route, call time.Duration) bool {
	linked := r.From == r.To || call >= l.FederationTime()
	return linked && l.DatacenterHealthy(r.From, call) && l.DatacenterHealthy(r.To, call) &&
		!slices.ContainsFunc(l.Faults, func(f nemesis.FaultRecord) bool {
			return r.crosses(f) && LastedUntil(f, call-linkSettleTime)
		})
}

// Dead reports whether a route's link has been cut, or its destination has been down, for at least linkSettleTime.
func (l FaultLog) Dead(r Route, call time.Duration) bool {
	return slices.ContainsFunc(l.Faults, func(f nemesis.FaultRecord) bool {
		cut := r.crosses(f) && f.Kind == "partition" && f.Protocol != "udp" && !f.Partial
		down := slices.Equal(f.Sites, []string{spec.DatacenterName(r.To)}) && (f.Kind == "kill" || f.Kind == "power")
		return (cut || down) && f.At <= call-linkSettleTime && f.Until == 0
	})
}

// ReplicaReady reports whether secondary datacenters had their first copy of the tokens before any
// fault. Until then they depend on the primary.
func (l FaultLog) ReplicaReady() bool {
	return !l.Scenario.HasACLs() || len(l.Scenario.Datacenters) == 0 || len(l.Faults) == 0 ||
		l.Faults[0].At >= l.FederationTime()
}
