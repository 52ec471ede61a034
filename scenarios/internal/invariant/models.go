package invariant

import "tribune/linearizability/property"

func models() []property.Invariant {
	return []property.Invariant{
		ReferenceModel, WaitOfBlockingQuery, Expiry, ResponseWithoutFaults, ModelOfDNS, ModelOfAgent, Audit,
	}
}

// The invariants of the reference model and of audits.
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
		Requirement: "each DNS response to an agent fuzzer has the code, flags and records that the model computes " +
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
)
