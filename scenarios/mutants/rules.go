package mutants

// ruleMutants returns bugs that break a rule long before they do visible damage, and one that would keep a run from ending.
func ruleMutants() []Mutant {
	const send = "	var err error\n	if ahead := t.followers.begin(id, args);"
	return fromEdits([]edit{
		{
			"state-machine-deadlocks", "state store", "neighbors.yaml",
			"before a transaction, the state machine does not commit its batch, and so waits for a lock that it holds",
			"fsm/fsm.go", "	f.commit(b.tx)\n	response := c.apply(f, nil,", "	response := c.apply(f, nil,",
		},
		{
			"unsent-entries-counted", "raft", "write-bursts.yaml",
			"the leader counts all entries of a request as stored, although it had sent only the first ones ahead",
			"consensus/ahead.go", "		args.Entries = args.Entries[:min(len(args.Entries), c.entries)]\n", "",
		},
		{
			"backlog-crawls", "raft", "backlog-on-lan.yaml",
			"the leader pauses for 0.9 s before each message to a follower that lags",
			"consensus/prompt.go", send,
			"	if hasEntries && args.PrevLogEntry+200 < args.LeaderCommitIndex {\n		t.node.sleep(900 * time.Millisecond)\n	}\n" + send,
		},
		{
			"acls-forgotten-in-outage", "access control", "acl-disabled-agent.yaml",
			"while no server is alive, a client agent without acl.enabled forgets that its servers check tokens",
			"client/client.go", "		k.recordACLs(enforcing > 0) // before any request can reach these servers\n	}\n",
			"	}\n	k.recordACLs(enforcing > 0)\n",
		},
		{
			"private-key-shared", "access control", "acl-disabled-agent.yaml",
			"a client agent without acl.enabled gives a service's cached private key to any token",
			"agent/http.go", "	o.Datacenter = cmp.Or(o.Datacenter, c.Datacenter)\n", "",
		},
	})
}
