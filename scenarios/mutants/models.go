package mutants

// modelMutants returns bugs that the models catch only by a rule of detail: on leaks, orders, empty values or recursors.
func modelMutants() []Mutant {
	const stopsUnlessAlias = "if c.probe != nil && c.Type != alias {"
	aliasKeepsRunning := fromParts([]edit{
		{
			"alias-keeps-running", "anti-entropy", "steps-leaks.yaml",
			"an alias check keeps running after its deregistration",
			"local/register.go", "the removal can be repeated\n	}\n	if c.probe != nil {", "the removal can be repeated\n	}\n	" + stopsUnlessAlias,
		},
		{
			"alias-outlives-service", "", "", "or after that of its service",
			"local/register.go", "range checks {\n		if c.probe != nil {", "range checks {\n		" + stopsUnlessAlias,
		},
	})
	return append(fromEdits([]edit{
		{
			"near-never-wakes", "blocking queries", "steps-near.yaml",
			"a blocking query with `near` sleeps through changes",
			"server/catalog.go", "		index, found, err := find(tx, ws)\n",
			"		if r.Source.Node != \"\" {\n			ws = nil\n		}\n		index, found, err := find(tx, ws)\n",
		},
		{
			"query-ignores-near", "catalog", "steps-near.yaml",
			"a prepared query does not sort its instances by the distance from its `Near`",
			"server/query.go", "cmp.Or(from.Node, q.Service.Near)", "cmp.Or(from.Node, \"\")",
		},
		{
			"empty-list-is-null", "catalog", "steps-near.yaml",
			"an empty list of nodes, instances or checks is `null`",
			"httpapi/catalog.go", "return nonNil(resp.Items), err", "return resp.Items, err",
		},
		{
			"resent-lookup-has-new-id", "DNS", "steps-recursors.yaml",
			"each copy of a lookup gets a new ID, so a slow recursor is never heard",
			"dns/recurse.go", "	if err := c.WriteMsg(query); err != nil {", "	query.Id = dns.Id()\n	if err := c.WriteMsg(query); err != nil {",
		},
	}), aliasKeepsRunning)
}
