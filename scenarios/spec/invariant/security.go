package invariant

import "tribune/linearizability/property"

func security() []property.Invariant {
	return []property.Invariant{
		AvailabilityDuringRollOut, DurableGossipKeys, AtomicReload, CertificateValidity,
		PeerIdentity, PermissionsMatchRules,
		RevocationTakesEffect, RevocationEndsQueries, RevocationAvailable, ValidTokenWorks, SingleBootstrap,
	}
}

// The invariants of encryption and access control.
var (
	AvailabilityDuringRollOut = property.Invariant{
		Name: "availability during a roll-out",
		Requirement: "within 45 s of each restart in a roll-out of encryption, all agents see each other and all " +
			"servers know a leader, unless that was not so before the restart or a fault other than light " +
			"packet loss interferes",
	}
	DurableGossipKeys = property.Invariant{
		Name:        "durable gossip keys",
		Requirement: "the newest key that all agents have listed stays on all of them",
	}
	AtomicReload = property.Invariant{
		Name:        "atomic reload",
		Requirement: "a reload with a bad file fails and changes nothing; one that succeeds installs the certificate",
	}
	CertificateValidity = property.Invariant{
		Name:        "certificate validity",
		Requirement: "a server accepts a certificate only within its period of validity, by the server's own clock",
		Source:      "RFC 5280, section 6.1.3",
	}
	PeerIdentity = property.Invariant{
		Name: "peer identity",
		Requirement: "a server refuses certificates of another CA, and admits to raft only those for the servers of its " +
			"datacenter and domain",
		Source: "docs/agent/security.md",
	}
	PermissionsMatchRules = property.Invariant{
		Name: "permissions match rules",
		Requirement: "everything that a response grants, refuses or filters follows from a single version of its " +
			"token's rules",
		Source: "Consul, \"ACL Rules\"",
	}
	RevocationTakesEffect = property.Invariant{
		Name: "revocation takes effect",
		Requirement: "a response reflects each change of its token up to its index, and is no more stale than its " +
			"consistency mode allows",
	}
	RevocationEndsQueries = property.Invariant{
		Name:        "revocation ends queries",
		Requirement: "without faults, a blocking query returns within 2 s of its token's deletion",
	}
	RevocationAvailable = property.Invariant{
		Name:        "revocation available",
		Requirement: "a datacenter without recent faults of its own can delete the tokens that it owns",
	}
	ValidTokenWorks = property.Invariant{
		Name: "valid token works",
		Requirement: "a new token works wherever it is valid, at once unless faults delay replication, and the " +
			"down policy ends with the outage",
	}
	SingleBootstrap = property.Invariant{
		Name:        "single bootstrap",
		Requirement: "all bootstrap requests together create one management token, or none if one is configured",
	}
)
