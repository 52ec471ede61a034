// Package invariant declares the invariants that the monitor and the workloads check. To add one, declare it in the
// file of its area, add it to that file's list, report violations with its method Violate, write a canary for each
// such call, and run `make docs`.
package invariant

import (
	"slices"

	"tribune/linearizability/property"
	"tribune/linearizability/raftsafety"
)

// All lists the invariants, including those of raft, in the order of docs/checks.md.
func All() []property.Invariant {
	return slices.Concat(raftsafety.Invariants(), Cluster(), data(), services(), datacenters(), security(), logins(),
		backups(), life(), upgrades(), models())
}
