package mutants

import "tribune/sim/detrt/overlay"

// nameMutants returns bugs that need unusual names, rules or sizes in the stored data.
func nameMutants() []Mutant {
	var all []Mutant
	for _, m := range []struct{ name, area, scenario, bug, escapes, file, old, new string }{
		{
			"zero-byte-ends-name", "state store", "catalog-model.yaml",
			"a search for a name also finds those that continue with a zero byte, so removing a service can remove " +
				"the checks of its node", "",
			"store/key.go", `names.Fold(name), "\x00", escapedZero)`, `names.Fold(name), "\x00", nameEnd)`,
		},
		{
			"index-dropped-by-prefix", "blocking queries", "catalog-model.yaml",
			"removing a service also removes the index of one whose name continues with a zero byte",
			"in the seeds that were tried, no response showed the missing index",
			"store/store.go", "	if t.Legacy() {\n		_, err = t.deleteAll(", "	if true {\n		_, err = t.deleteAll(",
		},
		{
			"backup-with-two-spellings", "backup", "catalog-model.yaml",
			"a snapshot cannot be restored after a node was registered as `izmir` and as `İzmir`", "",
			"backup/snapshot/catalog.go", "if !names.Equal(c.Node, reg.Node) {",
			"if !bytes.EqualFold([]byte(c.Node), []byte(reg.Node)) {",
		},
		{
			"service-stolen-by-spelling", "access control", "audit-anti-entropy.yaml",
			"a token may replace an agent's service `billing` by registering the ID `bİlling`", "",
			"local/authorize.go", "[keyOf(d.ID)]; n != nil &&", "[keyOf(d.ID)]; n != nil && strings.EqualFold(n.ID, d.ID) &&",
		},
		{
			"backup-with-deep-proxy", "backup", "backups.yaml",
			"no snapshot can be verified while a proxy has deeply nested settings",
			"only an earlier release accepts such settings",
			"backup/snapshot/record.go", "	h.MaxDepth = maxDepth\n", "",
		},
		{
			"repeated-argument-grants-more", "access control", "restores.yaml",
			"a restored policy that sets an argument twice gets the stronger value",
			"only a snapshot of Consul can have such a policy, and the scenarios restore their own",
			"acl/parse.go", "	if p.legacy {", "	if true {",
		},
		{
			"unlimited-tree-reads", "state store", "api-model.yaml",
			"a small transaction without a token makes a server collect each key 128 times",
			"no workload sends costly requests, and no check bounds the memory of one",
			"server/limits.go", "if reads > maxTreeReads {", "if false {",
		},
	} {
		all = append(all, Mutant{
			Name: m.name, Area: m.area, Bug: m.bug, Scenario: m.scenario, Escapes: m.escapes,
			Patches: []overlay.Patch{{Name: m.name, Why: m.bug, File: "tribune/impl/" + m.file, Old: m.old, New: m.new}},
		})
	}
	return all
}
