package mutants

// excusedMutants returns bugs that a check would miss if a mild fault, a small buffer or a backlog excused more
// than it explains.
func excusedMutants() []Mutant {
	const (
		buffers = "catalog-model-small-buffers.yaml"
		commit  = "	index, response, err := s.commitAs(ctx, c, fsm.KVSType, &r)"
		backlog = "backlog.yaml"
		send    = "	var err error\n	if ahead := t.followers.begin(id, args);"
	)
	return fromEdits([]edit{
		{
			"cut-off-holder-waits", "locks", "lock-holder-under-loss.yaml",
			"an agent that is cut off never ends the blocking query of a lock's holder",
			"request/cutoff/cutoff.go", "		if time.Since(g.arrived) >= request.HoldTimeout {", "		if time.Since(g.arrived) >= request.HoldTimeout && false {",
		},
		{
			"leaked-request-buffer", "limits", buffers,
			"a large request never gives back its room in the request buffer",
			"base/memory/intake.go", "	r.intake.held.Add(-r.intake.counted(r.received))\n", "",
		},
		{
			"leaked-response-buffer", "limits", buffers,
			"a large response never gives back its room in the response buffer",
			"base/memory/budget.go", "		*held -= r.size\n", "		*held -= 0\n",
		},
		{
			"writes-wait-for-all-servers", "raft", "mild-faults.yaml",
			"the leader holds each write of a key until its client gives up, while gossip lists any server as failed",
			"server/kv.go", commit, ifServerFailed("<-ctx.Done()") + commit,
		},
		{
			"backlog-never-sent", "raft", backlog,
			"a follower that is far behind gets no entries while the leader waits for a commit",
			"consensus/prompt.go", send, withBacklog("for isAwaited() && t.node.sleep(maxProbePause) {}") + send,
		},
		{
			"backlog-sent-in-part", "raft", backlog,
			"a follower that is far behind gets only the first quarter of the log while the leader waits for a commit",
			"consensus/prompt.go", send,
			withBacklog("for args.PrevLogEntry > args.LeaderCommitIndex/4 && isAwaited() && t.node.sleep(maxProbePause) {}") + send,
		},
		{
			"backlog-trickles", "raft", backlog,
			"a follower that is far behind gets one message in 2 s while the leader waits for a commit",
			"consensus/prompt.go", send, withBacklog("if isAwaited() { t.node.sleep(2 * time.Second) }") + send,
		},
	})
}

// withBacklog returns code for promptTransport.AppendEntries, which executes a statement before entries go to a follower that
// is far behind. The statement may call isAwaited, which reports whether the leader has an old uncommitted entry. A bug that
// depends on it ends when another follower returns, so that no check but progress can catch it.
func withBacklog(statement string) string {
	return `
	if hasEntries && args.PrevLogEntry+200 < args.LeaderCommitIndex {
		isAwaited := func() bool {
			var next raft.Log
			err := t.node.entries.GetLog(t.node.raft.CommitIndex()+1, &next)
			return err == nil && t.leads(id, args.Term) && time.Since(next.AppendedAt) > time.Second/2
		}
		` + statement + `
	}
`
}
