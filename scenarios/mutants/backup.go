package mutants

import "tribune/sim/detrt/overlay"

// backupMutants returns bugs of snapshots, restores and recoveries.
func backupMutants() []Mutant {
	var all []Mutant
	for _, m := range []struct{ name, scenario, bug, file, old, new string }{
		{
			"save-from-follower", "backups.yaml", "a follower serves a snapshot request itself, even if it lags behind",
			"httpapi/snapshot.go", "	stream, err := request.SnapshotSave()", "	o.AllowStale = true\n	stream, err := request.SnapshotSave()",
		},
		{
			"recover-shortest-log", "backups.yaml", "`tribune recover` chooses the least up-to-date server",
			"cli/recovery/recovery.go", "slices.MaxFunc(", "slices.MinFunc(",
		},
		{
			"save-without-sessions", "restores.yaml", "a snapshot has locks but not their sessions",
			"backup/snapshot/write.go", "	writeAll(w, typeSession, state.Sessions.Sessions)\n", "",
		},
		{
			"restore-unseen-by-watchers", "restores.yaml", "indexes decrease after a restore, so watchers miss it",
			"server/snapshot.go", "max(index, status.Last.Index)", "max(index, 0*status.Last.Index)",
		},
		{
			"restore-offset-forgotten", "restores.yaml", "a server that restarts after a restore may assign lower indexes",
			"fsm/snapshot.go", "	f.offset.Store(s.Restore.Last.Offset)\n", "",
		},
		{
			"restore-without-lock-delay", "restores.yaml", "a lock that a restore releases can be acquired at once",
			"fsm/restore.go", "] = lockDelayOf(current, s)\n", "] = 0\n",
		},
		{
			"restore-reuses-lock-index", "restores.yaml",
			"after a restore, `LockIndex` continues from the snapshot's value, so fencing tokens can repeat",
			"fsm/kv/restore.go", "	e.LockIndex = max(e.LockIndex, m.LockIndex+1)\n", "",
		},
		{
			"import-without-grace", "restores.yaml",
			"restored nodes get no grace period for their agents to join, so their sessions end",
			"server/leader/catalog.go", "c.CreateIndex < d.graceIndex()", "false",
		},
	} {
		all = append(all, Mutant{
			Name: m.name, Area: "backup", Bug: m.bug, Scenario: m.scenario,
			Patches: []overlay.Patch{{Name: m.name, Why: m.bug, File: "tribune/impl/" + m.file, Old: m.old, New: m.new}},
		})
	}
	return append(all, recoveredHalvesMerge(), restoreShortensLockDelay())
}

// recoveredHalvesMerge also gives all recoveries one ID, since gossip would otherwise keep the halves apart.
func recoveredHalvesMerge() Mutant {
	return fromParts([]edit{
		{
			"recovered-halves-merge", "backup", "backups.yaml", "a leader adds a server that belongs to another raft group",
			"server/leader/group.go", "if disjoint(members, theirs) {", "if false && disjoint(members, theirs) {",
		},
		{
			name: "one-recovered-id", bug: "all recoveries of a cluster give it the same ID",
			file: "server/recovered.go", old: "former.Recovered(r.Key)", new: `former.Recovered("")`,
		},
	})
}

// restoreShortensLockDelay is a bug that a storm found in the agent. Either of two guards prevents it.
func restoreShortensLockDelay() Mutant {
	return fromParts([]edit{
		{
			"restore-shortens-lock-delay", "backup", "audit-restored-locks.yaml",
			"a restore replaces a running lock-delay by the shorter one that the key has in the snapshot",
			"fsm/restore.go", "delayed[l.Key] = true", "delayed[l.Key] = false",
		},
		{
			name: "last-delay-wins", bug: "a lock-delay replaces a longer one",
			file: "server/lock_delays.go", old: "end.After(delay.end) {", new: "true {",
		},
	})
}
