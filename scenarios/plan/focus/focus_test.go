package focus_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"tribune/internal/testenv"
	"tribune/scenarios/plan/draw"
	"tribune/scenarios/plan/focus"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload"
)

func parse(t *testing.T, text string) spec.Scenario {
	t.Helper()
	s, err := format.Parse("storm.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return *s
}

// samples returns scenarios of every focus.
func samples(t *testing.T) (all []spec.Scenario) {
	texts := []string{"focus: upgrade\nupgrade: {from: v2}", "focus: upgrade\nupgrade: {from: v1, lacks: [acls, datacenters, encryption, snapshots]}"}
	for _, f := range focus.All() {
		texts = append(texts, "focus: "+f.Name)
	}
	for _, text := range texts {
		storm := parse(t, "storm: true\n"+text)
		for seed := range uint64(30) {
			all = append(all, draw.Scenario(storm, seed+1))
		}
	}
	return all
}

func TestLongGeneratedScenariosAreValidFiles(t *testing.T) {
	testenv.Long(t)
	for _, s := range samples(t) {
		text := format.Write(s, "")
		if got, err := format.Parse("case.yaml", text); err != nil || !reflect.DeepEqual(*got, s) {
			t.Fatalf("focus %s, seed %d: Parse() = %+v, %v; want the generated scenario\n%s", s.Focus, s.Seed, got, err, text)
		}
	}
}

// addChanged adds the paths of the values in which v differs from its default.
func addChanged(paths map[string]bool, path string, v, byDefault reflect.Value) {
	if v.Kind() != reflect.Struct || v.Type() == reflect.TypeFor[spec.Duration]() {
		paths[path] = paths[path] || !reflect.DeepEqual(v.Interface(), byDefault.Interface())
		return
	}
	for i := range v.NumField() {
		addChanged(paths, path+"."+v.Type().Field(i).Name, v.Field(i), byDefault.Field(i))
	}
}

func TestEverythingIsInAFocus(t *testing.T) {
	used := map[string]bool{}
	for _, g := range workload.Groups() {
		used["group "+g.Key] = false
	}
	for _, a := range workload.Audits() {
		used["audit "+a.Name] = false
	}
	for _, k := range spec.Kinds() {
		used["fault "+k.Name] = false
	}
	for _, e := range spec.Defaults().Encryptions() {
		used["encryption "+e] = false
	}
	for _, s := range samples(t) {
		for group := range s.Workload.Groups {
			used["group "+group] = true
		}
		for _, name := range s.AuditNames() {
			used["audit "+name] = true
		}
		for _, f := range s.Faults {
			used["fault "+f.Kind] = true
		}
		used["encryption "+s.Agent.Encryption] = true
		addChanged(used, "", reflect.ValueOf(s), reflect.ValueOf(spec.Defaults()))
	}
	// These keys say how to run a scenario or what to expect of it, not what happens in it.
	exempt := []string{
		".About", ".Topics", ".Storm", ".Plain", ".Schedule.Window", ".Branches", ".Explore.", ".Allow.", ".Strict", ".Seeds",
		".Steps", ".Stepwise.Models", ".Recovery.", ".Checks.Sequential", ".Checks.Staleness", ".Checks.Durable", ".Checks.Leaks",
		".Checks.Transactions", ".Checks.Locks", ".Checks.Invariants", ".Checks.Recovery", ".Checks.Exclusive", ".Limits",
		".Zeros", ".Ambiguous",
	}
	// These describe an operator's site, in place of the groups, latencies and settings that a focus chooses.
	exempt = append(exempt, ".Topology.Zones", ".Network.RTT", ".Network.Lossless", ".Config", ".Applications")
	exempt = append(exempt, ".RealJoins")         // only large clusters have other joins, and focused storms are small
	exempt = append(exempt, "fault service-down") // outside a site, services fail at random
	for name, ok := range used {
		if !ok && !slices.ContainsFunc(exempt, func(prefix string) bool { return strings.HasPrefix(name, prefix) }) {
			t.Errorf("no focus uses %s; add it to one, so that a few storms reach it", name)
		}
	}
}

func TestSixtySeedsReachEveryFocus(t *testing.T) {
	storm := parse(t, "storm: true\nfocus: each")
	for _, first := range []uint64{0, 1, 7, 20681, 1 << 63} {
		seen, brief := map[string]int{}, 0
		for seed := first; seed < first+60; seed++ {
			s := focus.Resolve(storm, seed)
			seen[s.Focus]++
			if s.Recovery.Brief {
				brief++
			}
		}
		if len(seen) != len(focus.All())+1 || seen[spec.FocusBroad] > 2 {
			t.Errorf("60 seeds from %d have the focuses %v, want all of them, and one or two broad storms", first, seen)
		}
		if brief < 30 || brief == 60 {
			t.Errorf("%d of 60 seeds from %d have a brief recovery, want most but not all", brief, first)
		}
	}
}

func TestStormsWithSettingsStayBroad(t *testing.T) {
	for _, setting := range []string{
		"topology: {servers: 3}", "agent: {join_once: true}", "workload: {watchers: 1}", "explore: {servers: [3, 3]}",
		"faults: [{kind: kill, target: s1, at: 9s}]", "checks: {outage: 1m}", "clocks: {skew: 1s}",
	} {
		got := draw.Scenario(parse(t, "storm: true\nfocus: each\n"+setting), 1)
		want := draw.Scenario(parse(t, "storm: true\n"+setting), 1)
		want.Focus, want.Recovery.Brief = spec.FocusBroad, got.Recovery.Brief
		if !reflect.DeepEqual(got, want) {
			t.Errorf("the storm with %s is\n%swant it as without a focus:\n%s", setting, format.Write(got, ""),
				format.Write(want, ""))
		}
		key, _, _ := strings.Cut(setting, ":")
		if key == "faults" {
			key = `a fault of kind "kill"`
		}
		_, err := format.Parse("x.yaml", []byte("storm: true\nfocus: locks\n"+setting))
		if want := "x.yaml:3: " + key + " cannot be combined with the focus"; err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("Parse() with the focus locks and %s = %v, want an error that begins %q", setting, err, want)
		}
	}
}

func TestMixLeavesExactRunsAlone(t *testing.T) {
	for _, name := range []string{"steps-agent", "steps-cluster", "agent-audits", "translation"} {
		f, _ := focus.Named(name)
		for seed := range uint64(8) {
			s := f.Generate(parse(t, "storm: true\nfocus: "+name), seed)
			if mixed := focus.Mix(s, seed); !reflect.DeepEqual(mixed, s) {
				t.Errorf("Mix() of the focus %s, seed %d =\n%swant it unchanged:\n%s", name, seed, format.Write(mixed, ""),
					format.Write(s, ""))
			}
		}
	}
}

func TestSeedsForAllJustReachEveryFocus(t *testing.T) {
	storm := parse(t, "storm: true\nfocus: each")
	seen := map[string]bool{}
	seeds := 0
	for len(seen) < len(focus.All())+1 { // the broad storm is one more
		seeds++
		seen[focus.Resolve(storm, uint64(seeds)).Focus] = true
	}
	if got := focus.SeedsForAll(); got != seeds {
		t.Errorf("SeedsForAll() = %d, want %d", got, seeds)
	}
}
