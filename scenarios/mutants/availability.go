package mutants

// availabilityMutants returns bugs in the handling of failures and restarts.
func availabilityMutants() []Mutant {
	caught := fromEdits([]edit{
		{
			"failure-on-hearsay", "gossip", "site-zone-outage.yaml",
			"the leader marks a node as failed although it responds",
			"server/leader/failures.go", "if d.Prober == nil || status != gossip.StatusFailed {", "if true {",
		},
		{
			"writes-need-all-servers", "raft", "partition.yaml",
			"the leader refuses writes of keys while gossip lists any server as failed",
			"server/kv.go", "	index, response, err := s.commitAs(ctx, c, fsm.KVSType, &r)",
			ifServerFailed("return api.KVApplyResponse{}, errStopping()") + "	index, response, err := s.commitAs(ctx, c, fsm.KVSType, &r)",
		},
		{
			"election-within-lease", "leases", "false-refusal.yaml",
			"followers replace a leader that refuses connections before its read lease has ended",
			"consensus/vacancy.go", "vacancyAge = baseLease * 3 / 2", "vacancyAge = baseLease / 4",
		},
		{
			"lock-taken-within-timeout", "locks", "false-refusal-locks.yaml",
			"after an early election, a holder at the former leader loses its lock before the election timeout",
			"server/commit.go", "if rest == 0 {", "if true {",
		},
		{
			"no-recall", "gossip", "site-zone-outage.yaml",
			"after a partition, a node stays failed until gossip happens to contact it",
			"server/leader/failures.go", "d.Recaller.Recall(ctx)", "",
		},
		{
			"stop-without-handover", "raft", "site-rolling-restart.yaml",
			"a leader that is stopped leaves its followers to wait for an election",
			"server/drain.go", `s.handOver("", stopHandOverTimeout)`, "error(nil)",
		},
		{ // Release 0.5.0 had this one and the next.
			"timeout-noticed-late", "raft", "site-server-lost.yaml",
			"followers notice the loss of their leader up to two timeouts late",
			"consensus/succession.go", "n.wakeFollower()", "",
		},
		{
			"silent-server-used", "forwarding", "site-server-lost.yaml",
			"requests keep going to a server that has lost its power",
			"rpc/silence.go", "return minOverdue + 2*l.recentDelay()", "return time.Minute + 2*l.recentDelay()",
		},
		{
			"lost-lane-call-repeated", "forwarding", "through-agents.yaml",
			"a write whose reused stream breaks is sent again, although it may have run",
			"rpc/lane_client.go", "case code == codeDeclined:", "case code == codeDeclined, code == codes.Unavailable:",
		},
		{
			"lost-lane-call-not-sent", "forwarding", "through-agents.yaml",
			"a write whose reused stream breaks counts as not sent, although it may have run",
			"rpc/client.go", "return fromWire(err, true)", "return fromWire(err, false)",
		},
		{
			"query-left-behind", "forwarding", "audit-outages.yaml",
			"a blocking query hangs at a silent server, while another server confirms its agent",
			"rpc/silence.go", "m.cancel(errWithdrawn)", "_ = m",
		},
		{ // Release 0.4.0 had this one.
			"transfer-to-stopped-server", "raft", "unfit-successor.yaml",
			"the leader hands over to a server that is down, and refuses writes while it waits for that server",
			"server/handover.go", "err := s.awaitReady(ctx, m)", "err := ctx.Err()",
		},
		{
			"commit-without-notice", "raft", "steps-prompt-followers.yaml",
			"followers learn of a commit only with raft's next message",
			"consensus/prompt.go", "t.scheduleNotice(id, target, args)", "",
		},
		{ // Release 0.7.0 had this one.
			"syncs-in-turn", "raft", "overlapped-syncs.yaml",
			"the leader sends an entry only after its own sync, so a write waits for two disks in turn",
			"consensus/ahead.go", "l.transport.sendAhead(entries)", "",
		},
		{
			"query-retried-once", "forwarding", "audit-outages.yaml",
			"a stale blocking query fails when its connection breaks for the second time",
			"request/retries.go", "return c.Blocks() && took >= minBlocked && !c.overdue()", "return false",
		},
		{
			"holder-told-late", "forwarding", "audit-outages.yaml",
			"an agent that is cut off retries a blocking query until the lock that it watches may have a new holder",
			"request/cutoff/cutoff.go", "const Bound = 15 * time.Second", "const Bound = time.Minute",
		},
		{ // Release 0.7.0 had this one and the next.
			"bypassed-query-vouched", "locks", "firewall-gaps.yaml",
			"an agent passes on a confirmation that has slipped through a firewall, although the holder's query has not",
			"request/cutoff/guard.go", "if g.informed.Before(vouched) {", "if g.informed.Before(vouched) && false {",
		},
		{
			"delay-ignores-election", "locks", "firewall-election.yaml",
			"an election gives more time to a holder whose session has ended, but not to its lock-delay",
			"server/lock_delays.go", "return time.Since(d.lastNews) > minOutage", "return false",
		},
		{ // Release 0.5.0 had this one and the next.
			"wrong-datacenter-confirms", "locks", "steps-remote-confirmation.yaml",
			"an agent confirms its contact with a datacenter that it cannot reach, so the holder of a lock there goes on",
			"httpapi/confirmation.go", "dc != s.Agent.Identity().Datacenter", "false",
		},
		{
			"dropped-log-remembered", "raft", "snapshot-before-log-end.yaml",
			"a server refuses all entries after a snapshot that ends before its log",
			"consensus/received.go", "t.node.checkLogEnd()", "",
		},
		{ // Release 0.7.0 had this one.
			"silent-snapshot-awaited", "raft", "lost-snapshot-sender.yaml",
			"a follower waits 30 s for the rest of a lost leader's snapshot, and casts no vote meanwhile",
			"consensus/transfer.go", "tr.overtaken.Store(true)", "",
		},
		{
			"leave-fails-writes", "forwarding", "followers-leave.yaml",
			"a client agent closes its connection to a server that leaves, with writes in flight",
			"client/client.go", "if time.Since(start) < probeTimeout {", "if time.Since(start) < 0 {",
		},
		{
			"leader-shrinks-group", "membership", "leader-with-bootstrap.yaml",
			"a leader without bootstrap_expect removes a failed voter of five at once",
			"server/leader/plan.go", "largest = max(largest, s.Expect)", "largest = own",
		},
		{
			"short-delay-wins", "locks", "steps-restored-holder.yaml",
			"after a restore, the end of the snapshot's holder cuts short the lock-delay of the holder before it",
			"server/lock_delays.go", "end.After(delay.end) {", "true {",
		},
		{
			"stalled-reader-stays", "blocking queries", "audit-large-values.yaml",
			"a response stays in memory for as long as its client does not read it",
			"httpapi/stall/stall.go", "if c.hasDeadline.Load() {", "if true {",
		},
		{
			"paused-snapshot-cut", "snapshots", "audit-large-values.yaml",
			"the download of a snapshot is aborted when its reader pauses for 30 s",
			"httpapi/stall/stall.go", "c.mayPause.Store(true)", "c.mayPause.Store(false)",
		},
		{
			"readmission-queued", "gossip", "restart-in-large-pool.yaml",
			"in a large pool, the news of a restart waits behind that of all other members",
			"gossip/readmit.go", "if p.Size() <= largePool {", "if true {",
		},
		{
			"refused-join-succeeds", "gossip", "steps-refused-join.yaml",
			"join reports success although the agent has the node ID of a member",
			"gossip/verify_join.go", "err != nil && p.responds(rival)", "err != nil && false",
		},
	})
	return append(caught, followerNeverCatchesUp(), retryMergesResponses(), logReplayedTwice(), withdrawnAtEachGap(),
		heartbeatsConfirmHolder(), killedLockSignalsShell())
}

// heartbeatsConfirmHolder is a bug of release 0.7.0.
func heartbeatsConfirmHolder() Mutant {
	return fromParts([]edit{
		{
			"heartbeats-confirm-holder", "locks", "firewall-locks.yaml",
			"a follower whose requests the leader's firewall refuses counts as confirmed, so the holder of a lock there goes on",
			"server/confirmation.go", "fromLeader.Before(heard) {", "fromLeader.Before(heard) && false {",
		},
		{
			name: "refused-query-vouched", bug: "the follower passes that confirmation on",
			file: "request/cutoff/guard.go", old: "if g.informed.Before(vouched) {", new: "if g.informed.Before(vouched) && false {",
		},
	})
}

// killedLockSignalsShell is a bug of release 0.13.0.
func killedLockSignalsShell() Mutant {
	return fromParts([]edit{{
		"killed-lock-signals-shell", "locks", "firewall-locks.yaml",
		"when `tribune lock` is killed, only its shell gets SIGTERM, so the job runs on beside the next holder",
		"base/system/system_unix.go", "t.tether.attach(-t.pid)", "t.tether.attach(t.pid)",
	}})
}

// withdrawnAtEachGap is a bug of release 0.6.0.
func withdrawnAtEachGap() Mutant {
	m := fromParts([]edit{
		{
			"withdrawn-at-each-gap", "forwarding", "follower-reads.yaml",
			"a follower on a slow link withdraws its forwarded reads whenever raft forgets the leader",
			"server/forward.go", `case leader != "":`, "case true:",
		},
		{
			name: "forgotten-leader-is-former", bug: "a leader without a successor counts as replaced",
			file: "server/forward.go", old: `leader != "" && leader != silent`, new: "leader != silent",
		},
	})
	m.Escapes = "no check promises reads at a degraded follower; the table of conditions reports the loss"
	m.MaxSeeds = 5
	return m
}

// logReplayedTwice needs a write that fails after the replay, and a server that keeps the state machine of that attempt.
func logReplayedTwice() Mutant {
	return fromParts([]edit{
		{
			"log-replayed-twice", "raft", "start-on-full-disk.yaml",
			"a server that waits for disk space at its start applies its log once for each attempt",
			"server/disk.go", "s.fsm = empty", "if s.fsm == nil { s.fsm = empty }",
		},
		{
			name: "replay-before-write", bug: "the log is replayed before the last write of a start",
			file: "consensus/consensus.go", old: "	if err := n.log.clearEnd();", new: "	_, _ = n.replay(newest)\n	if err := n.log.clearEnd();",
		},
	})
}

// followerNeverCatchesUp is a bug of release 0.3.0.
func followerNeverCatchesUp() Mutant {
	return fromParts([]edit{
		{
			"follower-never-catches-up", "raft", "audit-large-values.yaml",
			"raft's batches of large entries time out on a slow link, again and again",
			"consensus/pacing.go", "size > maxMessage && i > 0", "false",
		},
		{
			name: "fixed-deadline", bug: "a message has 10 s, however large it is",
			file: "consensus/pacing.go", old: "return &pacedConn{Conn: c, timeout: ioTimeout}, nil", new: "return c, nil",
		},
	})
}

// retryMergesResponses is a bug that a storm found in the agent. It needs a response that is cut short, so its servers
// also stop without draining, which alone passes the scenario.
func retryMergesResponses() Mutant {
	return fromParts([]edit{
		{
			"retry-merges-responses", "forwarding", "steps-retried-query.yaml",
			"a retried read returns parts of the failed attempt's result, such as a service that is gone",
			"rpc/client.go", "v.SetZero()", "",
		},
		{name: "no-drain", bug: "a server stops abruptly", file: "agent/agent.go", old: "s.Drain()"},
		{
			name: "result-at-stop", bug: "a server that stops sends the results of blocking queries",
			file: "server/drain.go", old: "if !c.Blocks() {", new: "if true {",
		},
	})
}
