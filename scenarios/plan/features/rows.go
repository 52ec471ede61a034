package features

import (
	"fmt"
	"reflect"
	"slices"

	"tribune/scenarios/spec"
	"tribune/scenarios/spec/measure"
	"tribune/scenarios/workload"
)

// key returns the feature that a scenario has if a condition holds. Its name is also its place in the file.
func key(name string, holds func(*scenario) bool) Feature { return keyAt(name, name, holds) }

// keyAt is like key, for a feature whose name is not just a key.
func keyAt(name, path string, holds func(*scenario) bool) Feature {
	return Feature{Name: name, find: func(s *scenario) (use, bool) { return use{path, name}, holds(s) }}
}

// setting returns the feature that a scenario has if a field differs from its default.
func setting[T any](name, without string, field func(*spec.Scenario) *T) Feature {
	f := key(name, func(s *scenario) bool { return differs(*field(&s.Scenario), *field(&s.defaults)) })
	f.Without = without
	f.remove = func(s *scenario) { *field(&s.Scenario) = *field(&s.defaults) }
	return f
}

func differs[T any](a, b T) bool { return valuesDiffer(reflect.ValueOf(a), reflect.ValueOf(b)) }

// valuesDiffer is the opposite of reflect.DeepEqual, except that an empty list equals a missing one: a scenario loses
// that difference on its way to the process of a run.
func valuesDiffer(a, b reflect.Value) bool {
	switch a.Kind() {
	case reflect.Struct:
		for i := range a.NumField() {
			if valuesDiffer(a.Field(i), b.Field(i)) {
				return true
			}
		}
		return false
	case reflect.Slice, reflect.Map:
		if a.Len()+b.Len() == 0 {
			return false
		}
	}
	return !reflect.DeepEqual(a.Interface(), b.Interface())
}

// GroupName returns the name of the feature that is a group of clients. The key is that of spec.Sizes.
func GroupName(group string) string { return "workload." + spec.FileKey(group) }

// groupNames is GroupName for several groups.
func groupNames(groups ...string) (names []string) {
	for _, g := range groups {
		names = append(names, GroupName(g))
	}
	return names
}

// groupsExcept returns the names of all groups of clients but the given ones.
func groupsExcept(groups ...string) (names []string) {
	for _, g := range workload.Groups() {
		if !slices.Contains(groups, g.Key) {
			names = append(names, GroupName(g.Key))
		}
	}
	return names
}

// group returns the feature that is a group of clients.
func group(g workload.Group) Feature {
	f := key(GroupName(g.Key), func(s *scenario) bool { return s.Workload.Groups[g.Key] > 0 })
	f.remove = func(s *scenario) { s.Workload.Groups = s.Workload.Groups.With(g.Key, 0) }
	if g.Agents {
		f = f.needing(clientAgents())
	}
	return f.large("no " + g.String())
}

// explored returns the feature that a scenario has if its section explore may generate one of the groups.
func explored(name string, groups ...string) Feature {
	return Feature{Name: name, find: func(s *scenario) (use, bool) {
		for _, g := range groups {
			if bounds := s.Explore.Groups[g]; len(bounds) == 2 && bounds[1] > 0 {
				path := "explore." + spec.FileKey(g)
				return use{path, path}, true
			}
		}
		return use{}, false
	}}
}

// faultsThat returns the feature that a scenario has if one of its faults, or of its branches' faults, matches.
func faultsThat(name string, matches func(*scenario, spec.Fault) bool) Feature {
	find := func(s *scenario) (use, bool) {
		lists := [][]spec.Fault{s.Faults}
		for _, b := range s.Branches {
			lists = append(lists, b.Faults)
		}
		for n, list := range lists {
			i := slices.IndexFunc(list, func(f spec.Fault) bool { return matches(s, f) })
			if i < 0 {
				continue
			}
			path := fmt.Sprintf("faults[%d]", i)
			if n > 0 {
				path = fmt.Sprintf("branches[%d].%s", n-1, path)
			}
			return use{path, fmt.Sprintf("a fault of kind %q", list[i].Kind)}, true
		}
		return use{}, false
	}
	return Feature{Name: name, find: find, ofFaults: true}
}

// audit returns the feature that is an audit.
func audit(a workload.Audit) Feature {
	name := "workload.audits: " + a.Name
	f := keyAt(name, "workload.audits", func(s *scenario) bool { return s.HasAudit(a.Name) })
	f.remove = func(s *scenario) {
		s.Workload.Audits = slices.DeleteFunc(s.AuditNames(), func(other string) bool { return other == a.Name })
	}
	if a.Needs.Text != "" {
		f = f.needing(need{words: a.Needs.Text, met: func(s *scenario) bool { return a.Needs.Met(s.Scenario) }})
	}
	return f.large("no audit " + a.Name)
}

// limit returns the feature that is a limit on a measure. A storm may have any, since it generates its clients.
func limit(d measure.Definition) Feature {
	keys := func(s *scenario) (all []string) {
		for key, value := range s.Limits {
			if l, err := measure.ParseLimit(key, value); err == nil && l.Name == d.Name {
				all = append(all, key)
			}
		}
		slices.Sort(all)
		return all
	}
	name := fmt.Sprint("limits.", d.Name)
	find := func(s *scenario) (use, bool) {
		if found := keys(s); len(found) > 0 {
			return use{"limits." + found[0], name}, true
		}
		return use{}, false
	}
	remove := func(s *scenario) {
		removed := keys(s)
		kept := spec.Limits{}
		for key, value := range s.Limits {
			if !slices.Contains(removed, key) {
				kept[key] = value
			}
		}
		s.Limits = kept
	}
	measured := func(s *scenario) bool { return s.Storm || s.MayMeasure(d.Name) }
	return Feature{Name: name, find: find, remove: remove, needs: []need{{words: d.Needs, met: measured}}}
}

// The following methods complete a row.

func (f Feature) needing(needs ...need) Feature {
	f.needs = slices.Concat(f.needs, needs)
	return f
}

func (f Feature) excluding(why string, names ...string) Feature {
	f.excludes = append(slices.Clone(f.excludes), exclusion{why, names})
	return f
}

func (f Feature) searched(restrictions search) Feature {
	f.search |= restrictions
	return f
}

func (f Feature) large(without string) Feature {
	f.Without = without
	f.Large = true
	return f
}

func (f Feature) removedBy(remove func(*scenario)) Feature {
	f.remove = remove
	return f
}

// The needs that several features have.

func clientAgents() need {
	return need{"client agents", "set topology.agents", func(s *scenario) bool { return s.Topology.Agents > 0 }}
}

func clientsOf(group string) need {
	met := func(s *scenario) bool { return s.Workload.Groups[group] > 0 }
	return need{spec.FileKey(group), "set " + GroupName(group), met}
}

// released returns the need that an earlier release, if there is one, has a feature of spec.Upgrade.Lacks.
func released(feature string) need {
	met := func(s *scenario) bool { return !s.Upgrades() || s.Upgrade.Has(feature) }
	return need{feature + " in each release", "choose a later revision", met}
}
