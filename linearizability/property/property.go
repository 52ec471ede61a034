// Package property declares invariants. A check reports a violation through the declared value, so the name in a
// verdict, its explanation and the documentation cannot drift apart.
package property

// An Invariant is a property that must hold throughout a run.
type Invariant struct {
	Name        string // a few words, unique among the invariants of a run
	Requirement string // one sentence, in Markdown
	Source      string // the publication or documentation that states the requirement, if any
}

// A Reporter receives violations: the name of the invariant, and a description. A *sim.World is one.
type Reporter interface {
	Violate(invariant, format string, args ...any)
}

// Violate reports that the invariant does not hold. The description says who did what, when, and what was required.
func (i Invariant) Violate(r Reporter, format string, args ...any) {
	r.Violate(i.Name, format, args...)
}
