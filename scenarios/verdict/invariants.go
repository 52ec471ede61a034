package verdict

import "slices"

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
