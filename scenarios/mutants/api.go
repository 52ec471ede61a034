package mutants

import "tribune/sim/overlay"

// apiMutants returns small bugs in rarely used parts of the API, for the reference model to catch.
func apiMutants() []Mutant {
	var all []Mutant
	for _, m := range []struct{ name, area, scenario, bug, file, old, new string }{
		{
			"flags-not-compared", "state store", "api-model.yaml",
			"a write that changes only a key's flags is dropped",
			"kv/kv.go", "if old.Flags == e.Flags && bytes.Equal(", "if bytes.Equal(",
		},
		{
			"ttl-by-wall-clock", "sessions", "api-model.yaml",
			"the leader measures a session's TTL with its wall clock",
			"leader/sessions.go", "		known[s.ID] = due\n", "		due = due.Round(0)\n		known[s.ID] = due\n",
		},
		{
			"only-keys-consistent", "consistent reads", "api-deposed-leader.yaml",
			"the leader confirms its leadership only for consistent reads of the KV store",
			"server/read.go", "(old || opts.RequireConsistent)", "(old || opts.RequireConsistent && c.Name == api.MethodKVGet)",
		},
		{
			"snapshot-forgets-behavior", "snapshots", "api-model.yaml",
			"after a snapshot, a session releases the keys that it should delete",
			"session/session.go", "	return Dump{found, index}, err",
			"	for i := range found {\n		found[i].Behavior = api.SessionRelease\n	}\n	return Dump{found, index}, err",
		},
	} {
		all = append(all, Mutant{
			Name: m.name, Area: m.area, Bug: m.bug, Scenario: m.scenario, MaxSeeds: 10,
			Patches: []overlay.Patch{{Name: m.name, Why: m.bug, File: "tribune/impl/" + m.file, Old: m.old, New: m.new}},
		})
	}
	return all
}
