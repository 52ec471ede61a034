package mutants

// tourMutants returns bugs that need an event, and then the use of a feature in a calm cluster.
func tourMutants() []Mutant {
	const replicator = "internal/acl/aclrepl/aclrepl.go"
	return []Mutant{fromParts([]edit{
		{
			"replicates-in-one-term", "access control", "tour-secured.yaml",
			"a server of a secondary datacenter replicates no ACLs when it leads a second time",
			replicator, "	limiter := rate.NewLimiter(", "	if r.hasRun {\n		return\n	}\n	r.hasRun = true\n	limiter := rate.NewLimiter(",
		},
		{
			name: "replicator-has-run", bug: "the replicator remembers its first term", file: replicator,
			old: "type Replicator struct {\n", new: "type Replicator struct {\n	hasRun bool\n",
		},
	})}
}
