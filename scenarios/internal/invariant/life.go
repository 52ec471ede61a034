package invariant

import "tribune/linearizability/property"

func life() []property.Invariant { return []property.Invariant{NoFalseAbsence, LocalRequests} }

// The invariants of a cluster whose machines change, or whose servers are away. Cluster lists the first two.
var (
	SeparateClusters = property.Invariant{
		Name:        "separate clusters",
		Requirement: "no agent has the leader, a key, a node or a live member of another cluster",
		Source:      "etcd's cluster ID",
	}
	LeaderOfMajority = property.Invariant{
		Name: "leader of a majority",
		Requirement: "a majority of the voters that run and are connected has a leader in time, also during faults and " +
			"whatever their addresses",
		Source: "Ongaro and Ousterhout 2014, section 2",
	}
	NoFalseAbsence = property.Invariant{
		Name: "no false absence",
		Requirement: "with `sentinels`: if a server has held a key or a service for 5 s, no read at that server says " +
			"that it is missing, not even a stale read after a restart. The read may return an error instead",
		Source: "docs/agent.md",
	}
	LocalRequests = property.Invariant{
		Name:        "local requests",
		Requirement: "with `sentinels`: a request that needs no server succeeds within 3 s, also while there is none",
		Source:      "docs/agent.md",
	}
)
