package invariant

import "tribune/linearizability/property"

func life() []property.Invariant {
	return []property.Invariant{
		NoFalseAbsence, StaleReads, LocalRequests, WritesInOrderlyChange, NoFalseFailure, RemovalAfterLeave, ReturnAfterLeave,
	}
}

// The invariants of a cluster whose machines change, or whose servers are away. Cluster lists the first three.
var (
	SeparateClusters = property.Invariant{
		Name:        "separate clusters",
		Requirement: "no agent has the leader, a key, a node or a live member of another cluster, except by an allowed move",
		Source:      "etcd's cluster ID",
	}
	LeaderOfMajority = property.Invariant{
		Name: "leader of a majority",
		Requirement: "a majority of the voters that run and are connected has a leader in time, also during faults and " +
			"whatever their addresses",
		Source: "Ongaro and Ousterhout 2014, section 2",
	}
	DataOfMajority = property.Invariant{
		Name: "data of the majority",
		Requirement: "after the faults, every client agent reads the data of the majority, even while an empty server " +
			"with `bootstrap` runs a cluster of its own",
		Source: "docs/agent/cluster.md",
	}
	WritesInOrderlyChange = property.Invariant{
		Name: "writes in an orderly change",
		Requirement: "with `sentinels`: if the only faults so far are the graceful stop or leave of one server, or a " +
			"transfer of the leadership, no write at another agent fails",
		Source: "docs/agent/runbook.md",
	}
	NoFalseAbsence = property.Invariant{
		Name: "no false absence",
		Requirement: "with `sentinels`: if a server has held a key or a service for 5 s, no read at that server says " +
			"that it is missing, not even a stale read after a restart. The read may return an error instead",
		Source: "docs/agent/cluster.md",
	}
	StaleReads = property.Invariant{
		Name: "available stale reads",
		Requirement: "with `sentinels`: a stale read at a server that has caught up succeeds, whatever happens to other " +
			"machines. Elsewhere it fails only after a fault, and only as unavailable",
		Source: "docs/agent/cluster.md",
	}
	NoFalseFailure = property.Invariant{
		Name: "no false failure",
		Requirement: "the catalog marks a node that runs and reaches the majority as failed only shortly after a fault of " +
			"the network, of a server or of that node's timing, or after a change of machines or members",
		Source: "docs/agent/guarantees.md",
	}
	RemovalAfterLeave = property.Invariant{
		Name: "removal after a leave",
		Requirement: "if the only faults so far are leaves of client agents, the catalog lists none of them as alive 3 s " +
			"after its exit",
		Source: "docs/agent/guarantees.md",
	}
	ReturnAfterLeave = property.Invariant{
		Name: "return after a leave",
		Requirement: "if the only faults so far are leaves of client agents, one that has joined the leader again and " +
			"then registered its node keeps that node",
		Source: "docs/agent/guarantees.md",
	}
	LocalRequests = property.Invariant{
		Name: "local requests",
		Requirement: "with `sentinels`: a request that needs no server succeeds within 3 s, also while there is none. " +
			"For a change, each write of its agent that the catalog acknowledges in time renews those 3 s, up to 12 s in all. " +
			"A fault that only delays the agent excuses no error. With ACLs, each request needs a server for its token",
		Source: "docs/agent/cluster.md",
	}
)
