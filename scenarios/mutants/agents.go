package mutants

import "tribune/sim/detrt/overlay"

func resentWrite() Mutant {
	return Mutant{
		Name:     "resent-write",
		Area:     "forwarding",
		Bug:      "a client agent retries a write that may already have taken effect",
		Scenario: "through-agents.yaml",
		Patches: []overlay.Patch{{
			Name: "resent-write",
			Why:  "the retry overwrites later writes of other clients",
			File: "tribune/impl/client/call.go",
			Old:  "		case c.Retryable(err):",
			New:  "		case c.Retryable(err), fault.Of(err) == fault.Unknown:",
		}},
	}
}

func silentCheck() Mutant {
	return Mutant{
		Name:     "silent-check",
		Area:     "anti-entropy",
		Bug:      "a check's new status does not start a sync, so it reaches the catalog late",
		Scenario: "service-dies.yaml",
		Patches: []overlay.Patch{{
			Name: "silent-check",
			Why:  "clients use a service that is down",
			File: "tribune/impl/local/update.go",
			Old:  "	s.invalidate(c)\n	s.notify()\n	s.push()\n",
			New:  "	s.invalidate(c)\n	s.notify()\n",
		}},
	}
}

func greedyAntiEntropy() Mutant {
	return Mutant{
		Name:     "greedy-anti-entropy",
		Area:     "anti-entropy",
		Bug:      "anti-entropy deletes the serfHealth check, which the leader maintains",
		Scenario: "services.yaml",
		Patches: []overlay.Patch{{
			Name: "greedy-anti-entropy",
			Why:  "the catalog no longer shows whether the node is alive",
			File: "tribune/impl/local/diff.go",
			Old:  "case c == nil && r.CheckID == api.SerfCheckID:",
			New:  "case c == nil && r.CheckID == \"\":",
		}},
	}
}

func orphanedService() Mutant {
	return Mutant{
		Name:     "orphaned-service",
		Area:     "anti-entropy",
		Bug:      "anti-entropy leaves services in the catalog that its agent does not have",
		Scenario: "services.yaml",
		Patches: []overlay.Patch{{
			Name: "orphaned-service",
			Why:  "the service is never deregistered",
			File: "tribune/impl/local/diff.go",
			Old:  "			s.services[keyOf(r.ID)] = &service{NodeService: r, syncState: syncState{deleted: true}}\n",
			New:  "",
		}, {
			Name: "orphaned-service-of-a-check",
			Why:  "deregistering its check does not remove the service either",
			File: "tribune/impl/local/push.go",
			Old:  "		r.ServiceID = c.ServiceID\n",
			New:  "",
		}},
	}
}

// serviceWithoutChecks omits the checks that are already synced when it registers a service. That matters only
// after the catalog has lost the node, so a second patch keeps anti-entropy running while the agent leaves.
func serviceWithoutChecks() Mutant {
	return Mutant{
		Name:     "service-without-checks",
		Area:     "anti-entropy",
		Bug:      "after the catalog lost a node, its service is registered again without its checks",
		Scenario: "leave-and-return.yaml",
		Patches: []overlay.Patch{{
			Name: "service-without-checks",
			Why:  "the service counts as passing whatever its health",
			File: "tribune/impl/local/push.go",
			Old:  "!c.deleted && c.definition.Token == token",
			New:  "!c.deleted && !c.synced && c.definition.Token == token",
		}, {
			Name: "sync-while-leaving",
			Why:  "the catalog loses the node while its agent still writes",
			File: "tribune/impl/agent/leave.go",
			Old:  "a.local.StopSync()",
			New:  "",
		}},
	}
}

func endlessSync() Mutant {
	return Mutant{
		Name:     "endless-sync",
		Area:     "anti-entropy",
		Bug:      "anti-entropy writes unchanged checks to the catalog again",
		Origin:   "hashicorp/consul#3259",
		Scenario: "services.yaml",
		Patches: []overlay.Patch{{
			Name: "endless-sync",
			Why:  "the raft log grows while nothing happens",
			File: "tribune/impl/local/diff.go",
			Old:  "			c.synced = sameCheck(c.HealthCheck, r, !c.due.IsZero())\n",
			New:  "			c.synced = c.HealthCheck.ServiceTags != nil && sameCheck(c.HealthCheck, r, !c.due.IsZero())\n",
		}},
	}
}

func lostRegistration() Mutant {
	return Mutant{
		Name:     "lost-registration",
		Area:     "anti-entropy",
		Bug:      "a power failure loses an acknowledged registration",
		Origin:   "hashicorp/consul#1221",
		Scenario: "services.yaml",
		Patches: []overlay.Patch{{
			Name: "lost-registration",
			Why:  "an acknowledged service is missing",
			File: "tribune/impl/base/system/files.go",
			Old:  "	if err == nil {\n		err = f.Sync()\n	}\n",
			New:  "",
		}},
	}
}
