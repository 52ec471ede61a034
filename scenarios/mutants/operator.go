package mutants

import "tribune/sim/overlay"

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
	}}
}
