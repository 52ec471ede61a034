package mutants

import "tribune/sim/overlay"

func discoveredOnce() Mutant {
	const join = "	return a.backend.Join(a.ctx, addresses)\n"
	return Mutant{
		Name:     "discovered-once",
		Area:     "gossip",
		Bug:      "an agent retries the first addresses that the program in `retry_join` printed, and never asks it again",
		Scenario: "discovery.yaml",
		MaxSeeds: 3,
		Patches: []overlay.Patch{{
			Name: "discovered-once",
			Why:  "an agent that starts while the servers are being replaced never joins",
			File: "tribune/impl/agent/join.go",
			Old:  join,
			New:  "	a.config.Join.Retry = addresses\n" + join,
		}},
	}
}
