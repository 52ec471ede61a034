// Package features has the table of a scenario's features: what each needs, what it excludes, and how a search may
// treat it. Validation, the generation of storms and shrinking follow from it.
//
//   - features.go: a row, and the questions that the table answers.
//   - table.go: the rows; rows.go: their constructors.
package features

import (
	"fmt"
	"slices"

	"tribune/scenarios/spec"
)

// A Feature is something that a scenario has or lacks.
type Feature struct {
	// Name is a key of a scenario file, such as agent.encryption, or a phrase, such as "faults that change machines".
	Name string
	// Without describes a scenario that has lost the feature, such as "no encryption". If it is empty, shrinking
	// does not try that.
	Without string
	// Large marks nodes and clients, which shrinking tries to remove before all settings.
	Large bool

	needs    []need
	excludes []exclusion
	search   search

	// find returns the place at which a scenario has the feature.
	find func(*scenario) (_ use, found bool)
	// remove takes the feature out of a scenario, without a change to the maps and slices that it shares; may be nil.
	remove func(*scenario)
	// ofFaults is set if the feature is a property of single faults.
	ofFaults bool
}

// A use is the place at which a scenario has a feature.
type use struct {
	path  string // such as faults[2]
	words string // such as `a fault of kind "wipe"`
}

// A need is a condition that a feature puts on its scenario.
type need struct {
	words string // such as "client agents"
	hint  string // what to do, such as "set topology.agents"; may be empty
	met   func(*scenario) bool
}

// An exclusion lists the features that cannot be combined with another for one reason.
type exclusion struct {
	why   string
	names []string
}

// search is a set of restrictions on the generation of scenarios that have a feature.
type search int

const (
	// keepsFaults: the expected results depend on the clients and faults, so a search varies neither.
	keepsFaults search = 1 << iota
	// addsNoFaults: a further fault could fail a check even with a correct agent, so a storm mixes in none.
	addsNoFaults
	// noVariation: the storms that vary built-in scenarios skip one with this feature.
	noVariation

	exact = keepsFaults | addsNoFaults
)

// scenario is a scenario under examination.
type scenario struct {
	spec.Scenario
	defaults spec.Scenario
}

func examine(s spec.Scenario) *scenario {
	defaults := spec.Defaults()
	if s.Config != nil { // the operator's settings are the defaults
		defaults.Agent.RaftMultiplier = s.Config.RaftMultiplier
	}
	return &scenario{Scenario: s, defaults: defaults}
}

func (f Feature) in(s *scenario) bool {
	_, found := f.find(s)
	return found
}

// unmet returns a need of the feature that s does not meet.
func (f Feature) unmet(s *scenario) (_ need, found bool) {
	for _, n := range f.needs {
		if !n.met(s) {
			return n, true
		}
	}
	return need{}, false
}

// A Table is the list of all features.
type Table []Feature

// named returns the feature with a name, which must exist.
func (t Table) named(name string) Feature {
	i := slices.IndexFunc(t, func(f Feature) bool { return f.Name == name })
	if i < 0 {
		panic(fmt.Sprintf("features: there is no feature %q", name))
	}
	return t[i]
}

// A Problem is an unmet need of a feature, or a pair of features that exclude each other.
type Problem struct {
	Path string // of a key in the file, such as faults[2]
	Text string
}

// Check returns the first problem of a scenario, or nil.
func (t Table) Check(s spec.Scenario) *Problem { return t.check(examine(s), false) }

// AllowsFault reports whether the other features of a scenario allow a fault.
func (t Table) AllowsFault(s spec.Scenario, f spec.Fault) bool {
	s.Faults = []spec.Fault{f}
	s.Branches = nil
	return t.check(examine(s), true) == nil
}

// check returns the first problem. With onlyFaults it ignores the problems in which no fault takes part.
func (t Table) check(s *scenario, onlyFaults bool) *Problem {
	for _, f := range t {
		if len(f.needs)+len(f.excludes) == 0 {
			continue
		}
		own, found := f.find(s)
		if !found {
			continue
		}
		counts := f.ofFaults || !onlyFaults
		if n, lacks := f.unmet(s); lacks && counts {
			text := fmt.Sprintf("%s needs %s", own.words, n.words)
			if n.hint != "" {
				text += "; " + n.hint
			}
			return &Problem{own.path, text}
		}
		for _, e := range f.excludes {
			for _, name := range e.names {
				other := t.named(name)
				if !counts && !other.ofFaults {
					continue
				}
				if its, found := other.find(s); found {
					return &Problem{its.path, fmt.Sprintf("%s cannot be combined with %s: %s. Remove one of them",
						its.words, own.words, e.why)}
				}
			}
		}
	}
	return nil
}

// Conflict returns the name of a feature of s that the named one excludes, or "".
func (t Table) Conflict(s spec.Scenario, name string) string {
	examined := examine(s)
	for _, other := range t.excludedBy(name) {
		if other.in(examined) {
			return other.Name
		}
	}
	return ""
}

func (t Table) excludedBy(name string) (excluded []Feature) {
	for _, e := range t.named(name).excludes {
		for _, other := range e.names {
			excluded = append(excluded, t.named(other))
		}
	}
	return excluded
}

// Prefer returns s without the features that the named one excludes.
func (t Table) Prefer(s spec.Scenario, name string) spec.Scenario {
	examined := examine(s)
	for _, other := range t.excludedBy(name) {
		if other.remove != nil && other.in(examined) {
			other.remove(examined)
		}
	}
	return examined.Scenario
}

// Remove returns s without the named feature, and without the features that need it.
func (t Table) Remove(s spec.Scenario, name string) spec.Scenario {
	examined := examine(s)
	t.named(name).remove(examined)
	return t.Supported(examined.Scenario)
}

// Supported returns s without the features whose needs it does not meet, as far as they can be removed.
func (t Table) Supported(s spec.Scenario) spec.Scenario {
	examined := examine(s)
	for changed := true; changed; {
		changed = false
		for _, f := range t {
			if _, lacks := f.unmet(examined); lacks && f.remove != nil && f.in(examined) {
				f.remove(examined)
				changed = true
			}
		}
	}
	return examined.Scenario
}

// Removable lists the features of s that shrinking tries to remove. Whole sections come before their keys.
func (t Table) Removable(s spec.Scenario) (all []Feature) {
	examined := examine(s)
	for _, f := range t {
		if f.Without != "" && f.in(examined) {
			all = append(all, f)
		}
	}
	return all
}

// KeepsFaults reports whether the expected results of s depend on its clients and faults, so that a search must not
// vary them.
func (t Table) KeepsFaults(s spec.Scenario) bool { return t.restricts(s, keepsFaults) }

// TakesFaults reports whether a storm may add faults to s.
func (t Table) TakesFaults(s spec.Scenario) bool { return !t.restricts(s, addsNoFaults) }

// HasVariations reports whether storms may vary s, if it is a built-in scenario.
func (t Table) HasVariations(s spec.Scenario) bool { return !t.restricts(s, noVariation) }

func (t Table) restricts(s spec.Scenario, restriction search) bool {
	examined := examine(s)
	return slices.ContainsFunc(t, func(f Feature) bool { return f.search&restriction != 0 && f.in(examined) })
}
