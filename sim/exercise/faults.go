package exercise

import (
	"slices"

	"tribune/sim/nemesis"
)

// AddFaults counts the injected faults, and adds gaps for the missed faults, which were never injected.
//
// Whether a trigger fires, or a node has a role such as leader, may depend on the seed, so such a gap is a warning. It
// is a failure if its cause is nemesis.TooEarly, or if it leaves the run without any fault and its cause is not
// nemesis.TooLate. Optional faults only get a note; allow.MissedFaults makes all faults optional.
func (s *Summary) AddFaults(injected []nemesis.FaultRecord, missed []nemesis.Miss, allow Allow) {
	for _, f := range injected {
		s.Faults = add(s.Faults, Count{f.Kind, 1})
	}
	var optional []Count
	for _, m := range missed {
		if m.Cause == nemesis.NoFile {
			s.Add(Warning, m.Optional || allow.MissedFaults, "fault %d (%s) affected no file: %s", m.Number, m.Kind, m.Reason)
			continue
		}
		if m.Optional || allow.MissedFaults {
			optional = add(optional, Count{m.Kind, 1})
			continue
		}
		severity := Warning
		if m.Cause == nemesis.TooEarly || len(injected) == 0 && m.Cause != nemesis.TooLate {
			severity = Failure
		}
		s.Add(severity, false, "fault %d (%s) was never injected: %s", m.Number, m.Kind, m.Reason)
	}
	if len(optional) > 0 {
		s.Add(Note, true, "optional faults that were never injected: %s", List(optional))
	}
}

// Injected reports whether a fault of a kind was injected.
func (s Summary) Injected(kind string) bool {
	return slices.ContainsFunc(s.Faults, func(c Count) bool { return c.Kind == kind })
}
