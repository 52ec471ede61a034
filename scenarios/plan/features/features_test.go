package features

import (
	"reflect"
	"slices"
	"testing"

	"tribune/scenarios/spec"
)

func TestNamesAreUniqueAndExist(t *testing.T) {
	var names []string
	for _, f := range All() {
		if slices.Contains(names, f.Name) {
			t.Errorf("two features have the name %q", f.Name)
		}
		if f.Without != "" && f.remove == nil {
			t.Errorf("shrinking should try %q, but %s cannot be removed", f.Without, f.Name)
		}
		names = append(names, f.Name)
	}
	for _, f := range All() {
		for _, e := range f.excludes {
			for _, name := range e.names {
				if !slices.Contains(names, name) {
					t.Errorf("%s excludes %q, which is no feature", f.Name, name)
				}
			}
		}
	}
}

func TestEachSettingOfTheAgentsIsAFeature(t *testing.T) {
	for field := range reflect.TypeFor[spec.Agent]().Fields() {
		name := "agent." + field.Tag.Get("yaml")
		if !slices.ContainsFunc(All(), func(f Feature) bool { return f.Name == name }) {
			t.Errorf("%s is not in the table; add it, and decide whether steps and audits exclude it", name)
		}
	}
}

func TestRemoveAlsoRemovesWhatNeedsTheFeature(t *testing.T) {
	s := spec.Defaults()
	s.Topology.Agents = 2
	s.Workload.Via = "agents"
	s.Workload.Groups = spec.Sizes{"registrars": 1, spec.Contenders: 2}
	s.Limits = spec.Limits{"dns_dead": "5s", "write_outage": "5s"}

	want := spec.Defaults()
	want.Workload.Groups = spec.Sizes{spec.Contenders: 2}
	want.Limits = spec.Limits{"write_outage": "5s"}
	if got := All().Remove(s, ClientAgents); !reflect.DeepEqual(got, want) {
		t.Errorf("Remove(%s) = %+v, want %+v", ClientAgents, got, want)
	}
	if len(s.Workload.Groups) != 2 || len(s.Limits) != 2 {
		t.Errorf("Remove() changed the maps of its argument to %v and %v", s.Workload.Groups, s.Limits)
	}
}

func TestAllowsFaultIgnoresOtherProblems(t *testing.T) {
	s := spec.Defaults()
	s.Workload.Via = "agents" // without client agents
	s.Workload.Groups = spec.Sizes{spec.Tenants: 1}
	for kind, want := range map[string]bool{"kill": true, "wipe": true, "recover": false, "expel": false, "keyring": false} {
		if got := All().AllowsFault(s, spec.Fault{Kind: kind}); got != want {
			t.Errorf("AllowsFault(%s) with tenants = %t, want %t", kind, got, want)
		}
	}
}
