package invariant

import "tribune/linearizability/property"

func models() []property.Invariant {
	return []property.Invariant{
		ReferenceModel, WaitOfBlockingQuery, Expiry, ResponseWithoutFaults, ModelOfDNS, ModelOfAgent, Audit,
		Step, NeutralStep, SameAnswer, WatcherWakes, NothingLeftRunning,
	}
}

// The invariants of the reference models, of audits and of stepwise runs.
var (
	ReferenceModel = property.Invariant{
		Name: "reference model",
		Requirement: "responses and their indexes match the reference model; writes and consistent reads are " +
			"linearizable",
		Source: "Consul's API documentation; Herlihy and Wing 1990",
	}
	WaitOfBlockingQuery = property.Invariant{
		Name: "wait of a blocking query",
		Requirement: "without faults, a blocking query returns soon after its result changes or its wait ends, and " +
			"earlier only with a higher index or in stale mode",
		Source: "Consul, \"Blocking queries\"",
	}
	Expiry = property.Invariant{
		Name: "expiry",
		Requirement: "a session expires two TTLs after its last renewal, or later after a fault; no lock-delay or " +
			"token ends early",
		Source: "Consul, \"Sessions\" and \"ACL Token HTTP API\"",
	}
	ResponseWithoutFaults = property.Invariant{
		Name:        "response without faults",
		Requirement: "without faults, every request of a fuzzer gets a response",
	}
	ModelOfDNS = property.Invariant{
		Name: "model of DNS",
		Requirement: "each DNS response has the code, flags and records that the model computes " +
			"from the agent's settings and token, and from a state that the servers may have",
		Source: "Consul, \"DNS\"; RFC 2308, 2782, 6891 and 7871",
	}
	ModelOfAgent = property.Invariant{
		Name: "model of an agent",
		Requirement: "an agent's services, checks and maintenance modes match the model, also after restarts, and " +
			"the catalog follows them in time",
		Source: "Consul, \"Agent HTTP API\" and \"Anti-entropy\"",
	}
	Audit = property.Invariant{
		Name:        "audit",
		Requirement: "each audit in `workload.audits` gets the documented results, within the documented times",
	}
	Step = property.Invariant{
		Name:        "step",
		Requirement: "each step succeeds, or gets the `status` and `want` that it states",
	}
	NeutralStep = property.Invariant{
		Name:        "neutral step",
		Requirement: "a restart, an unchanged or refused reload, a compaction, a change of leaders and a clock jump change no response",
	}
	SameAnswer = property.Invariant{
		Name:        "same answer",
		Requirement: "in a settled cluster, a read has one result at every agent, in every mode, from the cache and from another datacenter",
	}
	WatcherWakes = property.Invariant{
		Name:        "watcher wakes",
		Requirement: "after a step, each blocking query and each handler of a watch has got the current result, once in each boot",
	}
	NothingLeftRunning = property.Invariant{
		Name: "nothing left running",
		Requirement: "in a stepwise run with models: once all watchers, watches, services and checks are removed, " +
			"no agent has more goroutines than before the first step, except for cached reads, snapshots and connections",
		Source: "leak detection as in goleak",
	}
)
