// Package mutants defines deliberate bugs, which measure the simulator's ability to find bugs. A mutant
// is a set of source patches (package overlay) for the agent or one of its libraries, with a
// scenario that must catch it. `simctl mutants` builds each mutant and runs its scenario with up to
// MaxSeeds seeds, until a check fails. The same seeds must pass with the correct agent.
//
// Many mutants repeat a real bug of Consul, etcd or a library, and name its public issue. The files
// group them by area:
//
//   - reads.go: reads, blocking queries and DNS.
//   - state.go: the replicated state and its snapshots.
//   - verify.go: the leader's comparison of the servers' data.
//   - names.go: unusual names, rules and sizes in that state.
//   - sessions.go: sessions and locks.
//   - agents.go: anti-entropy, and forwarded requests.
//   - registrations.go: an agent's own services and checks in outages and disk faults.
//   - defaults.go: leaks and wrong results under the default settings.
//   - gossip.go: membership and its effects on the catalog, coordinates and events.
//   - discovery.go: finding the servers through a program.
//   - outages.go: old events, cached results and joins after a restart or an outage.
//   - removal.go: the removal of members that are down.
//   - life.go: machines that change, and servers that are away.
//   - availability.go: false failures, planned restarts and retries.
//   - degraded.go: what applications lose although writes go on.
//   - excuses.go: bugs beside mild faults, small buffers and backlogs, which must not excuse them.
//   - tour.go: what goes wrong only in a process that has been through something.
//   - rules.go: broken rules that seldom do visible damage, and a deadlock.
//   - neighbors.go: bugs that need a handler, the target of a check or a token that misbehaves.
//   - log.go: the log and snapshots on disk.
//   - raft.go: elections, replication, the raft group.
//   - overdue.go: leaders that serve nobody, and what follows their deposition.
//   - wan.go: requests between datacenters.
//   - encryption.go: gossip keys, TLS and reloads.
//   - certificates.go: the built-in CA, and the renewal of certificates.
//   - acl.go: access control.
//   - trust.go: leases and copies of tokens that are trusted for too long.
//   - login.go: auth methods and logins.
//   - api.go: corner cases of the API.
//   - audits.go: bugs that audits catch; steps.go: those that stepwise runs catch.
//   - models.go: leaks, orders, empty values and recursors, for which the models have rules of their own.
//   - backup.go: snapshots, restores and recoveries.
//   - leaks.go: resources that are never released.
//   - ui.go: the web UI.
//   - writes.go: the effects of writes, and upgrades that change them.
//   - upgrades.go: bugs that show only beside an earlier release.
//   - answers.go: the ACL filters of reads, and DNS answers.
//
// generated.go lists the packages in which mutants are generated, and scores those mutants. rates.go has the detection
// rates of written mutants, and storms.go their score in storms. table.go prints them.
//
// This part may import the parts of scenarios from search to spec, in the order of scenarios/README.md.
package mutants
