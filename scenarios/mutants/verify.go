package mutants

import "tribune/sim/detrt/overlay"

func oneServerDiverges() Mutant {
	return Mutant{
		Name:     "one-server-diverges",
		Area:     "state store",
		Bug:      "one server stores other flags than the rest, which the leader's own comparison must report",
		Scenario: "compared-replicas.yaml",
		Check:    "no server reported",
		Patches: []overlay.Patch{{
			Name: "one-server-diverges",
			Why:  "s3 holds different data than the majority",
			File: "tribune/impl/fsm/kv.go",
			Old:  "	ok, err := kv.Apply(tx, index, r)\n",
			New:  "	if host, _ := os.Hostname(); host == \"s3\" {\n		r.Entry.Flags++\n	}\n	ok, err := kv.Apply(tx, index, r)\n",
		}, {
			Name: "one-server-diverges-import",
			Why:  "the patch needs an import for the host name",
			File: "tribune/impl/fsm/kv.go",
			Old:  "	\"fmt\"\n",
			New:  "	\"fmt\"\n	\"os\"\n",
		}},
	}
}

func verifyAtAnyIndex() Mutant {
	return Mutant{
		Name:     "verify-at-any-index",
		Area:     "raft",
		Bug:      "a server hashes its newest state in place of that at the index of the comparison",
		Scenario: "compared-replicas.yaml",
		Check:    "no false alarm",
		Patches: []overlay.Patch{{
			Name: "verify-at-any-index",
			Why:  "under writes, the leader reports a sound server",
			File: "tribune/impl/consensus/recording.go",
			Old:  "		if v.index > index {\n			continue\n		}\n",
			New:  "",
		}},
	}
}

func verifySkipsFollowers() Mutant {
	return Mutant{
		Name:     "verify-skips-followers",
		Area:     "raft",
		Bug:      "the leader's comparison of data skips all other servers",
		Scenario: "compared-replicas.yaml",
		Check:    "exercised",
		Patches: []overlay.Patch{{
			Name: "verify-skips-followers",
			Why:  "the comparison can never find a difference",
			File: "tribune/impl/server/verify.go",
			Old:  "			r.Replica = replica{server: s, address: p.Address}\n",
			New:  "			r.Skip = \"it is a follower\"\n",
		}},
	}
}
