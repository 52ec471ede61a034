package mutants

// outageMutants returns bugs in what an agent keeps through a restart or an outage: events, sessions, cached results and its retries.
func outageMutants() []Mutant {
	return fromEdits([]edit{
		{ // Release 0.10.0 had this one.
			"old-events-return", "events", "events-after-reboot.yaml",
			"after a reboot, an agent receives its old events again if another member makes the first contact",
			"gossip/past_events.go", "return p.earlier[d]", "return false",
		},
		{ // Release 0.10.0 had this one.
			"ignored-events-return", "events", "steps-old-events.yaml",
			"after a reboot, an agent receives the events that were fired before it joined",
			"gossip/past_events.go", "range state.Events {", "range state.Events[:0] {",
		},
		{
			"new-event-taken-for-old", "events", "steps-old-events.yaml",
			"after all agents have restarted, a new event is dropped because an old one had its Lamport time",
			"gossip/past_events.go", "sha256.Sum256(e.Payload)", "sha256.Sum256(fmt.Append(nil, e.LTime))",
		},
		{ // Release 0.10.0 had this one.
			"sessions-end-one-by-one", "locks", "expiring-sessions.yaml",
			"the leader waits for the commit of each expired session before it ends the next",
			"server/leader/sessions.go", "maxDestructions = 256", "maxDestructions = 1",
		},
		{ // Release 0.10.0 had this one.
			"cache-drops-remote-result", "catalog", "steps-cached-remote.yaml",
			"an agent drops a cached result as soon as its datacenter is unreachable",
			"client/cache/refresh.go", "case fault.Denied,", "case fault.Internal, fault.Denied,",
		},
		{ // Release 0.10.0 had this one.
			"cache-bypassed-in-acl-rollout", "access control", "steps-cache-in-acl-rollout.yaml",
			"a client agent bypasses its cache while only some servers enforce ACLs",
			"agent/acl.go", "!a.resolvesTokens()", "!a.tokensAreChecked()",
		},
		{ // Release 0.10.0 had this one.
			"retry-max-counts-attempts", "gossip", "steps-retry-max.yaml",
			"with `retry_max = 1`, an agent exits after its first attempt to join",
			"agent/join.go", "attempt > j.Max", "attempt >= j.Max",
		},
	})
}
