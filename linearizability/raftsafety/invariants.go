package raftsafety

import "tribune/linearizability/property"

// Invariants lists the invariants that a Monitor checks.
func Invariants() []property.Invariant {
	return []property.Invariant{
		electionSafety, votesOfMajority, oneVotePerTerm, monotonicVote, monotonicTerm, monotonicCommitIndex,
		monotonicAppliedIndex, logCoversAppliedState, leaderStoresFirst, majorityStoresFirst, stateMachineSafety,
		leaderCompleteness,
	}
}

var (
	electionSafety = property.Invariant{
		Name:        "election safety",
		Requirement: "at most one leader per term",
		Source:      "Ongaro and Ousterhout 2014, figure 3",
	}
	votesOfMajority = property.Invariant{
		Name:        "votes of a majority",
		Requirement: "the votes on the servers' disks are consistent with a majority for the leader",
		Source:      "Ongaro and Ousterhout 2014, section 5.2",
	}
	oneVotePerTerm = property.Invariant{
		Name:        "one vote per term",
		Requirement: "a server votes for one candidate per term, even after restarts",
		Source:      "Ongaro and Ousterhout 2014, figure 2",
	}
	monotonicVote = property.Invariant{
		Name:        "monotonic vote",
		Requirement: "the term of a server's last vote never decreases, even after restarts",
		Source:      "Ongaro and Ousterhout 2014, figure 2, \"persistent state\"",
	}
	monotonicTerm = property.Invariant{
		Name:        "monotonic term",
		Requirement: "a server's term (if above 1) never decreases, even after restarts",
		Source:      "Ongaro and Ousterhout 2014, figure 2, \"persistent state\"",
	}
	monotonicCommitIndex = property.Invariant{
		Name:        "monotonic commit index",
		Requirement: "the commit index never decreases between restarts of raft on a server",
		Source:      "Ongaro and Ousterhout 2014, figure 2",
	}
	monotonicAppliedIndex = property.Invariant{
		Name:        "monotonic applied index",
		Requirement: "the applied index never decreases between restarts of raft on a server",
		Source:      "Ongaro and Ousterhout 2014, figure 2",
	}
	logCoversAppliedState = property.Invariant{
		Name:        "log covers applied state",
		Requirement: "a server's log and newest snapshot reach as far as its applied state",
		Source:      "Ongaro and Ousterhout 2014, section 7; hashicorp/raft#248",
	}
	leaderStoresFirst = property.Invariant{
		Name:        "leader stores first",
		Requirement: "a leader commits no entry before it has stored that entry itself",
		Source:      "docs/agent/guarantees.md",
	}
	majorityStoresFirst = property.Invariant{
		Name:        "majority stores first",
		Requirement: "a leader commits no entry before a majority of the voters has stored it",
		Source:      "Ongaro and Ousterhout 2014, section 5.3",
	}
	stateMachineSafety = property.Invariant{
		Name:        "state machine safety",
		Requirement: "one committed entry per index",
		Source:      "Ongaro and Ousterhout 2014, figure 3",
	}
	leaderCompleteness = property.Invariant{
		Name:        "leader completeness",
		Requirement: "a new leader has all entries committed in earlier terms",
		Source:      "Ongaro and Ousterhout 2014, figure 3",
	}
)
