package mutants

import "tribune/sim/detrt/overlay"

func discoveredOnce() Mutant {
	const join = "	return n, cmp.Or(findErr, err)\n"
	return Mutant{
		Name:     "discovered-once",
		Area:     "gossip",
		Bug:      "an agent retries the first addresses that the program in `retry_join` printed, and never asks it again",
		Scenario: "discovery.yaml",
		Patches: []overlay.Patch{{
			Name: "discovered-once",
			Why:  "an agent that starts while the servers are being replaced never joins",
			File: "tribune/impl/agent/join.go",
			Old:  join,
			New:  "	if findErr == nil {\n		a.config.Join.Retry = addresses\n	}\n" + join,
		}},
	}
}
