package harness

import (
	"slices"
	"strings"
	"testing"

	"tribune/sim"
	"tribune/sim/nemesis"
)

// withProxies gives a system the nodes db, a and b, each with the sidecar proxy. The last two serve clients.
func withProxies(s *System) {
	s.Nodes = []string{"db", "a", "b"}
	s.Serving = []string{"a", "b"}
	s.Program = nil
	s.Main = func(string) sim.Main { return sim.Main{Package: "example.com/app"} }
	s.Sidecars = []Sidecar{{Name: "proxy", Main: func(string) sim.Main { return sim.Main{Package: "example.com/proxy"} }}}
}

func TestInvalidSidecarsAreRefused(t *testing.T) {
	for want, change := range map[string]func(*System){
		"needs a system with a Main":        func(s *System) { s.Main, s.Program = nil, func(string) sim.Program { return nil } },
		`the name "" must be a word`:        func(s *System) { s.Sidecars[0].Name = "" },
		`the name "x,y" must be a word`:     func(s *System) { s.Sidecars[0].Name = "x,y" },
		"proxy needs a Main":                func(s *System) { s.Sidecars[0].Main = nil },
		`proxy: there is no node "c"`:       func(s *System) { s.Sidecars[0].Nodes = []string{"c"} },
		"two processes are called db/proxy": func(s *System) { s.Sidecars = append(s.Sidecars, s.Sidecars[0]) },
		"two sidecars of db have a DNSPort": func(s *System) {
			s.Sidecars = []Sidecar{{Name: "x", Main: s.Main, DNSPort: 1}, {Name: "y", Main: s.Main, DNSPort: 2}}
		},
		`System.Serving: there is no node "a/proxy"`: func(s *System) { s.Serving = []string{"a/proxy"} },
		"a waits for a/proxy waits for a": func(s *System) {
			s.Order = map[string]Wait{"a": {For: "a/proxy:80"}, "a/proxy": {For: "a:81"}}
		},
	} {
		all := systemWith(func(s *System) {
			withProxies(s)
			change(s)
		})
		all.programs() // TestMain calls it first, so it must not panic
		if _, err := all.get("s"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("get() = %v, want an error with %q", err, want)
		}
	}
}

func TestProgramsOfSidecarsAreLinked(t *testing.T) {
	if got, want := systemWith(withProxies).programs(), []string{"example.com/app", "example.com/proxy"}; !slices.Equal(got, want) {
		t.Errorf("programs() = %q, want %q", got, want)
	}
}

func TestSidecarsShareTheSideOfTheirNode(t *testing.T) {
	var s System
	withProxies(&s)
	s.Sidecars[0].Nodes = []string{"a", "b"}
	sides := [][]string{{"a"}, {"db", "b"}}
	want := [][]string{{"a", "a/proxy"}, {"db", "b", "b/proxy"}}
	if got := s.withSidecars(sides); !slices.EqualFunc(got, want, slices.Equal) {
		t.Errorf("withSidecars(%q) = %q, want %q", sides, got, want)
	}
}

func TestSidecarFaultsFollowTheTargets(t *testing.T) {
	for _, c := range []struct{ targets, want []string }{
		{nil, []string{"a/proxy", "b/proxy", "db/proxy"}},
		{[]string{"a"}, []string{"a/proxy"}},
		{[]string{"db/proxy"}, []string{"db/proxy"}},
		{[]string{"leader"}, []string{"a/proxy", "b/proxy"}},
	} {
		var got []string
		for _, generated := range generatedCases(t, Bounds{SidecarFaults: [2]int{2, 2}}, func(s *System) {
			withProxies(s)
			s.RoleLines = map[string]string{"leader": "elected"}
			s.Faults.Targets = c.targets
		}) {
			for _, f := range generated.Faults {
				if strings.HasSuffix(f.Target, "/proxy") && !slices.Contains(got, f.Target) {
					got = append(got, f.Target)
				}
			}
		}
		if slices.Sort(got); !slices.Equal(got, c.want) {
			t.Errorf("with the targets %q, generated faults of the sidecars %q, want %q", c.targets, got, c.want)
		}
	}
}

func TestSidecarFaultsStayWithinBounds(t *testing.T) {
	b := Bounds{SidecarFaults: [2]int{1, 1}, Exclude: []Hazard{LongOutages}}
	for i, c := range generatedCases(t, b, withProxies) {
		faults := slices.DeleteFunc(c.Faults, func(f nemesis.Fault) bool { return !strings.HasSuffix(f.Target, "/proxy") })
		if fresh := i%4 == 0; len(faults) > 1 || fresh && len(faults) == 0 {
			t.Errorf("case %d has the faults of sidecars %+v, want one", i, faults)
		}
	}
}
