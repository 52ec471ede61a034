package mutants

import "tribune/sim/detrt/overlay"

// tourMutants returns bugs that need an event, and then the use of a feature in a calm cluster.
func tourMutants() []Mutant {
	const replicator = "server/aclrepl/aclrepl.go"
	oneTerm := fromParts([]edit{
		{
			"replicates-in-one-term", "access control", "tour-secured.yaml",
			"a server of a secondary datacenter replicates no ACLs when it leads a second time",
			replicator, "	limiter := rate.NewLimiter(", "	if r.hasRun {\n		return\n	}\n	r.hasRun = true\n	limiter := rate.NewLimiter(",
		},
		{
			name: "replicator-has-run", bug: "the replicator remembers its first term", file: replicator,
			old: "type Replicator struct {\n", new: "type Replicator struct {\n	hasRun bool\n",
		},
	})
	return append(blindMutants(), oneTerm, unstoredTransferVote())
}

// unstoredTransferVote acts only in a chore of its scenario, and harms no stop. It shows that raft's invariants are checked there.
func unstoredTransferVote() Mutant {
	return Mutant{
		Name:     "unstored-transfer-vote",
		Area:     "raft",
		Bug:      "a server does not store the vote that it grants in a transfer of the leadership",
		Scenario: "tour.yaml",
		Check:    "votes of a majority",
		Patches: []overlay.Patch{{
			Name: "unstored-transfer-vote",
			Why:  "a server that forgets its vote can help elect two leaders in one term",
			File: "github.com/hashicorp/raft/raft.go",
			Old:  "	// Persist a vote for safety\n",
			New:  "	if req.LeadershipTransfer {\n		resp.Granted = true\n		r.setLastContact()\n		return\n	}\n",
		}},
	}
}

// blindMutants returns those of the bugs that a language model planted blind which the checks missed at first.
func blindMutants() []Mutant {
	caught := fromEdits([]edit{
		{
			"leases-survive-term", "sessions", "tour-plain.yaml",
			"a server that leads again keeps the deadlines of its earlier term, and ends sessions that were renewed meanwhile",
			"server/leader/sessions.go", "	l.due = map[string]time.Time{}\n	l.index, l.nextSweep = 0, time.Time{}\n", "	l.index, l.nextSweep = 0, time.Time{}\n",
		},
		{
			"deregisters-with-own-token", "access control", "tour-secured.yaml",
			"an agent deregisters a service with the token of its registration, which may have been deleted",
			"local/push.go", "	if s.config.Tokens != nil {\n		r.Token = s.token(agenttoken.Agent)", "	if s.config.Tokens != nil && token == \"\" {\n		r.Token = s.token(agenttoken.Agent)",
		},
		{
			"failover-names-asked-datacenter", "DNS", "tour-secured.yaml",
			"after a failover, the SRV records of a prepared query name their targets in the datacenter that was asked",
			"dns/lookup.go", "cmp.Or(found.Datacenter, r.datacenter)", "cmp.Or(r.datacenter, found.Datacenter)",
		},
		{
			"age-outlives-outage", "cache", "tour-plain.yaml",
			"after an outage, the Age of a cached result keeps growing until that result changes",
			"client/cache/refresh.go", "		e.response, e.meta, e.unreachableSince = resp, meta, time.Time{}\n",
			"		e.response, e.meta = resp, meta\n		if changed {\n			e.unreachableSince = time.Time{}\n		}\n",
		},
	})
	return append(caught, escaping("no fault or chore removes a datacenter for good", edit{
		"departed-datacenter-stays", "datacenters", "tour-secured.yaml",
		"the servers keep their route to a datacenter whose servers have all left",
		"server/wan/wan.go", "			l.stop()\n			delete(r.links, dc)\n", "			_ = l\n",
	})...)
}
