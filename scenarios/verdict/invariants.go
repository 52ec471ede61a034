package verdict

import (
	"slices"
)

// Invariant is a property that a monitor or a client checks during the run.
type Invariant struct {
	Names  string // one name, or several comma-separated names that share the description
	Means  string // description of the property
	Source string // publication or documentation that states the property, if any
}

// Invariants lists the invariants of raft and of the cluster as a whole. Package workload adds the others.
func Invariants() []Invariant { return slices.Concat(raftInvariants(), clusterInvariants()) }

func raftInvariants() []Invariant {
	return []Invariant{
		{
			Names:  "election safety",
			Means:  "at most one leader per term",
			Source: "Ongaro and Ousterhout 2014, figure 3",
		},
		{
			Names:  "votes of a majority",
			Means:  "the votes on the servers' disks are consistent with a majority for the leader",
			Source: "ibid., section 5.2",
		},
		{
			Names:  "one vote per term",
			Means:  "a server votes for one candidate per term, even after restarts",
			Source: "ibid., figure 2",
		},
		{
			Names:  "monotonic vote, monotonic term",
			Means:  "a server's term (if above 1) and the term of its last vote never decrease, even after restarts",
			Source: "ibid., figure 2, \"persistent state\"",
		},
		{
			Names:  "monotonic commit index, monotonic applied index",
			Means:  "the commit index and the applied index never decrease between restarts of raft on a server",
			Source: "ibid., figure 2",
		},
		{
			Names:  "log covers applied state",
			Means:  "a server's log and newest snapshot reach as far as its applied state",
			Source: "ibid., section 7; hashicorp/raft#248",
		},
		{
			Names:  "state machine safety",
			Means:  "one committed entry per index",
			Source: "ibid., figure 3",
		},
		{
			Names:  "equal replicas",
			Means:  "servers that have applied the same entries have the same state, also during the run",
			Source: "ibid., section 2",
		},
		{
			Names:  "leader completeness",
			Means:  "a new leader has all entries committed in earlier terms",
			Source: "ibid., figure 3",
		},
		{
			Names: "size of the raft group",
			Means: "a raft group keeps more than half of its original number of voters, so that it cannot split into " +
				"two",
			Source: "Ongaro 2014 (thesis), section 4.2",
		},
		{
			Names:  "undisturbed leader",
			Means:  "with `stable_leader`: a leader loses its leadership only if a fault targets it by name",
			Source: "ibid., section 9.6",
		},
		{
			Names: "exactly-once application",
			Means: "the final state of all servers equals the state after applying each committed entry " +
				"once, in order",
			Source: "Ongaro and Ousterhout 2014, section 8",
		},
	}
}

func clusterInvariants() []Invariant {
	return []Invariant{
		{
			Names: "nodes stay in the catalog",
			Means: "no client agent is deregistered, unless agents leave, an audit removes it or a renamed node " +
				"takes its name",
			Source: "Consul, \"Reaping\" of failed members after 72 hours",
		},
		{
			Names:  "detection of a dead node",
			Means:  "with `bounds`: a dead node is detected within the time bound of gossip",
			Source: "Das et al., SWIM, 2002; Dadgar et al., Lifeguard, 2018",
		},
		{
			Names:  "coordinates",
			Means:  "network coordinates contain no NaN or infinity",
			Source: "Vivaldi (Dabek et al. 2004); hashicorp/consul#3789",
		},
		{
			Names: "no panic",
			Means: "no agent and no client panics",
		},
		{
			Names: "clients keep running",
			Means: "clients run until they are stopped",
		},
	}
}
