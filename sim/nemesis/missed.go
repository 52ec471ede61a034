package nemesis

import (
	"fmt"
	"slices"
	"time"
)

// Miss describes a fault that was never injected, or that had no effect.
type Miss struct {
	Number   int // 1-based position in AllFaults
	Kind     string
	Optional bool // see Fault.Optional and Nemesis.Missed
	Cause    Cause
	Reason   string // the cause in words
}

// Cause is the reason why a fault was missed.
type Cause string

// The causes.
const (
	NoTarget  Cause = "no target"  // no node had the role, or both ends of the link were one node
	TooEarly  Cause = "too early"  // it targets a role at 0s only, before any node has that role
	NoTrigger Cause = "no trigger" // too few hits of its trigger counted, or it was due after the fault phase
	TooLate   Cause = "too late"   // its time is after the fault phase, or a branch cancelled it
	NoFile    Cause = "no file"    // it was injected, but its pattern matched no file
	NoEffect  Cause = "no effect"  // it was injected, but changed nothing; or it is an action, and never succeeded
)

// skip is an injection without a target.
type skip struct {
	fault string // the fault's ID
	at    time.Duration
	role  string // the role that no node held; "" if both ends of the link were one node
}

// Missed lists the faults of a case that were never injected, or had no effect. Call it after Heal. Faults count as
// optional if a later branch replaces them or sets the length of the fault phase.
func (n *Nemesis) Missed(faults []Fault, branches []Branch) []Miss {
	ids, numOptional := IDs(faults), 0
	for _, b := range branches {
		if b.Replace || b.For.Duration > 0 {
			numOptional = len(ids)
		}
		for _, id := range IDs(b.absoluteFaults()) {
			ids = append(ids, b.faultID(id))
		}
	}
	var all []Miss
	for i, f := range AllFaults(faults, branches) {
		isIneffective := n.matchedNoFile(ids[i], f) || n.whyIneffective(ids[i]) != ""
		if isIneffective || !slices.Contains(n.faultIDs, ids[i]) {
			m := Miss{Number: i + 1, Kind: f.Kind, Optional: f.Optional || i < numOptional}
			m.Cause, m.Reason = n.diagnose(ids[i], f)
			all = append(all, m)
		}
	}
	return all
}

// diagnose returns the reason why a fault was missed.
func (n *Nemesis) diagnose(id string, f Fault) (Cause, string) {
	if n.matchedNoFile(id, f) {
		return NoFile, fmt.Sprintf("nothing within its reach matched the pattern %q", f.File)
	}
	if reason := n.whyIneffective(id); reason != "" {
		return NoEffect, reason
	}
	if i := slices.IndexFunc(n.skipped, func(s skip) bool { return s.fault == id }); i >= 0 {
		s := n.skipped[i]
		at := s.at.Round(time.Millisecond)
		switch {
		case s.role == "":
			return NoTarget, fmt.Sprintf("both ends of its link were the same node at %v", at)
		case s.at == 0 && f.On == "" && f.Every.Duration == 0:
			return TooEarly, fmt.Sprintf(`there is no %s at 0s; give it a time with "at"`, s.role)
		}
		return NoTarget, fmt.Sprintf("there was no %s at %v", s.role, at)
	}
	if f.On == "" {
		return TooLate, "its time is after the fault phase, or a branch cancelled it"
	}
	switch hits := n.triggers.hits(id); {
	case hits == 0 && f.File != "":
		return NoTrigger, fmt.Sprintf("its trigger %s never fired at a time and place that match the fault, whose file is %q",
			f.On, f.File)
	case hits == 0:
		return NoTrigger, fmt.Sprintf("its trigger %s never fired at a time and place that match the fault", f.On)
	case hits < f.Nth:
		return NoTrigger, fmt.Sprintf("its trigger %s fired %d of %d times", f.On, hits, f.Nth)
	}
	return NoTrigger, fmt.Sprintf("its trigger %s fired too late for the fault phase", f.On)
}

// hits returns how many hits of its trigger have counted for a fault (see triggers.hit).
func (t *triggers) hits(fault string) int {
	if t == nil {
		return 0
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if m := t.byFault[fault]; m != nil {
		return m.hits
	}
	return 0
}
