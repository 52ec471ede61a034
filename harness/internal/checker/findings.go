package checker

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"tribune/linearizability"
)

// maxPerKind limits the anomalies of one kind. The first ones are the most useful.
const maxPerKind = 20

// finding is an anomaly, and the time by which all its operations had returned.
type finding struct {
	linearizability.Anomaly
	provenAt time.Duration
}

type findings []finding

// add adds an anomaly. The first operation is the one with the impossible result; the others may be nil or repeated.
func (f *findings) add(kind linearizability.AnomalyKind, key string, ops []*Op, format string, args ...any) {
	next := finding{Anomaly: linearizability.Anomaly{Kind: kind, Key: key, At: ops[0].Call, Text: fmt.Sprintf(format, args...)}}
	next.MayBeLate = kind == Stalled
	for _, o := range ops {
		if o != nil && !slices.Contains(next.Ops, o.ID) {
			next.Ops = append(next.Ops, o.ID)
			next.provenAt = max(next.provenAt, o.Return)
		}
	}
	*f = append(*f, next)
}

// sorted returns the findings in the order in which they were proven.
func (f findings) sorted() findings {
	return slices.SortedStableFunc(slices.Values(f), func(a, b finding) int { return cmp.Compare(a.provenAt, b.provenAt) })
}

// accepts reports whether a finding is a known problem.
func (r Run) accepts(f finding) bool { return r.Accepts != nil && r.Accepts(f.Anomaly) }

// acceptsAll reports whether each of the findings is a known problem.
func (r Run) acceptsAll(all findings) bool {
	return !slices.ContainsFunc(all, func(f finding) bool { return !r.accepts(f) })
}

// anomalies returns the first anomalies of each kind, in the order in which they were proven.
func (r Run) anomalies(all findings) (first []linearizability.Anomaly) {
	type group struct {
		kind     linearizability.AnomalyKind
		accepted bool // so that accepted anomalies do not crowd out the others of their kind
	}
	counts := map[group]int{}
	for _, f := range all.sorted() {
		g := group{f.Kind, r.accepts(f)}
		counts[g]++
		if counts[g] <= maxPerKind {
			first = append(first, f.Anomaly)
		}
	}
	return first
}

// A cause is a contradiction in a system's data. Once a position has two contents, correct reads and streams look
// wrong too, so later anomalies would report one bug under many names.
type cause struct {
	finding
	accepted bool
}

// explains reports whether a finding may be a consequence of the cause.
func (c cause) explains(f finding) bool {
	switch {
	case f.provenAt < c.provenAt:
		return false
	case !c.accepted: // the run fails anyway, so leaving out too much does no harm
		return true
	}
	switch c.Kind {
	case WrongCondition: // the data is as the response says
		return false
	case linearizability.NeverWritten, FailedWrite: // a key has changed, and the history does not say when
		return f.Kind == TwoStates || f.Kind == WrongCondition
	}
	// The positions themselves are in doubt, which leaves the anomalies that compare none.
	independent := []linearizability.AnomalyKind{linearizability.NeverWritten, FailedWrite, WrongKey, EarlyStart, UnfoundedRefusal}
	return !slices.Contains(independent, f.Kind)
}

// withoutConsequences returns the anomalies that no earlier contradiction explains, beginning with the contradictions.
func (r Run) withoutConsequences(contradictions, others findings) []linearizability.Anomaly {
	var causes []cause
	explained := func(f finding) bool {
		return slices.ContainsFunc(causes, func(c cause) bool { return c.explains(f) })
	}
	var unexplained findings
	for _, f := range contradictions.sorted() {
		if !explained(f) {
			causes = append(causes, cause{f, r.accepts(f)})
			unexplained = append(unexplained, f)
		}
	}
	others = slices.DeleteFunc(slices.Clone(others), explained)
	return append(r.anomalies(unexplained), r.anomalies(others)...)
}
