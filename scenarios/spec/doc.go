// Package spec defines the content of a scenario file, and the plan of a run.
//
//   - scenario.go: the keys of a file; defaults.go: their defaults; groups.go: the numbers of clients.
//   - acl.go, applications.go, audits.go, config.go, datacenters.go, encryption.go, steps.go, upgrade.go, zones.go: the
//     settings of these features.
//   - limits.go: bounds on the measures.
//   - plan.go: the clocks and fault injections that a seed generates; names.go: the names of the nodes.
//
// The tables of what a file can name are below it: faults, checks, invariant and measure. Package rtt reads the
// round-trip times between zones, and clocks converts the times of drifting clocks.
//
// This part may import no other part of scenarios.
package spec
