package mutants

import "tribune/sim/detrt/overlay"

// lifeMutants returns bugs that show when machines change, or while the servers are away.
func lifeMutants() []Mutant {
	return []Mutant{{
		Name: "foreign-leader", Area: "raft", Scenario: "foreign-cluster.yaml",
		Bug: "a server that inherits an address follows the leader of another cluster",
		Patches: []overlay.Patch{{
			Name: "foreign-leader",
			Why:  "a request is accepted whichever cluster and server it is meant for",
			File: "tribune/impl/consensus/envelope.go",
			Old:  "	return n.checkRecipient(clusterid.Parse(cluster), recipient)\n",
			New:  "	_, _ = cluster, recipient\n	return nil\n",
		}},
	}, {
		Name: "foreign-probe", Area: "gossip", Scenario: "foreign-machine.yaml",
		Bug: "a machine that has moved to another cluster stays alive in its former one",
		Patches: []overlay.Patch{{
			Name: "foreign-probe",
			Why:  "an agent responds to the pings of any cluster",
			File: "tribune/impl/gossip/label.go",
			Old:  "if !own.Excludes(theirs) {",
			New:  "if true {",
		}},
	}, {
		Name: "client-deserts", Area: "forwarding", Scenario: "foreign-cluster.yaml",
		Bug: "a client agent moves to another cluster although its own servers work",
		Patches: []overlay.Patch{{
			Name: "client-deserts",
			Why:  "the agent takes its own servers for silent",
			File: "tribune/impl/client/choice.go",
			Old:  "own := s.running.Find(s.Cluster)",
			New:  "own := census.Cluster{ID: s.Cluster}",
		}},
	}, {
		Name: "newcomer-in-smaller-cluster", Area: "membership", Scenario: "empty-agents-choose.yaml",
		Bug: "an empty agent whose retry_join leads to two clusters that work joins the smaller one",
		Patches: []overlay.Patch{{
			Name: "newcomer-in-smaller-cluster",
			Why:  "clusters are ranked in the wrong order",
			File: "tribune/impl/client/census/census.go",
			Old:  "cmp.Compare(len(b.Servers), len(a.Servers))",
			New:  "cmp.Compare(len(a.Servers), len(b.Servers))",
		}},
	}, {
		Name: "swapped-addresses", Area: "raft", Scenario: "swapped-addresses.yaml",
		Bug: "when two servers swap their addresses, the leader removes one, although the majority needs it",
		Patches: []overlay.Patch{{
			Name: "swapped-addresses-other",
			Why:  "the leader never gives up its own former address first",
			File: "tribune/impl/server/leader/plan.go",
			Old:  "if h.Status != gossip.StatusAlive || h.Address != s.Address {",
			New:  "if group[holder].ID != self && (h.Status != gossip.StatusAlive || h.Address != s.Address) {",
		}, {
			Name: "swapped-addresses-removed",
			Why:  "a server whose address another one has counts as replaced",
			File: "tribune/impl/server/leader/plan.go",
			Old:  "replaced = i < 0 && h.Status != gossip.StatusAlive && group[holder].ID != self",
			New:  "replaced = true",
		}},
	}, {
		Name: "false-absence", Area: "DNS", Scenario: "lone-server.yaml",
		Bug: "a restarted server without a leader answers from its last snapshot, and denies newer keys and services",
		Patches: []overlay.Patch{{
			Name: "false-absence-replay",
			Why:  "the committed entries are not applied at the start",
			File: "tribune/impl/consensus/committed.go",
			Old:  "	case committed.Index <= newest.Index:",
			New:  "	case true:",
		}, {
			Name: "false-absence-recent",
			Why:  "a state of any age is served",
			File: "tribune/impl/server/restarted.go",
			Old:  "s.Raft().Recent()",
			New:  "true",
		}, {
			Name: "false-absence-doubt",
			Why:  "what that state lacks is reported as absent",
			File: "tribune/impl/server/restarted.go",
			Old:  "	if absent && ",
			New:  "	if false && absent && ",
		}},
	}, {
		Name: "heartbeat-waits", Area: "anti-entropy", Scenario: "lone-server.yaml",
		Bug: "without servers, a registration or the update of a TTL check takes seconds",
		Patches: []overlay.Patch{{
			Name: "heartbeat-waits",
			Why:  "the response waits for servers that are silent",
			File: "tribune/impl/local/flush.go",
			Old:  "silenceTimeout = time.Second",
			New:  "silenceTimeout = time.Minute",
		}},
	}}
}
