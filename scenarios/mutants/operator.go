package mutants

import "tribune/sim/overlay"

// operatorMutants returns bugs that need an operator's action or setting.
func operatorMutants() []Mutant {
	return []Mutant{{
		Name: "diverged-replica", Area: "raft", Scenario: "old-server-returns.yaml", MaxSeeds: 10,
		Bug: "a server from before a recovery joins the recovered cluster, and keeps the state of its old log",
		Patches: []overlay.Patch{{
			Name: "diverged-replica-era",
			Why:  "a recovery begins no era",
			File: "tribune/impl/consensus/recover.go",
			Old:  "first := (Era(recovered.Term) + 1) * termsPerEra",
			New:  "first := recovered.Term",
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
		Name: "client-in-empty-cluster", Area: "forwarding", Scenario: "empty-bootstrap-server.yaml", MaxSeeds: 10,
		Bug: "a client agent moves to the cluster of an empty server with bootstrap, and stays when its own servers are back",
		Patches: []overlay.Patch{{
			Name: "client-in-empty-cluster-grace",
			Why:  "a server loses its vote as soon as it fails",
			File: "tribune/impl/client/choice.go",
			Old:  "mayReturn := !s.Leads() && from == fromRetryJoin",
			New:  "mayReturn := false",
		}, {
			Name: "client-in-empty-cluster-field",
			Why:  "the agent remembers its former cluster",
			File: "tribune/impl/client/cluster.go",
			Old:  "type clusterState struct {",
			New:  "type clusterState struct {\n\tformer clusterid.ID",
		}, {
			Name: "client-in-empty-cluster-return",
			Why:  "it never returns to that cluster",
			File: "tribune/impl/client/cluster.go",
			Old:  "	if own.Known() {\n",
			New:  "	if best == k.cluster.former {\n\t\treturn false\n\t}\n\tif own.Known() {\n\t\tk.cluster.former = own\n",
		}},
	}}
}
