package mutants

import "tribune/sim/overlay"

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
			"internal/backup/recovery/recovery.go", "slices.MaxFunc(", "slices.MinFunc(",
		},
		{
			"recovered-halves-merge", "backups.yaml", "a leader adds a server that belongs to another raft group",
			"leader/group.go", "if disjoint(members, theirs) {", "if false && disjoint(members, theirs) {",
		},
		{
			"save-without-sessions", "restores.yaml", "a snapshot has locks but not their sessions",
			"internal/backup/snapshot/write.go", "	writeAll(w, typeSession, state.Sessions.Sessions)\n", "",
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
			"kv/restore.go", "	e.LockIndex = max(e.LockIndex, m.LockIndex+1)\n", "",
		},
		{
			"import-without-grace", "restores.yaml",
			"restored nodes get no grace period for their agents to join, so their sessions end",
			"leader/catalog.go", "c.CreateIndex < d.graceIndex()", "false",
		},
	} {
		all = append(all, Mutant{
			Name: m.name, Area: "backup", Bug: m.bug, Scenario: m.scenario, MaxSeeds: 5,
			Patches: []overlay.Patch{{Name: m.name, Why: m.bug, File: "tribune/impl/" + m.file, Old: m.old, New: m.new}},
		})
	}
	return all
}
