package invariant

import "tribune/linearizability/property"

func datacenters() []property.Invariant {
	return []property.Invariant{
		RemoteWriteAtMostOnce, LocalOperationsUndisturbed, DeadLinkFailsFast, HealedLinkWorks, BlockedServerBypassed,
		NearestFailover,
	}
}

// The invariants of several datacenters.
var (
	RemoteWriteAtMostOnce = property.Invariant{
		Name:        "remote write at most once",
		Requirement: "a write that is forwarded to another datacenter is applied at most once",
	}
	LocalOperationsUndisturbed = property.Invariant{
		Name:        "local operations undisturbed",
		Requirement: "in a datacenter without recent faults of its own, an operation on its keys succeeds within 1 s",
	}
	DeadLinkFailsFast = property.Invariant{
		Name:        "dead link fails fast",
		Requirement: "a request from a healthy datacenter across a link that has been dead for 10 s returns within 5 s",
	}
	HealedLinkWorks = property.Invariant{
		Name:        "healed link works",
		Requirement: "a request between healthy datacenters succeeds if their link has had no fault for 10 s",
	}
	BlockedServerBypassed = property.Invariant{
		Name: "blocked server bypassed",
		Requirement: "a request between otherwise healthy datacenters succeeds 22 s after one of three or more servers lost its route, or a firewall " +
			"came between two at the destination",
	}
	NearestFailover = property.Invariant{
		Name: "nearest failover",
		Requirement: "DNS answers a prepared query within 2 s from the nearest reachable datacenter with a healthy " +
			"instance",
		Source: "Consul, \"Prepared Query HTTP API\"",
	}
)
