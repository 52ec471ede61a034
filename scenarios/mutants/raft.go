package mutants

import "tribune/sim/detrt/overlay"

// earlyAck makes raft's appendEntries respond before it stores the entries. Its regular, deferred response
// then has no receiver.
func earlyAck() Mutant {
	return Mutant{
		Name:     "early-ack",
		Area:     "raft",
		Bug:      "a follower acknowledges entries before it has stored them",
		Origin:   "etcd-io/etcd#14370",
		Scenario: "power-cut.yaml",
		Patches: []overlay.Patch{{
			Name: "early-ack",
			Why:  "an entry that a majority acknowledged without storing it is committed and then lost",
			File: "github.com/hashicorp/raft/raft.go",
			Old: `			if err := r.logs.StoreLogs(newEntries); err != nil {
				r.logger.Error("failed to append to logs", "error", err)
`,
			New: `			early := *resp
			early.Success, early.LastLog = true, lastNewIndex
			rpc.Respond(&early, nil)
			rpc.RespChan = make(chan RPCResponse, 1)
			if err := r.logs.StoreLogs(newEntries); err != nil {
				r.logger.Error("failed to append to logs", "error", err)
`,
		}},
	}
}

func uncommittedAck() Mutant {
	const commit = "	index, response, err := s.commitAs(ctx, c, fsm.KVSType, &r)\n"
	return Mutant{
		Name:     "uncommitted-ack",
		Area:     "raft",
		Bug:      "a leader that steps down acknowledges the puts that it has not committed",
		Scenario: "leader-isolated.yaml",
		Patches: []overlay.Patch{{
			Name: "uncommitted-ack",
			Why:  "the next leader does not have them",
			File: "tribune/impl/server/kv.go",
			Old:  commit,
			New: commit + `	if r.Op == api.KVSet && fault.Of(err) == fault.Unknown {
		response, err = true, nil
	}
`,
		}},
	}
}

// forgottenVote does not store the vote. raft has no copy in memory, so a server can vote again in the same
// term, even without a restart.
func forgottenVote() Mutant {
	return Mutant{
		Name:     "forgotten-vote",
		Area:     "raft",
		Bug:      "a vote is not stored, so a server can vote twice in one term",
		Scenario: "vote-storm.yaml",
		MaxSeeds: 100,
		Patches: []overlay.Patch{{
			Name: "forgotten-vote",
			Why:  "a server that forgets its vote can help elect two leaders in one term",
			File: "github.com/hashicorp/raft/raft.go",
			Old: `	if err := r.stable.SetUint64(keyLastVoteTerm, term); err != nil {
		return err
	}
	if err := r.stable.Set(keyLastVoteCand, candidate); err != nil {
		return err
	}
	return nil
`,
			New: `	return nil
`,
		}},
	}
}

// unstoredVote repeats a bug that a storm found in the agent: a failed write of a vote reports success once the
// server shuts down. It has an effect only if the response is sent during that shutdown, so few seeds catch it.
func unstoredVote() Mutant {
	return Mutant{
		Name:     "unstored-vote",
		Area:     "raft",
		Bug:      "a server with a full disk grants a vote that it could not store",
		Scenario: "vote-on-full-disk.yaml",
		MaxSeeds: 300,
		Patches: []overlay.Patch{{
			Name: "unstored-vote",
			Why:  "a server that has not stored its vote can help elect two leaders in one term",
			File: "tribune/impl/consensus/guard.go",
			Old:  "func (g *guard) writeStable(write func() error) error {\n",
			New: `func (g *guard) writeStable(write func() error) (err error) {
	defer func() {
		if err != nil && g.running.Load() {
			<-g.closing
			err = nil
		}
	}()
`,
		}},
	}
}

func noPreVote() Mutant {
	return Mutant{
		Name:     "no-pre-vote",
		Area:     "raft",
		Bug:      "a server that was cut off deposes the leader when it returns",
		Origin:   "hashicorp/raft#474",
		Scenario: "returning-follower.yaml",
		Patches: []overlay.Patch{{
			Name: "no-pre-vote",
			Why:  "each returning server causes an election",
			File: "tribune/impl/consensus/consensus.go",
			Old:  "	rc.ShutdownOnRemove = false\n",
			New:  "	rc.ShutdownOnRemove, rc.PreVoteDisabled = false, true\n",
		}},
	}
}

func stalledLeader() Mutant {
	return Mutant{
		Name:     "stalled-leader",
		Area:     "raft",
		Bug:      "a leader with a stalled disk continues its heartbeats, and no write completes",
		Origin:   "hashicorp/raft#503",
		Scenario: "disk-stalled.yaml",
		Patches: []overlay.Patch{{
			Name: "stalled-leader",
			Why:  "no other server takes over from the stalled leader",
			File: "tribune/impl/server/disk.go",
			Old:  "		if s.Raft().Status().Last > lastIndex {\n",
			New:  "		if s.Raft().Status().Last >= lastIndex {\n",
		}, neverShuns()},
	}
}

func shrinkingGroup() Mutant {
	return Mutant{
		Name:     "shrinking-group",
		Area:     "raft",
		Bug:      "failed servers are removed from the raft group one by one, until too few are left",
		Origin:   "hashicorp/consul#5922",
		Scenario: "one-by-one.yaml",
		Patches: []overlay.Patch{{
			Name: "shrinking-group",
			Why:  "a minority of the original servers continues alone",
			File: "tribune/impl/server/leader/plan.go",
			Old:  "want.expect > 0 && voters > max(want.expect, want.minVoters):",
			New:  "want.expect > 0:",
		}},
	}
}

func leaderLoopDies() Mutant {
	return Mutant{
		Name:     "leader-loop-dies",
		Area:     "raft",
		Bug:      "a leader abandons a periodic task after one failure, and continues to lead",
		Origin:   "hashicorp/consul#3545",
		Scenario: "servers-leave.yaml",
		Patches: []overlay.Patch{{
			Name: "leader-loop-dies",
			Why:  "membership changes are ignored, or no session expires",
			File: "tribune/impl/server/leader/leader.go",
			Old:  "			pause = min(pause, retryPause)\n",
			New:  "			return\n",
		}},
	}
}

func snapshotOfADeposedLeader() Mutant {
	return Mutant{
		Name: "snapshot-of-a-deposed-leader",
		Area: "raft",
		Bug: "a deposed leader continues to send its snapshot, or sends it to an address that now belongs to another " +
			"server",
		Scenario: "bit-rot.yaml",
		MaxSeeds: 50,
		Escapes:  "a server refuses a snapshot of entries it already has, so a wrong snapshot does no harm",
		Patches: []overlay.Patch{{
			Name: "snapshot-of-a-deposed-leader",
			Why:  "a server that installs an older snapshot loses acknowledged entries",
			File: "tribune/impl/consensus/transport.go",
			Old:  "	if args.LastLogTerm > args.Term || !t.leads(id, args.Term) {\n",
			New:  "	if args.Term == 0 || !t.node.log.running.Load() {\n",
		}},
	}
}

// overtakenSnapshot takes effect if the leader's snapshot of a later state is installed while the
// server writes a local snapshot.
func overtakenSnapshot() Mutant {
	return Mutant{
		Name:     "overtaken-snapshot",
		Area:     "raft",
		Bug:      "a server treats its own snapshot as the newest, although a later one was installed meanwhile",
		Origin:   "hashicorp/raft#248",
		Scenario: "overtaken-snapshots.yaml",
		Patches: []overlay.Patch{{
			Name: "overtaken-snapshot",
			Why:  "the server assumes that its log ends with its own snapshot, and refuses the leader's entries",
			File: "tribune/impl/consensus/state.go",
			Old:  "	return &localSnapshot{FSMSnapshot: snapshot}, nil\n",
			New:  "	return snapshot, nil\n",
		}},
	}
}

// unheardSnapshot makes a server report failure for a snapshot that it already has. A leader that lost the response
// to the first attempt then keeps resending that snapshot.
func unheardSnapshot() Mutant {
	return Mutant{
		Name:     "unheard-snapshot",
		Area:     "raft",
		Bug:      "a server refuses a snapshot it already has, and the leader keeps resending it",
		Scenario: "lost-answers.yaml",
		Patches: []overlay.Patch{{
			Name: "unheard-snapshot",
			Why:  "the server gets no entries until the leader has a newer snapshot",
			File: "tribune/impl/consensus/transport.go",
			Old:  "		rpc.RespChan = t.finishInstall(rpc.RespChan)\n",
			New:  "",
		}},
	}
}

// logBehindItsSnapshot leaves a gap between the snapshot and the log. The log refuses entries after
// a gap, so the server stops, is restarted, and stops again.
func logBehindItsSnapshot() Mutant {
	return Mutant{
		Name:     "log-behind-its-snapshot",
		Area:     "snapshots",
		Bug:      "a server that stopped while it installed a snapshot keeps its old log",
		Origin:   "canonical/raft#199",
		Scenario: "behind-its-snapshot.yaml",
		Patches: []overlay.Patch{{
			Name: "log-behind-its-snapshot",
			Why:  "the server stops at each new entry",
			File: "tribune/impl/consensus/stored.go",
			Old:  "	if last == 0 || first > newest.Index {\n",
			New:  "	if first > newest.Index || s.log != nil {\n",
		}},
	}
}

// pipelinedReplication enables raft's pipeline. The leader waits forever if a follower rejects
// entries on a working connection while more of them are queued, and new ones arrive before the
// pipeline is abandoned.
func pipelinedReplication() Mutant {
	return Mutant{
		Name:     "pipelined-replication",
		Area:     "raft",
		Bug:      "a follower gets no more entries, because raft waits forever on an abandoned pipeline",
		Origin:   "hashicorp/raft#612",
		Scenario: "failing-followers.yaml",
		Patches: []overlay.Patch{{
			Name: "pipelined-replication",
			Why:  "servers fall behind and cannot be stopped",
			File: "tribune/impl/consensus/consensus.go",
			Old:  "		MaxRPCsInFlight:       1,\n",
			New:  "		MaxRPCsInFlight:       2,\n",
		}},
	}
}
