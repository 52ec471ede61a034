package invariant

import "tribune/linearizability/property"

func backups() []property.Invariant {
	return []property.Invariant{
		CompleteSnapshots, RestorableState, SafeRecovery, SeparateRecoveries, RestoredState, IndexesAfterRestore,
		LocksAfterRestore, ImportedKeys,
	}
}

// The invariants of snapshots, restores and recoveries.
var (
	CompleteSnapshots = property.Invariant{
		Name: "complete snapshots",
		Requirement: "a snapshot that arrives without an error is intact, and has the key that its client had just " +
			"written",
	}
	// RestorableState excuses an index that the write rules of release 0.1.0 leave behind, and that no snapshot holds.
	RestorableState = property.Invariant{
		Name:        "restorable state",
		Requirement: "a raft snapshot and a backup of the final state can be restored, and give the same rows",
	}
	SafeRecovery = property.Invariant{
		Name:        "safe recovery",
		Requirement: "a recovered server has every acknowledged write, unless `tribune recover` warned of a loss",
		Source:      "Ongaro and Ousterhout 2014, section 5.4.1",
	}
	SeparateRecoveries = property.Invariant{
		Name:        "separate recoveries",
		Requirement: "servers that were recovered separately never form one raft group",
	}
	RestoredState = property.Invariant{
		Name:        "restored state",
		Requirement: "an acknowledged restore is in the log, and brings back the state at the snapshot's index",
	}
	IndexesAfterRestore = property.Invariant{
		Name: "indexes after a restore",
		Requirement: "new writes get indexes above all earlier ones, and a watcher gets a restored value with a " +
			"higher index",
	}
	LocksAfterRestore = property.Invariant{
		Name:        "locks after a restore",
		Requirement: "a lock that a restore releases keeps its lock-delay, and no `LockIndex` of a key is issued twice",
	}
	ImportedKeys = property.Invariant{
		Name: "imported keys",
		Requirement: "keys from a restored Consul snapshot stay during the restore's grace period, though their " +
			"node never joins and no session is renewed",
	}
)
