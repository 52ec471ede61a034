package invariant

import "tribune/linearizability/property"

func services() []property.Invariant {
	return []property.Invariant{
		ServicesWithTheirChecks, AntiEntropyQuiesces, DetectionOfDeadService, DNS, WatchOfChecks, AgeOfDNSAnswers,
		RenamedNodes, ReservedNodeNames, EachEventOnce, PageAgreesWithHealth, PageIsLive, IndependentNeighbors,
	}
}

// The invariants of the catalog, DNS, events and the web UI.
var (
	ServicesWithTheirChecks = property.Invariant{
		Name:        "services with their checks",
		Requirement: "the catalog has no instance without its checks",
		Source:      "Consul, \"Anti-entropy\"",
	}
	AntiEntropyQuiesces = property.Invariant{
		Name: "anti-entropy quiesces",
		Requirement: "a catalog that agrees with all agents is not written again, except to repair false positives " +
			"of the failure detector and delayed registrations",
		Source: "Consul, \"Anti-entropy\"",
	}
	DetectionOfDeadService = property.Invariant{
		Name: "detection of a dead service",
		Requirement: "with `bounds`: the catalog shows the failure or recovery of a service within its health " +
			"check's interval and timeout, plus 1 s",
		Source: "Consul, \"Health checks\"",
	}
	DNS = property.Invariant{
		Name: "DNS",
		Requirement: "with `bounds`: DNS and prepared queries show a dead service or node at most 1 s later than " +
			"the catalog must",
		Source: "Consul, \"Health checks\"",
	}
	WatchOfChecks = property.Invariant{
		Name: "watch of checks",
		Requirement: "with `bounds`: a blocking query shows the failure or recovery of a service at most 1.5 s " +
			"later than the catalog must",
		Source: "Consul, \"Health checks\"",
	}
	AgeOfDNSAnswers = property.Invariant{
		Name: "age of DNS answers",
		Requirement: "with `workload.max_stale`, which also sets `dns_config.max_stale`: a DNS answer matches the " +
			"committed state at some time within this limit plus `lag`",
		Source: "bounded staleness: Bailis et al. 2012; Consul, \"Stale DNS reads\"",
	}
	RenamedNodes = property.Invariant{
		Name:        "renamed nodes",
		Requirement: "a renamed node leaves nothing under its old name",
		Source:      "Consul, \"Register entity\"; hashicorp/consul#3974",
	}
	ReservedNodeNames = property.Invariant{
		Name:        "reserved node names",
		Requirement: "a renamed node never gets the name of an agent that seems alive",
		Source:      "Consul, \"Register entity\"; hashicorp/consul#3974",
	}
	EachEventOnce = property.Invariant{
		Name: "each event once",
		Requirement: "no agent process lists a user event twice, or drops one before its list is full; with a working disk, " +
			"none lists one that an earlier process had saved",
		Source: "Consul, \"consul event\"",
	}
	PageAgreesWithHealth = property.Invariant{
		Name:        "page agrees with health",
		Requirement: "the home page of the UI shows the problems that `/v1/health/service` has for the same state",
		Source:      "docs/agent/ui.md",
	}
	PageIsLive = property.Invariant{
		Name:        "page is live",
		Requirement: "after the faults, an open home page of the UI shows a change",
		Source:      "docs/agent/ui.md",
	}
	IndependentNeighbors = property.Invariant{
		Name: "independent neighbors",
		Requirement: "a watch handler, the target of a check or the token of a service that misbehaves delays no other, and " +
			"the agent catches up with it afterwards, also after a restart",
		Source: "docs/agent/services.md",
	}
)
