package mutants

// ruleMutants returns bugs that break a rule long before they do visible damage, and one that would keep a run from ending.
func ruleMutants() []Mutant {
	return fromEdits([]edit{
		{
			"state-machine-deadlocks", "raft", "partition.yaml",
			"from its 300th entry on, a state machine waits for a lock that it holds",
			"consensus/state.go", "	if s.recording == nil {\n		return s.applyLocked(logs)\n",
			"	if logs[0].Index >= 300 {\n		s.applyMu.Lock()\n	}\n	if s.recording == nil {\n		return s.applyLocked(logs)\n",
		},
	})
}
