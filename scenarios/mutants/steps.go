package mutants

// stepMutants returns bugs that stepwise runs catch.
func stepMutants() []Mutant {
	return fromEdits([]edit{
		{ // A storm found this one in the agent.
			"overridden-check-forgets", "anti-entropy", "steps-overridden-check.yaml",
			"a TTL check that is defined in a file and through the API loses its status in a restart",
			"local/files.go", "return f.remove(checksDir, ids...) //", "return f.deleteChecks(ids...) //",
		},
		{ // Release 0.7.0 had this one.
			"only-server-fails-its-checks", "anti-entropy", "steps-only-server.yaml",
			"the restart of an only server ends the sessions that are bound to its healthy checks",
			"agent/local.go", "settings.Takeover = true", "settings.Takeover = false",
		},
		{
			"inherited-status-lasts", "anti-entropy", "steps-only-server.yaml",
			"a service that has failed while the only server was down passes for up to a whole interval",
			"local/takeover.go", "probe.Hurry()", "_ = probe",
		},
		{ // A storm found this one in the agent.
			"vote-on-dead-connection", "raft", "steps-dead-connections.yaml",
			"a candidate loses an election for each idle connection that its peers have closed",
			"consensus/transport.go", "for range connectionPool + 1 {", "for range 1 {",
		},
		{ // A storm found this one in the agent.
			"keepalive-by-wall-clock", "forwarding", "steps-clock-set-back.yaml",
			"a client agent drops its connections to the servers after its clock was set back",
			"rpc/client.go", "Timeout: noKeepaliveTimeout", "Timeout: keepaliveTimeout",
		},
		{ // A storm found this one in the agent.
			"flap-lost-in-replay", "state store", "steps-flapping-check.yaml",
			"after a restart, the UI shows a check that failed briefly as having passed all along",
			"fsm/fsm.go", "f.recordTimes(b.tx)", "",
		},
		{ // A storm found this one in the agent.
			"certificate-evicted-early", "blocking queries", "steps-first-certificates.yaml",
			"a request for one service's certificate drops the entry that another request is about to fill",
			"local/leaf/leaf.go", "other.users.Load() == 0 &&", "other.users.Load() >= 0 &&",
		},
		{ // Release 0.11.0 had this one, and the next five.
			"dead-node-returns", "catalog", "steps-dead-node.yaml",
			"the leader registers the node of a dead agent again after its deregistration",
			"server/leader/catalog.go", "r); !found || err != nil {", "r); !found && err != nil {",
		},
		{
			"dead-agent-replaces-external-node", "catalog", "steps-dead-node.yaml",
			"the leader deletes an external node that has the name of a dead agent",
			"server/leader/catalog.go", "return serfCheck != nil, err", "return serfCheck != nil || err == nil, err",
		},
		{
			"parameter-overrides-datacenter", "catalog", "steps-datacenter-in-body.yaml",
			"a write to the catalog goes to the datacenter of ?dc, although its body names another",
			"httpapi/body.go", "cmp.Or(o.Datacenter, datacenter(q))", "cmp.Or(datacenter(q), o.Datacenter)",
		},
		{
			"silent-voter-counts-as-healthy", "raft", "steps-silent-voter.yaml",
			"the leader's gauges hide a voter that gets no entries, as long as its gossip works",
			"agent/leader.go", "Silence(member.ID) < maxSilence", "Silence(member.ID) >= 0",
		},
		{
			"limits-lock-operators-out", "forwarding", "steps-request-limits.yaml",
			"the servers' rate limits also refuse the requests for raft and autopilot",
			"server/pipeline.go", "if !c.Unlimited {", "if !c.AnyServer {",
		},
		{
			"dotted-query-not-found", "catalog", "steps-dotted-query.yaml",
			"a prepared query with a dot in its name has no name in the form of RFC 2782",
			"dns/question.go", "name: queryName(labels)}", `name: strings.Join(labels, ".")}`,
		},
		{
			"recursor-needs-udp", "catalog", "steps-recursors.yaml",
			"an SRV answer over TCP lacks the addresses from a recursor whose UDP port is closed",
			"dns/resolve.go", "r.exchange(r.ctx, r.network(), query)", `r.exchange(r.ctx, "udp", query)`,
		},
		{
			"hang-up-ends-equal-queries", "blocking queries", "steps-interference.yaml",
			"when a client hangs up, the blocking queries that shared its execution end too",
			"request/coalesce/coalesce.go", "case f.abandoned, f.timedOut", "case f.timedOut",
		},
		{
			"delta-drops-deletion", "blocking queries", "steps-deltas.yaml",
			"the differences that a server sends keep an item that was deleted between two unchanged ones",
			"request/delta/edits.go", "		at, unchanged := positions.find(item)\n",
			"		at, unchanged := positions.find(item)\n" +
				"		if n := len(edits); unchanged && n > 0 && edits[n-1].Add == 0 {\n" +
				"			edits[n-1].Keep = max(edits[n-1].Keep, at-edits[n-1].From)\n		}\n",
		},
		{
			"cache-ignores-filter", "catalog", "steps-interference.yaml",
			"a cached read gets the result of a read with another filter",
			"client/cache/cache.go", "Token: r.Token, Filter: r.Filter,", "Token: r.Token,",
		},
		{
			"coordinates-dropped", "catalog", "steps-interference.yaml",
			"agents send their coordinates under a name that the catalog does not have",
			"agent/coordinate.go", "Node: node, Coord: c", `Node: node + ".", Coord: c`,
		},
		{
			"replica-misses-updates", "access control", "steps-interference.yaml",
			"a secondary datacenter copies new roles, but not changes of them",
			"server/aclrepl/diff.go", "	return b, cmp.Or(errs[:]...)",
			"	b.Roles = slices.DeleteFunc(b.Roles, func(r api.ACLRole) bool { return local.Roles.Hashes[r.ID] != nil })\n" +
				"	return b, cmp.Or(errs[:]...)",
		},
		{ // Release 0.11.0 had this one.
			"allow-opens-leaderless-server", "access control", "steps-allow-without-leader.yaml",
			"with the down policy allow, a server without a leader serves its own endpoints to any token",
			"server/aclserver/resolve.go", "s.Secondary() || aclstate.Active(tx)", "s.Secondary()",
		},
		{
			"stalled-replication-hidden", "access control", "steps-stalled-replication.yaml",
			"the gauges of ACL replication stay at 1 after its token was deleted",
			"server/aclrepl/aclrepl.go", "return r.roundDone != nil &&", "return !r.status.LastSuccess.IsZero() &&",
		},
		{
			"probe-without-body", "anti-entropy", "steps-agent.yaml",
			"an HTTP check does not send its body",
			"local/check/http.go", "strings.NewReader(d.Body)", `strings.NewReader("")`,
		},
		{
			"altered-service-stays", "anti-entropy", "steps-drift.yaml",
			"anti-entropy does not undo a change of its service in the catalog",
			"local/diff.go", "n.synced = n.Same(r)", "n.synced = n.synced || n.Same(r)",
		},
		{
			"overview-ignores-node", "catalog", "steps-drift.yaml",
			"the UI shows the instances on a failing node as passing",
			"fsm/overview/model.go", "health.Worse(n.status, serviceChecks.Status)", "serviceChecks.Status",
		},
		{
			"handler-runs-again", "blocking queries", "steps-agent.yaml",
			"the handler of a watch runs again after a restart, although its result is the same",
			"local/watch/engine.go", "e.results.last(id), log", "e.results.last(w.kind), log",
		},
	})
}
