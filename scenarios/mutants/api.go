package mutants

import "tribune/sim/detrt/overlay"

// apiMutants returns small bugs in corner cases of the API. The reference model catches most of them.
func apiMutants() []Mutant {
	return fromEdits([]edit{
		{
			"flags-not-compared", "state store", "api-model.yaml",
			"a write that changes only a key's flags is dropped",
			"fsm/kv/kv.go", "if old.Flags == e.Flags && bytes.Equal(", "if bytes.Equal(",
		},
		{
			"ttl-by-wall-clock", "sessions", "api-model.yaml",
			"the leader measures a session's TTL with its wall clock",
			"server/leader/sessions.go", "	l.due[id] = due\n", "	due = due.Round(0)\n	l.due[id] = due\n",
		},
		{
			"only-keys-consistent", "consistent reads", "api-deposed-leader.yaml",
			"the leader confirms its leadership for consistent reads of key/value entries, but not of the catalog",
			"server/read.go", "(tooOld || opts.RequireConsistent)", "(tooOld || opts.RequireConsistent && c.Name == api.MethodKVGet)",
		},
		{
			"snapshot-forgets-behavior", "snapshots", "api-model.yaml",
			"a session that is loaded from a snapshot releases the keys that it should delete",
			"fsm/session/session.go", "	return Dump{found, index}, err",
			"	for i := range found {\n		found[i].Behavior = api.SessionRelease\n	}\n	return Dump{found, index}, err",
		},
		// The reference model found these three in the agent.
		{
			"template-outlives-update", "prepared queries", "api-model.yaml",
			"a query template that is updated to a plain query still matches prefixes",
			"store/table.go", "k.key); !stays {",
			`k.key); !stays && (remove || !bytes.HasPrefix(k.key, []byte("=")) ||
			slices.ContainsFunc(newKeys, func(n treeKey) bool { return n.tree == k.tree })) {`,
		},
		{
			"node-id-unwatched", "blocking queries", "api-model.yaml",
			"a blocking read of a node by its ID may keep waiting when the ID changes",
			"fsm/catalog/read.go", "if err != nil || !mayBeID || n != nil &&", "if true || !mayBeID || n != nil &&",
		},
		{
			"renewal-in-capitals", "sessions", "audit-leader.yaml",
			"a session expires although it was renewed, if the request had its ID in upper case",
			"server/leader/sessions.go", "d.leases.renew(strings.ToLower(id),", "d.leases.renew(strings.Clone(id),",
		},
	})
}

// edit is a mutant that replaces one piece of a file in impl.
type edit struct{ name, area, scenario, bug, file, old, new string }

func fromEdits(edits []edit) []Mutant {
	var all []Mutant
	for _, m := range edits {
		all = append(all, Mutant{
			Name: m.name, Area: m.area, Bug: m.bug, Scenario: m.scenario,
			Patches: []overlay.Patch{{Name: m.name, Why: m.bug, File: "tribune/impl/" + m.file, Old: m.old, New: m.new}},
		})
	}
	return all
}

// fromParts returns the mutant of the first edit, with the patches of all.
func fromParts(edits []edit) Mutant {
	parts := fromEdits(edits)
	m := parts[0]
	for _, part := range parts[1:] {
		m.Patches = append(m.Patches, part.Patches...)
	}
	return m
}

// escaping is like fromEdits, for mutants that their scenarios miss for one reason.
func escaping(reason string, edits ...edit) []Mutant {
	all := fromEdits(edits)
	for i := range all {
		all[i].Escapes, all[i].MaxSeeds = reason, 5
	}
	return all
}
