package invariant

import "tribune/linearizability/property"

func models() []property.Invariant {
	return []property.Invariant{
		ReferenceModel, WaitOfBlockingQuery, Expiry, ResponseWithoutFaults, Audit,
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
	Audit = property.Invariant{
		Name:        "audit",
		Requirement: "each audit in `workload.audits` gets the documented results, within the documented times",
	}
)
