package invariant

import "tribune/linearizability/property"

// Cluster lists the invariants that belong to no workload.
func Cluster() []property.Invariant {
	return []property.Invariant{
		EqualReplicas, NoFalseAlarm, NoServerReported,
		SizeOfRaftGroup, RemovalOfVoters, LeaderOfMajority, SeparateClusters, DataOfMajority,
		UndisturbedLeader, ExactlyOnceApplication, NodesStayInCatalog,
		DetectionOfDeadNode, Coordinates, NoPanic, ClientsKeepRunning,
	}
}

// untilReaping limits the invariants that the documented removal of failed members breaks.
const untilReaping = "Checked until the run is as old as `reconnect_timeout`"

// The invariants of the cluster as a whole.
var (
	EqualReplicas = property.Invariant{
		Name:        "equal replicas",
		Requirement: "servers that have applied the same entries have the same state, also during the run",
		Source:      "Ongaro and Ousterhout 2014, section 2",
	}
	NoFalseAlarm = property.Invariant{
		Name:        "no false alarm",
		Requirement: "a leader reports that a server holds different data only if `equal replicas` finds a difference too",
		Source:      "docs/agent/guarantees.md",
	}
	NoServerReported = property.Invariant{
		Name: "no server reported",
		Requirement: "no leader names one of the two servers that `equal replicas` has found to differ. If this fails as well, " +
			"the agent would have reported the difference in production",
		Source: "docs/agent/guarantees.md",
	}
	SizeOfRaftGroup = property.Invariant{
		Name: "size of the raft group",
		Requirement: "a raft group keeps more than half of its original number of voters, so that it cannot split " +
			"into two. Each server that leaves, is removed by an operator or changes its disk, name or role lowers that bound by one. " +
			untilReaping,
		Source: "Ongaro 2014 (thesis), section 4.2",
	}
	RemovalOfVoters = property.Invariant{
		Name: "removal of voters",
		Requirement: "a server keeps its vote unless it leaves, loses its disk, or changes its name or role; " +
			"only a group of five or more may remove " +
			"failed servers, no earlier than 30 s after the first fault. " + untilReaping,
		Source: "docs/agent/cluster.md",
	}
	UndisturbedLeader = property.Invariant{
		Name:        "undisturbed leader",
		Requirement: "with `stable_leader`: a leader loses its leadership only if a fault targets it by name",
		Source:      "Ongaro 2014 (thesis), section 9.6",
	}
	ExactlyOnceApplication = property.Invariant{
		Name:        "exactly-once application",
		Requirement: "the final state of all servers equals the state after applying each committed entry once, in order",
		Source:      "Ongaro and Ousterhout 2014, section 8",
	}
	NodesStayInCatalog = property.Invariant{
		Name: "nodes stay in the catalog",
		Requirement: "no client agent is deregistered, unless agents leave, it changes its disk, name or role, " +
			"an audit removes it or a renamed node " +
			"takes its name. " + untilReaping,
		Source: "Consul, \"Reaping\" of failed members after 72 hours",
	}
	DetectionOfDeadNode = property.Invariant{
		Name:        "detection of a dead node",
		Requirement: "with `bounds`: a dead node is detected within the time bound of gossip",
		Source:      "Das et al., SWIM, 2002; Dadgar et al., Lifeguard, 2018",
	}
	Coordinates = property.Invariant{
		Name:        "coordinates",
		Requirement: "network coordinates contain no NaN or infinity; in a stepwise run with models, each agent's reaches the catalog",
		Source:      "Vivaldi (Dabek et al. 2004); hashicorp/consul#3789",
	}
	NoPanic = property.Invariant{
		Name:        "no panic",
		Requirement: "no agent and no client panics, except a server that cannot read a committed entry, or that was rolled back too late",
	}
	ClientsKeepRunning = property.Invariant{
		Name:        "clients keep running",
		Requirement: "clients run until they are stopped",
	}
)
