package verdict

import (
	"slices"

	"tribune/linearizability/raftsafety"
	"tribune/scenarios/internal/invariant"
)

// Invariant describes a property that a monitor or a client checks during the run.
type Invariant struct {
	Names  string // its name
	Means  string // description of the property
	Source string // publication or documentation that states the property, if any
}

// Invariants lists the invariants of raft and of the cluster as a whole. Package workload adds the others.
func Invariants() (all []Invariant) {
	for _, i := range slices.Concat(raftsafety.Invariants(), invariant.Cluster()) {
		all = append(all, Invariant{Names: i.Name, Means: i.Requirement, Source: i.Source})
	}
	return all
}

// Names returns the name of a verdict's check or, for the check of the invariants, the names of the violated ones in
// the order of their first violations.
func (r Result) Names(v Verdict) []string {
	if v.Check != "invariants" || len(r.Violations) == 0 {
		return []string{v.Check}
	}
	var names []string
	for _, violation := range r.Violations {
		if !slices.Contains(names, violation.Invariant) {
			names = append(names, violation.Invariant)
		}
	}
	return names
}
