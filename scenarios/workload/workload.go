// Package workload implements the clients of a run. A simple workload is a single file, such as listers.go. To
// add one, write its file, and add a line at the end of the table below. Scenario files, broad storms, explorations
// and shrinking then include its clients. Also give them to a focus in scenarios/internal/focus.
//
// Check that a new workload detects a deliberate bug in the agent, declare its invariants in
// scenarios/internal/invariant, and add a canary for each to canary_test.go. `go test ./scenarios/...` prints the lines
// to add to the documentation. The files are:
//
//   - shared.go: the interface of a workload, and the state that all of them share; client.go: the
//     client; records.go: the changes that clients made at client agents; requests.go: counts of requests.
//   - keys.go: reads and writes of keys; listers.go: lists of keys; keepers.go: keys that are deleted with their
//     session.
//   - services.go: services and health checks of client agents; registrars.go: clients that register
//     services; dns.go: the DNS of the agents.
//   - bank.go: transfers between accounts, with transactions.
//   - renames.go: nodes in the catalog that change their name.
//   - locks.go: a lock, for which the clients of contender.go compete, with sessions that may depend on health checks
//     (sessions.go).
//   - watches.go: blocking queries (watcher.go) for a key (watch_key.go), a prefix (watch_prefix.go)
//     and health checks (watch_health.go).
//   - events.go: user events.
//   - viewers.go: the home page of the web UI.
//   - programs.go: Lock, Semaphore, watch plans and TTL updates of Consul's client.
//   - wan.go: requests between datacenters; wan_failover.go: prepared queries; wan_faults.go: timing guarantees.
//   - encryption.go: the roll-out of encryption; encryption_keys.go and encryption_certs.go: rotation and reloads.
//   - tenants.go: clients that test ACLs; tenants_admin.go changes tokens, tenants_requests.go uses them, and
//     tenants_check.go checks the responses against package aclmodel.
//   - savers.go, restorers.go, recoverers.go: snapshots, restores (checked in restorers_log.go) and recovery from
//     a loss of quorum.
//   - fuzzers.go: random requests; fuzzers_check.go checks the responses against package apimodel.
//   - audits.go: scripted tests of single features (audit_*.go); auditor.go: their client.
//   - probe.go: the first write and the last reads in the healed cluster.
package workload

import (
	"fmt"
	"slices"
	"strings"

	"tribune/scenarios/cluster"
	"tribune/scenarios/internal/invariant"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim"
)

// row is a workload in the table.
type row struct {
	new    func(*shared) Workload
	groups []Group // its client groups; the KV clients belong to none
	// describe, if not nil, returns this workload's text for Describe.
	describe func(spec.Scenario) string
	// needsWriters indicates that Settle must run before the writing clients are stopped.
	needsWriters bool
}

// table lists the workloads in the order in which they start.
func table() []row {
	return []row{
		{new: newKeys, describe: describeKeys},
		{new: newListers, groups: []Group{listersGroup}},
		{new: newKeepers, groups: []Group{keepersGroup}},
		{new: newServices, groups: []Group{registrarsGroup}, describe: describeServices},
		{new: newBank, groups: []Group{bankClientsGroup}},
		{new: newRenames, groups: []Group{renamersGroup}},
		{new: newLocks, groups: []Group{contendersGroup}, describe: describeLocks,
			needsWriters: true},
		{new: newPrograms, groups: []Group{programsGroup}, needsWriters: true},
		{new: newWatches, groups: []Group{watchersGroup, prefixWatchersGroup, healthWatchersGroup}},
		{new: newEvents, groups: []Group{eventSendersGroup}},
		{new: newEncryption, describe: describeEncryption},
		{new: newWAN, describe: describeWAN, needsWriters: true},
		{new: newTenants, groups: []Group{tenantsGroup}, needsWriters: true},
		{new: newSavers, groups: []Group{saversGroup}},
		{new: newRecoverers, groups: []Group{recoverersGroup}},
		{new: newRestorers, groups: []Group{restorersGroup}},
		{new: newViewers, groups: []Group{viewersGroup}, needsWriters: true},
		{new: newFuzzers, groups: []Group{fuzzersGroup}},
		{new: newAudits, describe: describeAudits, needsWriters: true},
	}
}

// Group is a group of clients.
type Group struct {
	Key    string // its key in spec.Sizes, such as prefix_watchers; see spec.FileKey for its key in files
	Nodes  string // name prefix of its clients
	Least  int    // default minimum number of clients in a storm
	Most   int    // default maximum number of clients in a storm
	Agents bool   // its clients need client agents
	Does   string // what its clients do, for descriptions
}

// Groups lists the groups of clients.
func Groups() (all []Group) {
	for _, entry := range table() {
		all = append(all, entry.groups...)
	}
	return all
}

// Invariants lists all invariants, as in docs/checks.md.
func Invariants() (all []verdict.Invariant) {
	for _, i := range invariant.All() {
		all = append(all, verdict.Invariant{Names: i.Name, Means: i.Requirement, Source: i.Source})
	}
	return all
}

// Meaning returns the requirement of an invariant, or "" if it is unknown.
func Meaning(name string) string {
	for _, i := range invariant.All() {
		if i.Name == name {
			return strings.ReplaceAll(i.Requirement, "`", "")
		}
	}
	return ""
}

// String returns the name of the group in a sentence, such as "prefix watchers".
func (g Group) String() string { return strings.ReplaceAll(spec.FileKey(g.Key), "_", " ") }

// Describe describes the clients of a scenario in sentences.
func Describe(s spec.Scenario) string {
	var b strings.Builder
	for _, entry := range table() {
		if entry.describe == nil {
			continue
		}
		if text := entry.describe(s); text != "" {
			fmt.Fprintf(&b, "%s\n\n", text)
		}
	}
	for _, g := range Groups() {
		if n := s.Workload.Groups[g.Key]; n > 0 {
			name := g.String()
			fmt.Fprintf(&b, "%s%s (%d) %s.\n\n", strings.ToUpper(name[:1]), name[1:], n, g.Does)
		}
	}
	return b.String()
}

// Set is the workloads of one run.
type Set struct {
	*shared
	workloads []Workload
	writers   []*sim.Node
}

// New returns the workloads of a cluster, with clients that do not run yet.
func New(c *cluster.Cluster, m *cluster.Monitor) *Set {
	s := &Set{shared: newShared(c, m)}
	s.initRequestCounters(Groups())
	for _, entry := range table() {
		s.workloads = append(s.workloads, entry.new(s.shared))
	}
	return s
}

// Start starts the clients of all workloads.
func (s *Set) Start() {
	for _, w := range s.workloads {
		s.writers = append(s.writers, w.Start()...)
	}
}

// Operations returns the numbers of operations on keys so far, and of those that did not succeed.
func (s *Set) Operations() (all, failed int) { return len(s.history), s.failedOps }

// Audited returns a channel that is closed when the last audit has ended, or nil if the scenario has no audits.
func (s *Set) Audited() <-chan struct{} { return s.audited }

// Calm marks the end of the fault phase: the simulated services stop going down and up. If sessions depend on health
// checks, it also brings up the service that they depend on.
func (s *Set) Calm() {
	s.machines.Calm = true
	if s.Plan.Scenario.Workload.Sessions == spec.SessionsHealth {
		s.machines.JobsUp()
	}
}

// StopWriters calls Workload.Settle for the workloads that need running writers, and then stops the writers that
// Workload.Start returned.
func (s *Set) StopWriters(r *verdict.Recovered) {
	s.settle(r, true)
	s.StopClients(s.writers)
}

// Settle calls Workload.Settle for the workloads that do not need running writers.
func (s *Set) Settle(r *verdict.Recovered) { s.settle(r, false) }

func (s *Set) settle(r *verdict.Recovered, needsWriters bool) {
	for i, entry := range table() {
		if entry.needsWriters == needsWriters {
			s.workloads[i].Settle(r)
		}
	}
}

// Report makes the workloads' final checks, and adds the recorded operations and the request counts to the result.
func (s *Set) Report(r *verdict.Result) {
	for _, w := range s.workloads {
		w.Report(r)
	}
	r.Requests = slices.DeleteFunc(slices.Clone(s.requests), func(c verdict.Requests) bool { return c.Tried == 0 })
}
