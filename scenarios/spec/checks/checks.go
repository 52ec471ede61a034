// Package checks lists the checks of a run: their names, what a scenario may expect of them, and what they mean.
// Package verdict evaluates them.
package checks

import "tribune/scenarios/spec"

// Check describes one check.
type Check struct {
	// Name is the name of the check's verdict, and its key in the section checks of a scenario.
	Name string
	// Field returns the outcome that a scenario expects. It is nil if a scenario cannot choose the outcome.
	Field func(*spec.Checks) *string
	// Allowed lists the values of Field.
	Allowed []string
	// Optional reports whether Field may also be empty.
	Optional bool
	// Meaning is the sentence by which a report explains the verdict. It is empty for a check that is reported as an
	// invariant.
	Meaning string
}

// Lookup returns the check with the given name.
func Lookup(name string) (Check, bool) {
	for _, c := range Table() {
		if c.Name == name {
			return c, true
		}
	}
	return Check{}, false
}

// ExpectViolation reports whether a scenario expects any check to be violated.
func ExpectViolation(expected spec.Checks) bool {
	for _, c := range Table() {
		if c.Field != nil && *c.Field(&expected) == spec.Violated {
			return true
		}
	}
	return false
}

// Table returns all checks, except the limits on measures.
func Table() []Check {
	holds := []string{spec.Holds}
	holdsOrViolated := []string{spec.Holds, spec.Violated}
	anyOutcome := []string{spec.Holds, spec.Violated, spec.Either}
	return []Check{{
		Name:    "sequential",
		Field:   func(c *spec.Checks) *string { return &c.Sequential },
		Allowed: holdsOrViolated,
		Meaning: "Reads never go backwards: stale and default reads on one process of a server, consistent reads everywhere.",
	}, {
		Name:    "staleness",
		Field:   func(c *spec.Checks) *string { return &c.Staleness },
		Allowed: holdsOrViolated,
		Meaning: "Consistent reads are current. A stale read is no older than the age in its response plus the scenario's lag.",
	}, {
		Name:    "durable",
		Field:   func(c *spec.Checks) *string { return &c.Durable },
		Allowed: holdsOrViolated,
		Meaning: "At the end, each acknowledged write of a unique key is there, and each shared key has its last value.",
	}, {
		Name:    "leaks",
		Field:   func(c *spec.Checks) *string { return &c.Leaks },
		Allowed: holdsOrViolated,
		Meaning: "Processes release goroutines, TCP connections, watch channels and memory.",
	}, {
		Name:    "transactions",
		Field:   func(c *spec.Checks) *string { return &c.Transactions },
		Allowed: holdsOrViolated,
		Meaning: "Each transaction takes effect as a whole, at one moment between its call and its return.",
	}, {
		Name:    "locks",
		Field:   func(c *spec.Checks) *string { return &c.Locks },
		Allowed: holdsOrViolated,
		Meaning: "Acquisitions, releases and ends of sessions have an order that is valid for a single lock.",
	}, {
		Name:    "invariants",
		Field:   func(c *spec.Checks) *string { return &c.Invariants },
		Allowed: holdsOrViolated,
		Meaning: "The guarantees of raft, sessions, watches and the catalog hold during the whole run.",
	}, {
		Name:    "recovery",
		Field:   func(c *spec.Checks) *string { return &c.Recovery },
		Allowed: holdsOrViolated,
		Meaning: "After the faults, the cluster works again within the scenario's times.",
	}, {
		Name:    "exclusive",
		Field:   func(c *spec.Checks) *string { return &c.Exclusive },
		Allowed: holdsOrViolated,
		Meaning: "No write reaches the protected resource after a write of a later lock holder.",
	}, {
		Name:    "linearizable",
		Field:   func(c *spec.Checks) *string { return &c.Linearizable },
		Allowed: anyOutcome,
		Meaning: "Each operation on a key, except a read in stale mode, takes effect at one moment between its call and its return.",
	}, {
		Name:     "progress",
		Field:    func(c *spec.Checks) *string { return &c.Progress },
		Allowed:  anyOutcome,
		Optional: true,
		Meaning: "While at most mild faults affect a majority of the voters or the links among them, and clients ask " +
			"these servers, reads and writes succeed in time at each agent.",
	}, {
		Name:     "bounds",
		Field:    func(c *spec.Checks) *string { return &c.Bounds },
		Allowed:  holds,
		Optional: true,
	}, {
		Name:     "stable_leader",
		Field:    func(c *spec.Checks) *string { return &c.Reigns },
		Allowed:  holds,
		Optional: true,
	}, {
		Name:    "behind",
		Meaning: "Default reads are no older than the scenario allows.",
	}, {
		Name: "outage",
		Meaning: "In the fault phase, once a write has succeeded, no attempt to write precedes the next success by " +
			"more than the scenario allows.",
	}, {
		Name:    "exercised",
		Meaning: "The run tested something: faults were injected, and each kind of operation succeeded.",
	}, {
		Name:    "limits",
		Meaning: "The run measured everything that the scenario limits.",
	}, {
		Name:    "the run",
		Meaning: "The run completes with a result.",
	}}
}
