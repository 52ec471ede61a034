// Package focus generates focused storms: small, short scenarios about one or two features of the agent, whose
// faults aim at the moments that matter to these features. A storm that mixes everything reaches such a moment only
// rarely, and its faults overlap so much that no check of time applies.
//
//   - focus.go: the table of focuses, and the choice of one for a seed.
//   - storm.go: the storm under construction, and its timeline.
//   - mix.go: what a storm draws independently of its focus; operator.go: the operator's tasks and settings.
//   - episodes.go: short sequences of faults that several focuses use; firewalls.go: those that close a port;
//     ailments.go: those of a leader that still sends heartbeats, with their focus.
//   - raft.go, data.go, agents.go, security.go, datacenters.go, audits.go, life.go, repeats.go, steps.go, timing.go,
//     upgrade.go: the focuses.
package focus

import (
	"slices"

	"tribune/scenarios/plan/features"
	"tribune/scenarios/spec"
	"tribune/sim"
)

// A Focus is a family of scenarios about one or two features.
type Focus struct {
	Name  string
	About string       // its clients and faults, as a phrase
	build func(*storm) // nil for spec.FocusVariation, which package draw generates, since it reads files
}

// All lists the focuses in the order in which seeds take them. Neighbours differ as much as possible, so that the
// first few seeds already reach many features.
func All() []Focus {
	return []Focus{
		{"api", "random requests and sessions in a calm cluster, with clock faults and restarts from snapshots", api},
		{"steps-agent", "stepwise: services, checks of all types, watches and reloads of a client agent",
			oneServer(1400, false, "registrations", "outside", "files", "drift", "keys")},
		{"health", "health checks, DNS, sessions and the web UI notice dead services and nodes in time", health},
		{"power", "power failures while the log is written", power},
		{"steps-acl", "stepwise: all requests, with tokens that have few permissions",
			oneServer(2200, true, "acls", "api")},
		{"acl-revocation", "tokens and default reads while leaders are cut off", aclRevocation},
		{"anti-entropy", "services of client agents that crash or are cut off, then an idle catalog", antiEntropy},
		{"watches", "blocking queries and lists while servers fail", watches},
		{"steps-cluster", "stepwise: all requests, at three or five servers", stepsInCluster},
		{"locks", "locks whose holders lose their sessions, behind firewalls and while servers restart from snapshots", locks},
		{"failover", "requests and prepared queries across dead links between datacenters", failover},
		{"snapshots", "followers that fall behind and fail while they install a snapshot", snapshots},
		{"steps-locks", "stepwise: keys, transactions, sessions and locks",
			oneServer(2800, false, "keys", "sessions", "api")},
		{"certificates", "rotation of gossip keys and certificates, with power failures and clock jumps", certificates},
		{"restores", "restores of snapshots that are interrupted", restores},
		{"agent-audits", "the audits of a client agent", agentAudits},
		{"leases", "confirmed reads at a deposed leader whose clock is slow, or reads under its lease with true clocks", leases},
		{"steps-dns", "stepwise: DNS and the configuration of a client agent, with ACLs",
			oneServer(1600, true, "dns", "registrations", "outside", "files", "drift")},
		{"catalog", "many requests about the catalog, and nodes that change their names while agents die", catalog},
		{"acl-datacenters", "replication of tokens to a datacenter that is cut off or loses power", aclDatacenters},
		{"disks", "full, failing, read-only, slow and stalled disks; writes must resume in time", disks},
		{"elections", "crashes and partitions during elections", elections},
		{"steps-catalog", "stepwise: the catalog and what depends on it, with ACLs",
			oneServer(2200, true, "catalog", "sessions", "api")},
		{"forwarding", "transactions, locks and semaphores through client agents that lose connections", forwarding},
		{"backups", "backups and recoveries while a follower lags; the leader must stay", backups},
		{"leader-audits", "the audits of the leader's tasks and of servers", leaderAudits},
		{"rejoin", "user events and the catalog after all agents have stopped", rejoin},
		{"steps-wan", "stepwise: all requests, from two datacenters", stepsInDatacenters},
		{"new-leaders", "reads and the ACL bootstrap at new leaders with slow disks", newLeaders},
		{"stale-reads", "the age of stale reads and DNS answers in partitions", staleReads},
		{"rollout", "encryption is turned on by restarts, with power failures", rollout},
		{"acl-outage", "cached tokens on client agents while the servers are down", aclOutage},
		{"leaves", "client agents that leave and return, all at once and then under packet loss, and may find the servers " +
			"through a program", leaves},
		{"wan-links", "writes to another datacenter over a bad link, or around a blocked server", wanLinks},
		{"restore-audits", "the audits of restores and tombstones", restoreAudits},
		{"autopilot", "servers that leave, or fail one by one", autopilot},
		{"bit-rot", "corrupted files of servers", bitRot},
		{"minorities", "confirmed reads in a minority whose deposed leader keeps a follower, since their clocks are slow", slowMinorities},
		{"default-timing", "elections, crashes and partitions with the agent's default raft_multiplier", defaultTiming},
		{"steps-replica", "stepwise: ACLs and their copy in a secondary datacenter", stepsWithReplica},
		{spec.FocusVariation, "a built-in scenario with another schedule, and other details of its faults, disks and clocks", nil},
		{"translation", "the audit of addresses in other datacenters", translation},
		{"login", "logins with JWTs while key servers fail, clocks jump and leaders change", login},
		{"addresses", "agents change or swap their addresses, and another cluster inherits one or is joined", addresses},
		{"machines", "agents change their disk, name or role, are replaced, lack descriptors, or return alone", machines},
		{repeatsName, "an operator repeats an action while the leader's links or disk are degraded", repeats},
		{aclDisabledName, "events and certificates at a client agent without acl.enabled, which restarts and loses all servers", aclDisabled},
		{"neighbors", "watch handlers, targets of checks and tokens of services misbehave, while their agents restart", neighborhood},
		{"sick-leaders", "leaders with a bad disk, port or link that still send heartbeats; the followers must replace them", sickLeaders},
	}
}

// Names lists the values of the key focus in a storm.
func Names() []string {
	names := []string{spec.FocusEach, spec.FocusBroad}
	for _, f := range All() {
		names = append(names, f.Name)
	}
	return append(names, spec.FocusUpgrade)
}

// Named returns the focus with a name.
func Named(name string) (Focus, bool) {
	all := append(All(), Upgrade())
	if i := slices.IndexFunc(all, func(f Focus) bool { return f.Name == name }); i >= 0 {
		return all[i], true
	}
	return Focus{}, false
}

const (
	broadOneIn    = 40 // the share of seeds whose storm is broad
	thoroughOneIn = 4  // the share of storms whose recovery is not brief
)

// turns returns the names of the focuses in the order in which seeds take them. Those with the widest range have
// further turns. With more than 58 turns, 60 seeds no longer reach them all.
func turns() (names []string) {
	for _, f := range All() {
		names = append(names, f.Name)
	}
	return append(names, spec.FocusVariation, spec.FocusVariation, "default-timing", spec.FocusVariation, spec.FocusVariation)
}

// SeedsForAll returns the number of seeds, from 1 on, that have a broad storm and one of each focus in All.
func SeedsForAll() int {
	focused := len(All())
	broad := (focused - 1) / (broadOneIn - 1) // those that precede the last focus
	return max(focused+broad, broadOneIn)
}

// Resolve returns the storm s with the focus that a seed gives it: spec.FocusEach becomes spec.FocusBroad or a name
// from All. Most seeds also get a brief recovery. A storm without a focus is returned unchanged.
func Resolve(s spec.Scenario, seed uint64) spec.Scenario {
	if s.Focus == "" {
		return s
	}
	if s.Focus == spec.FocusEach {
		s.Focus = spec.FocusBroad
		if all := turns(); seed%broadOneIn != 0 && features.All().Conflict(s, features.NamedFocus) == "" {
			s.Focus = all[(seed-1-seed/broadOneIn)%uint64(len(all))]
		}
	}
	s.Recovery.Brief = s.Recovery.Brief || sim.Stream(seed, "draw brief").IntN(thoroughOneIn) > 0
	return s
}

// Generate returns the scenario of a focus other than spec.FocusVariation for a seed. It keeps those keys of the storm s that
// a focus does not exclude, except the duration.
func (f Focus) Generate(s spec.Scenario, seed uint64) spec.Scenario {
	b := newStorm(s, sim.Stream(seed, "draw focus "+f.Name))
	f.build(b)
	return b.finish()
}
