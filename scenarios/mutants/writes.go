package mutants

import "slices"

// writeMutants returns bugs that the agent once had in what its writes do, and bugs in the upgrade to their fixes.
func writeMutants() []Mutant {
	const model, acls = "catalog-model.yaml", "acl-revocation.yaml"
	return slices.Concat(
		fromEdits([]edit{
			{
				"node-keeps-omitted-id", "catalog", model,
				"a registration without an ID leaves the node's ID, so a later use of that ID removes the node",
				"fsm/catalog/register.go", "	respelled := ", "	n.ID = cmp.Or(n.ID, old.ID)\n	respelled := ",
			},
			{
				"spelling-renames-node", "catalog", model,
				"a registration that differs only in the letter case of the name renames the node",
				"fsm/catalog/register.go", " && (r.Replace || r.KeepMeta)\n", "\n",
			},
			{
				"skipped-node-reserves-name", "catalog", model,
				"a registration with SkipNodeUpdate is refused because of a node ID that it would not store",
				"fsm/catalog/register.go", " && !(r.SkipNodeUpdate && feature.WriteRules.Enabled(tx)) {", " {",
			},
			{
				"renamed-node-inherits-index", "catalog", model,
				"a node that is renamed to the name of another node gets that node's CreateIndex",
				"fsm/catalog/register.go", "			n.CreateIndex = renamed.CreateIndex // ", "			// ",
			},
			{
				"empty-fields-not-stored", "catalog", model,
				"a registration of a service that only replaces absent metadata with empty metadata is dropped",
				"fsm/catalog/register.go", "(sameShape || !feature.WriteRules.Enabled(tx))", "(sameShape || tx != nil)",
			},
			{
				"invalid-weights-stored", "catalog", model,
				"a negative weight is stored as 0, and one above 65535 as it is",
				"server/catalog.go", "w.Passing < 1 || w.Warning < 0 || max(w.Passing, w.Warning) > math.MaxUint16",
				"w.Passing == math.MinInt",
			},
			{
				"session-survives-brief-failure", "sessions", model,
				"a session survives if one registration makes its check critical and then passing",
				"fsm/catalog.go", "	for _, c := range w.Failed {\n",
				"	for _, c := range w.Failed {\n		if catalog.CheckRequirements(tx, c.Node, []string{c.CheckID}) == nil {\n" +
					"			continue\n		}\n",
			},
			{
				"check-ignores-its-session", "sessions", model,
				"a check of type session loses its SessionName, and does not follow that session",
				"fsm/catalog/register.go", `c.Definition.SessionName != "" && !feature.WriteRules.Enabled(tx)`,
				`c.Definition.SessionName != ""`,
			},
			{
				"session-not-as-given", "sessions", model,
				"a session loses its field Checks, and shows a shortened lock-delay",
				"fsm/session.go", "given != nil && feature.WriteRules.Enabled(tx)", "given != nil && tx == nil",
			},
			{
				"service-meta-unchecked", "catalog", "api-model.yaml",
				"the catalog stores service metadata with which Consul cannot restore a snapshot",
				"server/catalog.go", "definition.ValidateMeta(s.Meta)", "definition.ValidateMeta(nil)",
			},
		}),
		fromEdits([]edit{
			{
				"absence-checked-by-reader", "access control", "api-model.yaml",
				"`check-not-exists` needs only key:read",
				"fsm/authz/txn.go", "		if !feature.WriteRules.Enabled(tx) {\n", "		if tx != nil {\n",
			},
			{
				"repeated-registration-denied", "access control", model,
				"a registration that changes nothing needs node:write",
				"server/catalog.go", "if len(changed) > 0 {", "if len(changed) >= 0 {",
			},
			{
				"repeated-deletion-denied", "access control", model,
				"a transaction needs node:write to delete an instance that is already gone",
				"fsm/authz/txn.go", `s.Service != "" && feature.WriteRules.Enabled(w.tx)`, "w.tx == nil",
			},
		}),
		escaping("the current release is never the older one in a run",
			edit{
				"unknown-guarded-command-skipped", "upgrades", acls,
				"a server skips an unknown command if it carries a token, and its state diverges",
				"fsm/acl.go", "f.lookUp(Type(g.Command[0]), ", "f.lookUp(Type(g.Command[0])|IgnoreUnknown, ",
			},
		),
		fromEdits([]edit{
			{
				"failed-old-server-ignored", "upgrades", "upgrade-old-format.yaml",
				"the leader enables a feature although a failed server lacks it",
				"server/features.go", "if !f.AnnouncedIn(m.Tags) {", "if !f.AnnouncedIn(m.Tags) && m.Status == gossip.StatusAlive {",
			},
		}),
	)
}
