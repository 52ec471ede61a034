package mutants

// excusedMutants returns bugs that a check would miss if a mild fault, or a small buffer, excused more than it explains.
func excusedMutants() []Mutant {
	const (
		buffers = "catalog-model-small-buffers.yaml"
		commit  = "	index, response, err := s.commitAs(ctx, c, fsm.KVSType, &r)"
	)
	return fromEdits([]edit{
		{
			"cut-off-holder-waits", "locks", "lock-holder-under-loss.yaml",
			"an agent that is cut off never ends the blocking query of a lock's holder",
			"internal/cutoff/cutoff.go", "		if time.Since(g.arrived) >= request.HoldTimeout {", "		if time.Since(g.arrived) >= request.HoldTimeout && false {",
		},
		{
			"leaked-request-buffer", "limits", buffers,
			"a large request never gives back its room in the request buffer",
			"internal/memory/intake.go", "	r.intake.held.Add(-r.intake.counted(r.received))\n", "",
		},
		{
			"leaked-response-buffer", "limits", buffers,
			"a large response never gives back its room in the response buffer",
			"internal/memory/budget.go", "		*held -= r.size\n", "		*held -= 0\n",
		},
		{
			"writes-wait-for-all-servers", "raft", "mild-faults.yaml",
			"the leader holds each write of a key until its client gives up, while gossip lists any server as failed",
			"server/kv.go", commit, ifServerFailed("<-ctx.Done()") + commit,
		},
	})
}
