package mutants

// trustMutants returns bugs in which a server relies on what it can no longer know. Release 0.12.0 had them all.
func trustMutants() []Mutant {
	return fromEdits([]edit{
		{
			"default-read-trusts-lease", "consistent reads", "default-under-drift.yaml",
			"a leader serves default reads under its lease, although lease_reads is not set",
			"server/confirm.go", "s.config.Raft.LeaseReads || c.isStale()", "true || c.isStale()",
		},
		{
			"follower-read-trusts-lease", "consistent reads", "default-under-drift.yaml",
			"a leader lets a follower serve default reads under its lease, although lease_reads is not set",
			"server/mirror.go", "s.config.Raft.LeaseReads && s.holdsReadLease()", "s.holdsReadLease()",
		},
		{
			"unreplicated-copies-trusted", "access control", "steps-revoked-replication.yaml",
			"a secondary datacenter honours its copies of deleted tokens while the primary refuses its replication token",
			"server/aclserver/resolve.go", "s.distrustsCopies.Load():", "s.distrustsCopies.Load() && false:",
		},
	})
}
