// Package invariant declares the invariants that the monitor and the workloads check. To add one, declare it in the
// file of its area, add it to that file's list, report violations with its method Violate, write a canary for each
// such call, and run `make docs`.
package invariant

import (
	"slices"

	"tribune/linearizability/property"
	"tribune/linearizability/raftsafety"
)

// All lists the invariants, including those of raft, in the order of docs/internals/invariants.md.
func All() []property.Invariant {
	return slices.Concat(raftsafety.Invariants(), Cluster(), data(), services(), datacenters(), security(), logins(),
		backups(), life(), upgrades(), models())
}

// Replaced lists the invariants that no run reports any more, but that the results of earlier releases may name.
func Replaced() []property.Invariant {
	return []property.Invariant{{
		Name:        "writes of a majority",
		Requirement: "a leader whose majority runs and is connected accepts writes; now a part of the check `progress`",
	}}
}

// OfKeptWrites lists the invariants that assume that no acknowledged write is undone. A restore, a recovery or a second
// cluster excuses them; see cluster.Loss.
func OfKeptWrites() []property.Invariant {
	return []property.Invariant{
		NodesStayInCatalog, MonotonicIndex, OneResultPerIndex, WakeUp, SumOfAccounts, FencingTokens, SessionTTL, LockDelay,
		SkippedTimeout, Slots, AgeOfDNSAnswers, CompleteSnapshots, SafeRecovery, NoFalseAbsence, NoFalseFailure,
	}
}

// OfOneLog lists the invariants that assume that the raft group has had one log from its start. A recovery excuses them.
func OfOneLog() []property.Invariant {
	return []property.Invariant{SizeOfRaftGroup, RemovalOfVoters, RestoredState, IndexesAfterRestore, LocksAfterRestore}
}

// OfOneCluster lists the invariants, besides OfKeptWrites, that assume that client agents serve the tokens and the catalog
// of their own cluster. An agent's allowed move to another cluster excuses them.
func OfOneCluster() []property.Invariant {
	return []property.Invariant{
		PermissionsMatchRules, RevocationTakesEffect, RevocationEndsQueries, ValidTokenWorks,
		LoginMatchesModel, TokenEndsWithLogout, TokenEndsWithMethod, ModelOfDNS,
	}
}
