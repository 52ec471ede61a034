package mutants

import "tribune/sim/detrt/overlay"

// operatorMutants returns bugs that need an operator's action or setting.
func operatorMutants() []Mutant {
	return []Mutant{{
		Name: "diverged-replica", Area: "raft", Scenario: "old-server-returns.yaml",
		Bug: "a server from before a recovery joins the recovered cluster, and keeps the state of its old log",
		Patches: []overlay.Patch{{
			Name: "diverged-replica-era",
			Why:  "a recovery keeps the cluster's ID, and begins no era",
			File: "tribune/impl/consensus/recover.go",
			Old:  "return s.beginHistory(c, era, recovery)",
			New:  "_ = recovery; return nil",
		}, {
			Name: "diverged-replica-history",
			Why:  "the leader may contradict an applied entry",
			File: "tribune/impl/consensus/history.go",
			Old:  "if !applied.contradicts(e) {",
			New:  "if !applied.contradicts(e) || true {",
		}, {
			Name: "diverged-replica-log",
			Why:  "raft may drop an applied entry",
			File: "tribune/impl/consensus/history.go",
			Old:  "&& applied > n.lastSnapshot() {",
			New:  "&& false {",
		}},
	}, {
		Name: "client-in-empty-cluster", Area: "forwarding", Scenario: "empty-bootstrap-server.yaml",
		Bug: "a client agent moves to the cluster of an empty server with bootstrap, and stays when its own servers are back",
		Patches: []overlay.Patch{{
			Name: "client-in-empty-cluster",
			Why:  "the agent never returns to its former cluster",
			File: "tribune/impl/client/choice.go",
			Old:  "case isAwaited && other.Works",
			New:  "case false && isAwaited && other.Works",
		}, {
			Name: "client-in-empty-cluster-grace",
			Why:  "it leaves a cluster as soon as that is down",
			File: "tribune/impl/client/choice.go",
			Old:  "case s.downFor >= outageGrace ||",
			New:  "case true ||",
		}},
	}, {
		Name: "forever-leaving", Area: "gossip", Scenario: "restart-during-leave.yaml",
		Bug: "a client agent that starts while its server leaves does not use that server when it returns",
		Patches: []overlay.Patch{{
			Name: "forever-leaving",
			Why:  "no event says that a member is no longer leaving",
			File: "tribune/impl/gossip/leaving.go",
			Old:  "p.reportUpdate(ctx, m)",
			New:  "",
		}},
	}, {
		Name: "blocked-transfer", Area: "raft", Scenario: "former-leader-leads-again.yaml", Origin: "hashicorp/raft#696",
		Bug: "after two transfers of leadership have timed out, a server refuses all writes whenever it leads",
		Patches: []overlay.Patch{{
			Name: "blocked-transfer",
			Why:  "a second transfer begins while replication to its target hangs",
			File: "tribune/impl/consensus/handover.go",
			Old:  "if isFirst {",
			New:  "if isFirst || true {",
		}},
	}, {
		Name: "removal-without-majority", Area: "raft", Scenario: "leader-of-two-leaves.yaml",
		Bug: "a leader of two that leaves while its follower is down leaves a group that never elects a leader again",
		Patches: []overlay.Patch{{
			Name: "removal-without-majority",
			Why:  "the leader stores its own removal, which cannot commit",
			File: "tribune/impl/consensus/members.go",
			Old:  "if id == g.node.id {",
			New:  "if id == g.node.id && false {",
		}},
	}, {
		Name: "removal-tried-once", Area: "raft", Scenario: "leader-of-two-leaves-busy.yaml",
		Bug: "a leader of two that leaves behind pending writes stays a voter, so that the other server has no majority",
		Patches: []overlay.Patch{{
			Name: "removal-tried-once",
			Why:  "the leader gives up its removal after one attempt",
			File: "tribune/impl/server/leave.go",
			Old:  "if len(others) != 1 {",
			New:  "if len(others) != 1 || true {",
		}},
	}, {
		Name: "stranded-successor", Area: "raft", Scenario: "only-voter-stays.yaml",
		Bug: "an only voter obeys the command leave although its successor has not caught up, which leaves no leader",
		Patches: []overlay.Patch{{
			Name: "stranded-successor",
			Why:  "the leave goes on although the successor has got no vote",
			File: "tribune/impl/agent/leave.go",
			Old:  "if err := s.PromoteSuccessor(ctx); err != nil {",
			New:  "if err := s.PromoteSuccessor(ctx); err != nil && false {",
		}},
	}}
}
