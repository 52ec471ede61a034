package launch

import (
	"cmp"
	"path/filepath"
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

func TestAgentRaisesOlderPins(t *testing.T) {
	libraries := []struct{ path, program, agent, want string }{
		{"lib.test/older", "v1.9.0", "v1.10.0", "lib.test/older@v1.10.0"},
		{"lib.test/newer", "v1.2.0", "v1.1.0", "lib.test/newer@v1.2.0"},
		{"lib.test/forked", "v1.0.0", "v1.1.0", "lib.test/fork@v1.0.0"},
	}
	served := []moduleVersion{{"lib.test/fork", "v1.0.0"}}
	appMod := "module app.test\ngo 1.26\nreplace lib.test/forked => lib.test/fork v1.0.0\n"
	agentMod := "module tribune\ngo 1.26\n"
	source := "package main\n"
	for _, l := range libraries {
		served = append(served, moduleVersion{l.path, l.program}, moduleVersion{l.path, l.agent})
		appMod += "require " + l.path + " " + l.program + "\n"
		agentMod += "require " + l.path + " " + l.agent + "\n"
		source += `import _ "` + l.path + "\"\n"
	}
	serveModules(t, served...)
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{
		"app/go.mod": appMod, "app/main.go": source, "tribune/go.mod": agentMod, "tribune/cmd/tribune/main.go": source,
		"world/go.mod": "module world.test\ngo 1.26\nrequire tribune v0.0.0\ntool tribune/cmd/tribune\n" +
			"replace tribune => ../tribune\nreplace app.test => ../app\n",
	})
	testTool, err := findTool(module{"world.test", filepath.Join(dir, "world")})
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"app", "world"} {
		if _, err := testTool.in(filepath.Join(dir, name)).run("mod", "tidy"); err != nil {
			t.Fatal(err)
		}
	}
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
