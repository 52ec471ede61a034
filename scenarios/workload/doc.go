// Package workload implements the clients of a run. A simple workload is a single file, such as savers.go. To
// add one, write its file, and add a line at the end of the table in workload.go. Scenario files, broad storms,
// explorations and shrinking then include its clients. Also give them to a focus in scenarios/plan/focus.
//
// Check that a new workload detects a deliberate bug in the agent, declare its invariants in
// scenarios/spec/invariant, and add a canary for each to canary_test.go. `go test ./scenarios/...` prints the lines
// to add to the documentation. The files are:
//
//   - base/: what all workloads share, such as the client. tenants/: clients that test ACLs.
//     logins/: clients that log in with JWTs. audit/: scripted tests of single features.
//   - keys.go: reads and writes of keys, by the clients of keys_client.go; keys_unfinished.go and keys_throttle.go bound
//     their cost. sender.go times their requests, and those of residents.
//   - services.go: services and health checks of client agents; registrars.go: clients that register
//     services (records.go); dns.go: the DNS of the agents.
//   - bank.go: transfers between accounts, with transactions.
//   - renames.go: nodes in the catalog that change their name.
//   - locks.go: a lock, for which the clients of contender.go compete, with sessions that may depend on health checks
//     (sessions.go).
//   - watches.go: blocking queries (watcher.go) for a key (watch_key.go), a prefix (watch_prefix.go)
//     and health checks (watch_health.go).
//   - events.go: user events.
//   - viewers.go: the home page of the web UI.
//   - programs.go: Lock, Semaphore, watch plans and TTL updates of Consul's client, and jobs under tribune lock.
//   - wan.go: requests between datacenters; wan_failover.go: prepared queries.
//   - encryption.go: the roll-out of encryption; encryption_keys.go and encryption_certs.go: rotation and reloads.
//   - savers.go, restorers.go, recoverers.go: snapshots, restores (checked in restorers_log.go) and recovery from
//     a loss of quorum.
//   - fuzzers.go: random requests; fuzzers_check.go checks the responses against package apimodel.
//   - upgrade.go: requests that need the newest features, in scenarios with an earlier release.
//   - agent_fuzzers.go: random requests to the own API and the DNS server of client agents (package local).
//   - neighbors.go: handlers, targets of checks and tokens that misbehave (package neighbors).
//   - residents.go: applications on the agents' machines, for the measures. Each is a resident.go, with a lock
//     (resident_lock.go) and lookups (resident_dns.go).
//   - false_failures.go: the check of the measure false_failures, which has no clients.
//   - sentinels.go: stale reads and local requests while the servers are away; sentinels_writes.go: writes during
//     orderly changes.
//   - probe.go: the first write and the last reads in the healed cluster.
//
// The other packages below it are steps and stepwise, which take one step at a time; tour, which uses every feature at
// the end of a run; observer and meter, which take the measures; and their helpers deadline, dnsclient, goroutines and
// modellog.
//
// This part may import the parts of scenarios from cluster to spec, in the order of scenarios/README.md.
package workload
