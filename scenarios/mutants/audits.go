package mutants

// auditMutants returns bugs that audits catch.
func auditMutants() []Mutant {
	return fromEdits([]edit{
		{
			"snapshots-cancelled", "snapshots", "audit-servers.yaml",
			"a server cancels each of its snapshots, so its log grows forever",
			"fsm/snapshot.go", "	return sink.Close()\n", "	_ = sink.Cancel()\n	return io.ErrShortWrite\n",
		},
		{
			"connection-limit-off-by-one", "forwarding", "audit-servers.yaml",
			"the server port accepts one connection more than its limit per peer",
			"rpc/port.go", "p.conns.add(c, remoteIP(c), limit)", "p.conns.add(c, remoteIP(c), limit+1)",
		},
		{
			"volatile-check", "anti-entropy", "audit-agent.yaml",
			"a check that was registered through `/v1/agent/check/register` is gone after a restart",
			"local/register.go", "if err := s.files.saveCheck(c); err != nil {", "if err := s.files.saveChecks(nil); err != nil {",
		},
		{
			"endless-grace", "backup", "audit-grace.yaml",
			"the grace period of a restore never ends",
			"server/leader/restore.go", "if status.Last.ID != r.graceID {", "if status.Last.ID != \"\" {",
		},
		{ // A storm found this one in the agent.
			"resurrected-node", "catalog", "audit-absent-nodes.yaml",
			"by marking a node as failed, the leader undoes the node's concurrent deregistration",
			"server/leader/catalog.go", "d.commit(ctx, fsm.TxnType, r)",
			"d.commit(ctx, fsm.RegisterType, api.RegisterRequest{Node: c.Node, Check: &r.Ops[0].Check.Check, SkipNodeUpdate: true})",
		},
		{
			"check-id-stolen", "access control", "audit-anti-entropy.yaml",
			"a token may replace the check of another service by registering its ID",
			"local/authorize.go", "taken != nil && !taken.deleted {", "taken != nil && taken.deleted {",
		},
		{ // Release 0.10.0 had this one and the next two.
			"removed-before-first-result", "anti-entropy", "audit-anti-entropy.yaml",
			"the initial status of a check counts toward the removal of its service",
			"local/table.go", "		t.setCheck(c)\n", "		c.trackCritical(c.Status)\n		t.setCheck(c)\n",
		},
		{
			"removed-after-registration", "anti-entropy", "audit-anti-entropy.yaml",
			"a service that was registered again is removed for its earlier failures",
			"local/register.go", "	c.criticalSince = time.Time{}\n", "	_ = time.Time{}\n",
		},
		{
			"registration-keeps-ttl", "anti-entropy", "audit-anti-entropy.yaml",
			"an equal registration does not restart the TTL of its check",
			"local/register.go", "if c.definition.TTL > 0 && c.probe != nil {", "if c.definition.TTL < 0 && c.probe != nil {",
		},
	})
}
