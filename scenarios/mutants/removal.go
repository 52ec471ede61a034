package mutants

import "tribune/sim/detrt/overlay"

// removalMutants returns bugs in the removal of members that are down.
func removalMutants() []Mutant {
	var all []Mutant
	for _, m := range []struct{ name, area, scenario, bug, escapes, file, old, new string }{
		{
			"forgotten-voter-stays", "raft", "one-by-one.yaml",
			"a dead voter that the leader never saw in gossip stays in the raft group after it was replaced",
			"no check requires the removal of a server that died before all others restarted",
			"server/leader/plan.go", "if absent < deadAfterAbsence {", "if true {",
		},
		{
			"force-leave-too-early", "gossip", "audit-force-leave.yaml",
			"`force-leave` succeeds and does nothing if the member's failure has not been detected yet",
			"the audit waits for the failure before it runs `force-leave`",
			"gossip/remove.go", "	if p.responds(m) {", "	if m.Status == serf.StatusAlive {",
		},
		{
			"force-leave-unknown-to-leader", "gossip", "audit-force-leave.yaml",
			"`force-leave` succeeds and does nothing if the leader started after the member failed",
			"the audit runs `force-leave` at a leader that lists the member",
			"gossip/remove.go", "p.removals.unlisted[r.Name] = r", "delete(p.removals.unlisted, r.Name)",
		},
		{
			"force-leave-skips-wan", "gossip", "audit-force-leave.yaml",
			"`force-leave` of a server leaves it in the WAN pool",
			"the audit removes only a client agent",
			"server/gossip.go", "	if s.wan.err == nil {\n		s.wan.pool.RemoveLater(", "	if false {\n		s.wan.pool.RemoveLater(",
		},
	} {
		all = append(all, Mutant{
			Name: m.name, Area: m.area, Bug: m.bug, Scenario: m.scenario, MaxSeeds: 3, Escapes: m.escapes,
			Patches: []overlay.Patch{{Name: m.name, Why: m.bug, File: "tribune/impl/" + m.file, Old: m.old, New: m.new}},
		})
	}
	return all
}
