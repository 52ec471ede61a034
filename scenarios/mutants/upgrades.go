package mutants

// upgradeMutants returns bugs that show only beside servers of an earlier release.
func upgradeMutants() []Mutant {
	const area, storms = "upgrades", "upgrade-old-format.yaml"
	return fromEdits([]edit{
		{
			"command-before-all-servers", area, storms,
			"the leader commits a new command although some servers do not know it",
			"server/features.go", "	if f == feature.None {\n", "	if f <= feature.Newest {\n",
		},
		{
			"upgrade-while-old-server-restarts", area, "last-old-server-leaves.yaml",
			"the upgrade completes while the last old server has left for a restart, and shuts it out",
			"server/left_servers.go", "	if len(names) > 0 {\n", "	if false {\n",
		},
		{
			"old-command-applied-differently", area, storms,
			"a server applies a registration by the new rules while servers of the earlier release still apply the old ones",
			"fsm/catalog/register.go", "	if !feature.WriteRules.Enabled(tx) {\n		if n.ID ==", "	if tx == nil {\n		if n.ID ==",
		},
		{
			"snapshot-too-new", area, storms,
			"a server writes snapshots in the newest format, which the earlier release cannot load",
			"fsm/state.go", "case s.Feature != feature.None:", "case s.Feature <= feature.Newest:",
		},
		{
			"field-renamed-on-the-wire", area, storms,
			"the key of a forwarded read has another name on the wire, so a server of the other release ignores it",
			"api/kv.go", "type KVRequest struct {\n	Key     string", "type KVRequest struct {\n	Key     string `codec:\"Name\"`",
		},
	})
}
