package launch

import (
	"cmp"
	"slices"
	"testing"
)

func TestCompareVersions(t *testing.T) {
	ascending := []string{
		"v0.0.0-20190101000000-abcdefabcdef", "v0.0.0-20200101000000-012345012345", "v0.9.0", "v0.10.4",
		"v0.10.5-0.20240101000000-abcdefabcdef", "v0.10.5-rc.2", "v0.10.5-rc.10", "v0.10.5-rc.10.1", "v0.10.5", "v1.0.0",
		"v3.2.0+incompatible", "v10.0.0+incompatible",
	}
	for i, a := range ascending {
		for j, b := range ascending {
			if got, want := compareVersions(a, b), cmp.Compare(i, j); got != want {
				t.Errorf("compareVersions(%s, %s) = %d, want %d", a, b, got, want)
			}
		}
	}
}

func TestSummarizeRaised(t *testing.T) {
	for _, c := range []struct{ raised, want []string }{
		{nil, nil},
		{[]string{"a is raised"}, []string{"a is raised"}},
		{[]string{"a is raised", "b is raised"}, []string{"2 libraries are raised to the versions that the agent needs"}},
	} {
		v := versions{raised: c.raised}
		if got := v.summarizeRaised(); !slices.Equal(got, c.want) {
			t.Errorf("summarizeRaised() of %q = %q, want %q", c.raised, got, c.want)
		}
	}
}

func TestAgentRaisesOlderPins(t *testing.T) {
	libraries := []struct{ path, program, agent, want string }{
		{"lib.test/older", "v1.9.0", "v1.10.0", "lib.test/older@v1.10.0"},
		{"lib.test/newer", "v1.2.0", "v1.1.0", "lib.test/newer@v1.2.0"},
		{"lib.test/forked", "v1.0.0", "v1.1.0", "lib.test/fork@v1.0.0"},
	}
	served := []moduleVersion{{"lib.test/fork", "v1.0.0"}}
	program := importer{directives: "replace lib.test/forked => lib.test/fork v1.0.0\n"}
	var agent importer
	for _, l := range libraries {
		served = append(served, moduleVersion{l.path, l.program}, moduleVersion{l.path, l.agent})
		program.directives += "require " + l.path + " " + l.program + "\n"
		program.imports = append(program.imports, l.path)
		agent.directives += "require " + l.path + " " + l.agent + "\n"
		agent.imports = append(agent.imports, l.path)
	}
	serveModules(t, served...)
	testTool := writeWorld(t, program, agent)
	v, err := testTool.programVersions(Options{Programs: []string{"app.test", "tribune/cmd/tribune"}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, l := range libraries {
		if got := v.pins[l.path].source().String(); got != l.want {
			t.Errorf("programVersions() with %s at %s in the program and %s in the agent pins %s, want %s",
				l.path, l.program, l.agent, got, l.want)
		}
	}
	if lines := v.explainRaised(); len(lines) != 2 {
		t.Errorf("explainRaised() = %q, want a line about lib.test/older, and one with advice", lines)
	}
}
