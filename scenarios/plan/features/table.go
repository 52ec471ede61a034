package features

import (
	"slices"
	"time"

	"tribune/scenarios/spec"
	"tribune/scenarios/spec/checks"
	"tribune/scenarios/spec/faults"
	"tribune/scenarios/spec/measure"
	"tribune/scenarios/workload"
	"tribune/sim/nemesis"
)

// The names of the features that other packages refer to.
const (
	ClientAgents = "topology.agents"
	NamedFocus   = "the focus of a storm"
)

// The names of the features that are not a key.
const (
	anyFault        = "faults"
	anyGroup        = "groups of clients"
	machineFaults   = "faults that change machines"
	foreignFaults   = "faults with another cluster"
	unauditedFaults = "faults other than clock jumps of up to 1h"
	unauditedDCs    = "datacenters (unless translation is the only audit)"
	healthSessions  = "workload.sessions: health"
	rollout         = "agent.encryption: rollout"
	viaAgents       = "workload.via: agents"
)

// All returns the table. If a scenario has several problems, Check reports that of the first row.
func All() Table {
	return slices.Concat(kindsOfRuns(), nodes(), clients(), sections(), settings(), kindsOfFaults(), expectations())
}

// kindsOfRuns lists the features that decide what else a scenario can have.
func kindsOfRuns() []Feature {
	ownSettings := []string{
		spec.Tenants, spec.Logins, spec.Restorers, spec.Fuzzers, "listers", "keepers", "clerks", "agent_fuzzers",
		"neighbors",
	}
	const exploredWithOwnSettings = "bounds for these groups in explore"
	return []Feature{
		key("storm", func(s *scenario) bool { return s.Storm }).searched(noVariation),
		key("focus", func(s *scenario) bool { return s.Focus != "" }),
		keyAt(NamedFocus, "focus", func(s *scenario) bool { return s.Storm && s.Focused() }).
			excluding("every focus but broad chooses that itself", "topology", "datacenters", "network", "agent", "disk",
				"clocks", "workload", anyFault, "explore", "checks"),
		key("branches", func(s *scenario) bool { return len(s.Branches) > 0 }).searched(noVariation),

		key("steps", func(s *scenario) bool { return s.IsStepwise() }).searched(exact).
			excluding("nothing but its steps happens in a stepwise run", "agent.raft_multiplier", "agent.mixed",
				"agent.join_once", "agent.discovery", "agent.encryption", "agent.acl_bootstrap", "agent.acl_down_policy",
				"agent.bootstrap", "agent.leave_on_terminate", "agent.rejoin_after_leave", "lateness",
				"storm", anyFault, "workload", "explore", "network", "disk", "clocks.skew", "clocks.rates").
			excluding("a stepwise run has no fault phase, and measures nothing", "limits"),

		key("workload.audits", func(s *scenario) bool { return len(s.Workload.Audits) > 0 }).searched(exact|noVariation).
			excluding("audits check exact times and results", unauditedFaults, "storm", "explore", anyGroup, unauditedDCs,
				viaAgents, "workload.sentinels", "checks.bounds", "checks.stable_leader", "agent.encryption",
				"agent.acl_bootstrap", "agent.raft_multiplier", "agent.mixed", "agent.discovery", "network", "disk",
				"clocks.rates", "agent.bootstrap", "agent.leave_on_terminate", "lateness"),
		keyAt(unauditedDCs, "datacenters", func(s *scenario) bool {
			return len(s.Datacenters) > 0 && !slices.Equal(s.Workload.Audits, []string{spec.AuditTranslation})
		}),

		key("upgrade", func(s *scenario) bool { return s.Upgrades() }).searched(exact|noVariation).
			excluding("their models and checks describe only the current release", "workload.audits",
				GroupName("agent_fuzzers"), GroupName("neighbors")).
			excluding("earlier releases may lack what it needs", GroupName(spec.Logins), "agent.discovery", foreignFaults),

		key("config", func(s *scenario) bool { return s.Config != nil }).searched(noVariation).
			excluding("config replaces settings of the agents that the simulator needs for it", slices.Concat(
				[]string{"storm", "steps", "workload.audits", "agent.encryption", "agent.acl_bootstrap"},
				groupNames(ownSettings...), []string{exploredWithOwnSettings})...),
		explored(exploredWithOwnSettings, ownSettings...),

		key("applications", func(s *scenario) bool { return s.Applications != nil }).
			needing(need{"client agents or zones", "set topology.agents", func(s *scenario) bool {
				return s.Topology.Agents > 0 || len(s.Zones()) > 0
			}}).
			excluding("applications describes a site", "storm", "focus", "steps"),
		key("applications.check_interval", func(s *scenario) bool {
			return s.Applications != nil && s.Applications.CheckInterval.Duration != 0
		}).needing(clientAgents()),
	}
}

// nodes lists the features that add agents.
func nodes() []Feature {
	return []Feature{
		setting("datacenters", "", func(s *spec.Scenario) *[]spec.Datacenter { return &s.Datacenters }).
			large("one datacenter").needing(released(spec.FeatureDatacenters)).
			excluding("further datacenters need a replication token from the start", "agent.acl_bootstrap"),
		key("topology.zones", func(s *scenario) bool { return s.Topology.Zones != nil }).large("no zones").
			removedBy(func(s *scenario) {
				s.Topology.Zones = nil
				s.Network.RTT = ""
			}),
		setting(ClientAgents, "", func(s *spec.Scenario) *int { return &s.Topology.Agents }).large("no client agents"),
	}
}

// clients lists the groups of clients, the audits, and the settings that depend on client agents.
func clients() (all []Feature) {
	for _, g := range workload.Groups() {
		f := group(g)
		switch g.Key {
		case spec.Restorers:
			f = f.needing(released(spec.FeatureSnapshots)).excluding("a restore undoes writes", slices.Concat(
				[]string{ClientAgents, "datacenters"}, groupsExcept(spec.Restorers, spec.Fuzzers))...)
		case "savers":
			f = f.needing(released(spec.FeatureSnapshots))
		case spec.Viewers:
			f = f.needing(released(spec.FeatureUI))
		case spec.Renamers:
			f = f.searched(keepsFaults)
		}
		all = append(all, f)
	}
	for _, a := range workload.Audits() {
		all = append(all, audit(a))
	}
	return append(all,
		keyAt(anyGroup, "workload", func(s *scenario) bool { return len(s.Workload.Groups) > 0 }),
		keyAt("access control", "workload.tenants", func(s *scenario) bool { return s.HasACLs() }).
			needing(released(spec.FeatureACLs)),
		keyAt(viaAgents, "workload.via", func(s *scenario) bool { return s.Workload.Via == "agents" }).
			large("clients that talk to servers").needing(clientAgents()).
			removedBy(func(s *scenario) { s.Workload.Via = s.defaults.Workload.Via }),
	)
}

// sections lists whole sections of a file.
func sections() []Feature {
	return []Feature{
		setting("topology", "", func(s *spec.Scenario) *spec.Topology { return &s.Topology }),
		setting("workload", "", func(s *spec.Scenario) *spec.Workload { return &s.Workload }),
		setting("explore", "", func(s *spec.Scenario) *spec.Explore { return &s.Explore }),
		setting("checks", "", func(s *spec.Scenario) *spec.Checks { return &s.Checks }),
		setting("network", "the default network", func(s *spec.Scenario) *spec.Network { return &s.Network }),
		setting("agent", "the default agent settings", func(s *spec.Scenario) *spec.Agent { return &s.Agent }),
		setting("disk", "fast disks", func(s *spec.Scenario) *spec.Disk { return &s.Disk }),
		setting("clocks", "accurate clocks", func(s *spec.Scenario) *spec.Clocks { return &s.Clocks }),
		setting("schedule", "the default goroutine schedule", func(s *spec.Scenario) *spec.Schedule { return &s.Schedule }),
	}
}

// settings lists single keys.
func settings() []Feature {
	type (
		S        = spec.Scenario
		duration = spec.Duration
	)
	health := keyAt(healthSessions, "workload.sessions", func(s *scenario) bool {
		return s.Workload.Sessions == spec.SessionsHealth
	})
	health.Without = "the default sessions"
	return []Feature{
		setting("workload.max_stale", "no staleness limit", func(s *S) *duration { return &s.Workload.MaxStale }).
			needing(readMode("stale")),
		setting("workload.reads", "consistent reads", func(s *S) *string { return &s.Workload.Reads }),
		setting("workload.twice", "no back-to-back writes", func(s *S) *float64 { return &s.Workload.Twice }),
		setting("workload.burst_every", "no bursts", func(s *S) *duration { return &s.Workload.BurstEvery }),
		setting("workload.stick", "clients that switch agents after an error", func(s *S) *bool { return &s.Workload.Stick }),
		setting("workload.value_size", "small values", func(s *S) *int { return &s.Workload.ValueSize }),
		setting("workload.sentinels", "no sentinels", func(s *S) *bool { return &s.Workload.Sentinels }),
		setting("workload.timeout", "the default timeout", func(s *S) *duration { return &s.Workload.Timeout }),
		health.needing(clientAgents()).removedBy(func(s *scenario) { s.Workload.Sessions = s.defaults.Workload.Sessions }),
		setting("workload.lock_delay", "the default lock-delay", func(s *S) *duration { return &s.Workload.LockDelay }),

		setting("network.latency", "the default latency", func(s *S) *duration { return &s.Network.Latency }),
		setting("network.loss", "the default packet loss", func(s *S) *float64 { return &s.Network.Loss }),
		setting("network.bandwidth", "the default bandwidth", func(s *S) *int64 { return &s.Network.Bandwidth }),
		setting("network.model", "the default network model", func(s *S) *string { return &s.Network.Model }),

		setting("agent.raft_multiplier", "the default raft multiplier", func(s *S) *int { return &s.Agent.RaftMultiplier }),
		setting("agent.raft_snapshot_threshold", "the default snapshot threshold",
			func(s *S) *int { return &s.Agent.SnapshotThreshold }),
		setting("agent.raft_trailing_logs", "the default trailing logs", func(s *S) *int { return &s.Agent.TrailingLogs }),
		setting("agent.raft_verify_interval", "the default interval of the leader's comparisons",
			func(s *S) *duration { return &s.Agent.VerifyInterval }).
			excluding("there the agents read files, which take this setting", "steps"),
		setting("agent.lease_reads", "confirmed default reads", func(s *S) *bool { return &s.Agent.LeaseReads }).
			excluding("there the agents read files, which take this setting", "steps"),
		setting("agent.mixed", "equal settings on all servers", func(s *S) *bool { return &s.Agent.Mixed }),
		setting("agent.encryption", "no encryption", func(s *S) *string { return &s.Agent.Encryption }).
			needing(released(spec.FeatureEncryption)),
		setting("agent.join_once", "join addresses at every start", func(s *S) *bool { return &s.Agent.JoinOnce }),
		setting("agent.discovery", "fixed join addresses", func(s *S) *bool { return &s.Agent.Discovery }).
			excluding("discovery replaces and delays each join", "agent.join_once", "checks.bounds"),
		setting("agent.sizes", "the default sizes", func(s *S) *spec.AgentSizes { return &s.Agent.Sizes }).
			excluding("there the agents read files, which take these settings", "config", "steps"),
		setting("agent.bootstrap", "no server with bootstrap", func(s *S) *string { return &s.Agent.Bootstrap }),
		setting("agent.leave_on_terminate", "agents that stop without leaving",
			func(s *S) *bool { return &s.Agent.LeaveOnTerminate }).searched(keepsFaults).
			excluding("the restarts of a roll-out would end sessions without a fault", rollout),
		keyAt(rollout, "agent.encryption", func(s *scenario) bool { return s.Agent.Encryption == spec.EncryptionRollout }),
		setting("agent.rejoin_after_leave", "no rejoin after a leave", func(s *S) *bool { return &s.Agent.RejoinAfterLeave }),
		setting("agent.acl_bootstrap", "an initial management token", func(s *S) *bool { return &s.Agent.ACLBootstrap }),
		setting("agent.acl_down_policy", "the default down policy", func(s *S) *string { return &s.Agent.ACLDownPolicy }),
		setting("agent.acl_disabled_agent", "acl.enabled on all agents", func(s *S) *bool { return &s.Agent.ACLDisabledAgent }).
			needing(clientAgents(), need{"access control", "set workload.tenants", func(s *scenario) bool { return s.HasACLs() }}).
			excluding("there the agents have other settings, or must all enforce ACLs", "config", "steps", "workload.audits").
			excluding("without acl.enabled, agents of earlier releases send no token", "upgrade"),
		setting("agent.acl_key_list", "no policy for lists of keys", func(s *S) *bool { return &s.Agent.ACLKeyList }),

		setting("recovery.each_leads", "no turns as the leader", func(s *S) *bool { return &s.Recovery.EachLeads }),
		setting("recovery.tour", "no tour", func(s *S) **bool { return &s.Recovery.Tour }),
		setting("recovery.chores", "", func(s *S) **[]string { return &s.Recovery.Chores }).
			needing(need{"a tour", "set recovery.tour: true", func(s *scenario) bool { return s.HasTour() || s.Storm }}),
		setting("real_joins", "first joins that may bypass gossip", func(s *S) *bool { return &s.RealJoins }),
		setting("lateness", "no late goroutines", func(s *S) *duration { return &s.Lateness }),
		setting("disk.sync", "fast syncs", func(s *S) *duration { return &s.Disk.Sync }),
		setting("disk.write", "fast writes", func(s *S) *duration { return &s.Disk.Write }),
		setting("clocks.skew", "clocks without skew", func(s *S) *duration { return &s.Clocks.Skew }),
		setting("clocks.rates", "clocks without drift", func(s *S) *[]float64 { return &s.Clocks.Rates }),
	}
}

func readMode(mode string) need {
	return need{words: "reads: " + mode, met: func(s *scenario) bool { return s.Workload.Reads == mode }}
}

// kindsOfFaults lists the properties of faults.
func kindsOfFaults() []Feature {
	effects := map[string]nemesis.Effects{}
	for _, k := range spec.Kinds() {
		effects[k.Name] = k.Effects
	}
	with := func(wanted nemesis.Effects) func(*scenario, spec.Fault) bool {
		return func(_ *scenario, f spec.Fault) bool { return effects[f.Kind].Any(wanted) }
	}
	return []Feature{
		faultsThat(anyFault, func(*scenario, spec.Fault) bool { return true }),
		faultsThat(unauditedFaults, func(_ *scenario, f spec.Fault) bool {
			return f.Kind != "clock-jump" || f.By.Abs() > time.Hour
		}),
		faultsThat("upgrade and downgrade", func(_ *scenario, f spec.Fault) bool { return f.ChangesRelease() }).
			needing(need{words: "an earlier release, such as upgrade: {from: 0.7.0}", met: (*scenario).Upgrades}),
		faultsThat("expel, and faults of the lock's holder", targetsHolder).
			needing(need{"contenders or programs", "set " + GroupName(spec.Contenders), hasHolders}),
		faultsThat(faults.ServiceDown, func(_ *scenario, f spec.Fault) bool { return f.Kind == faults.ServiceDown }).
			needing(need{"a site, since elsewhere services fail at random", "add applications: {}", (*scenario).IsSite}),
		faultsThat(machineFaults, with(nemesis.ChangesMachine)).searched(keepsFaults).
			excluding("the simulator changes only machines of a single datacenter", "datacenters"),
		faultsThat(foreignFaults, func(_ *scenario, f spec.Fault) bool { return faults.NeedsForeign(f) }).searched(keepsFaults).
			excluding("the simulator changes only machines of a single datacenter", "datacenters").
			excluding("their agent may move to that cluster", GroupName("neighbors")),
		faultsThat(faults.Keyring, func(_ *scenario, f spec.Fault) bool { return f.Kind == faults.Keyring }).
			needing(need{"gossip keys", "set agent.encryption", func(s *scenario) bool { return s.Agent.Encryption != "" }}),
		losingWrites(faultsThat("snapshot-restore and recover", with(nemesis.UndoesWrites))),
		losingWrites(faultsThat("faults that destroy a disk, with agent.bootstrap", func(s *scenario, f spec.Fault) bool {
			return s.Agent.Bootstrap != "" && effects[f.Kind].Any(nemesis.LosesDisk)
		})),
		faultsThat("faults that remove a member or destroy a disk", with(nemesis.EndsMembership)).searched(keepsFaults),
	}
}

// losingWrites completes a feature by which an operator may lose acknowledged writes.
func losingWrites(f Feature) Feature {
	dependOnWrites := groupNames(spec.Tenants, spec.Logins, spec.Renamers, spec.Restorers, "agent_fuzzers", "programs",
		"neighbors")
	return f.searched(keepsFaults).
		excluding("it may lose writes without which those clients cannot go on", append(dependOnWrites, "datacenters")...).
		excluding("it may bring back a session that never ends", healthSessions).
		excluding("earlier releases may not tell the histories apart", "upgrade")
}

// hasHolders reports whether a scenario has clients that hold locks.
func hasHolders(s *scenario) bool {
	return s.Workload.Groups[spec.Contenders] > 0 || s.Workload.Groups["programs"] > 0
}

// targetsHolder reports whether a fault needs a client that holds a lock.
func targetsHolder(_ *scenario, f spec.Fault) bool {
	return f.Target == faults.Holder || slices.ContainsFunc(faults.Kinds(), func(k faults.Kind) bool {
		return k.Name == f.Kind && k.Role == faults.Holder
	})
}

// expectations lists the checks that run only on request, the limits, and the expected violations.
func expectations() []Feature {
	type (
		S        = spec.Scenario
		duration = spec.Duration
	)
	all := []Feature{
		setting("checks.bounds", "", func(s *S) *string { return &s.Checks.Bounds }).needing(clientAgents()).searched(exact),
		setting("checks.stable_leader", "", func(s *S) *string { return &s.Checks.Reigns }).searched(exact),
		setting("checks.outage", "", func(s *S) *duration { return &s.Checks.Outage }).searched(exact),
		setting("checks.behind", "", func(s *S) *duration { return &s.Checks.Behind }).needing(readMode("default")).
			searched(exact),
		keyAt("a check that must be violated", "checks", expectsViolation).searched(exact | noVariation),
		violated("exclusive").needing(clientsOf(spec.Contenders)),
		violated("locks").needing(clientsOf(spec.Contenders)),
		violated("transactions").needing(clientsOf(spec.BankClients)),
		keyAt("a recovery.write that a focus has shortened", "recovery.write", func(s *scenario) bool {
			return s.Focused() && s.Recovery.Write.Duration < s.defaults.Recovery.Write.Duration
		}).searched(keepsFaults),
		key("limits", func(s *scenario) bool { return len(s.Limits) > 0 }).searched(exact | noVariation),
	}
	for _, d := range measure.Table() {
		if !(spec.Scenario{}).MayMeasure(d.Name) {
			all = append(all, limit(d))
		}
	}
	return all
}

// violated returns the feature that a check must be violated.
func violated(name string) Feature {
	check, _ := checks.Lookup(name)
	path := "checks." + name
	return keyAt(path+": violated", path, func(s *scenario) bool { return *check.Field(&s.Checks) == spec.Violated }).
		removedBy(func(s *scenario) { *check.Field(&s.Checks) = spec.Holds })
}

func expectsViolation(s *scenario) bool { return checks.ExpectViolation(s.Checks) }
