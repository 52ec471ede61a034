package mutants

import "tribune/sim/detrt/overlay"

// overdueMutants returns bugs in the replacement of a leader that still sends heartbeats.
func overdueMutants() []Mutant {
	const deposedLeader = "steps-deposed-leader.yaml"
	all := fromEdits([]edit{
		{ // Release 0.14.0 had this one.
			"late-handover-obeyed", "raft", "late-handover.yaml",
			"a handover that arrives after an election deposes the successor within its lease",
			"consensus/handover.go", "		return errLateHandover", "		return nil",
		},
		{
			"successor-confirms-early", "locks", "stalled-successor-locks.yaml",
			"a successor confirms a former leader at which the query of a lock's holder still waits",
			"server/successor.go", "return term == 0 && s.Raft().WasLastLeader()", "return term >= 0 && s.Raft().WasLastLeader()",
		},
		{
			"successor-taken-for-outage", "access control", deposedLeader,
			"a deposed leader behind a closed port assumes an outage, and accepts a revoked token under /v1/agent",
			"server/acl.go", " || s.expectsSuccessor()", "",
		},
	})
	distant := fromParts([]edit{
		{
			"distant-leader-forwards", "consistent reads", "distant-leader.yaml",
			"a leader that was deposed for its slow link forwards its stale reads over that link, and DNS lookups time out",
			"server/successor.go", "> maxLag+allowance", "> maxLag",
		},
		{
			name: "link-is-not-tested", bug: "it does not test that link first",
			file: "server/successor.go", old: "if !s.hasSteadyLink(successor, roundTrip) {", new: "if false {",
		},
	})
	ownState := fromParts([]edit{
		{
			"deposed-leader-reads-own-state", "consistent reads", deposedLeader,
			"a deposed leader behind a closed port serves stale reads and DNS from its last state",
			"server/read.go", "	if s.forwardsStaleReads() {\n		return errHasSuccessor", "	if false {\n		return errHasSuccessor",
		},
		{
			name: "deposed-leader-keeps-queries", bug: "it keeps its stale blocking queries too",
			file: "server/read.go", old: "if c.readsOwnState() && s.forwardsStaleReads() {", new: "if false {",
		},
	})
	kept := Mutant{
		Name:     "overdue-leader-kept",
		Area:     "raft",
		Bug:      "a leader that serves nobody stays while its heartbeats arrive",
		Origin:   "hashicorp/raft#503",
		Scenario: "gray-leader.yaml",
		Check:    "progress",
		Patches:  []overlay.Patch{neverShuns()},
	}
	return append(all, distant, ownState, kept)
}

func neverShuns() overlay.Patch {
	return overlay.Patch{
		Name: "never-shuns",
		Why:  "no follower refuses an overdue leader",
		File: "tribune/impl/consensus/shun.go",
		Old:  "	if n.hasOldVoter() || !n.beginCall() {\n",
		New:  "	if true {\n",
	}
}
