package launch

import (
	"path/filepath"
	"testing"
)

func TestCeiling(t *testing.T) {
	for m, want := range map[moduleVersion]string{
		{"a.test/lib", "v0.3.0"}:               "v1.999999.0",
		{"a.test/app", ""}:                     "v1.999999.0",
		{"a.test/lib/v12", "v12.0.1"}:          "v12.999999.0",
		{"a.test/lib.v2", "v1.0.0"}:            "v1.999999.0",
		{"gopkg.in/yaml.v3", "v3.0.1"}:         "v3.999999.0",
		{"a.test/lib", "v24.0.0+incompatible"}: "v999999.0.0+incompatible",
	} {
		if got := ceiling(m); got != m.Path+"@"+want {
			t.Errorf("ceiling(%v) = %s, want the version %s", m, got, want)
		}
	}
}

// The program's library is from before Go 1.17, and requires a module that nobody has. It also requires a newer
// version of a module that only the test imports.
func TestPinnedBuildNeedsNoUnusedModules(t *testing.T) {
	serveModules(t, moduleVersion{"lib.test/shared", "v1.0.0"})
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{
		"lib/go.mod":  "module lib.test/old\ngo 1.16\nrequire lib.test/unused v1.0.0\nrequire lib.test/shared v1.5.0\n",
		"lib/lib.go":  "package lib\n",
		"app/go.mod":  "module app.test\ngo 1.21\nrequire lib.test/old v1.0.0\nreplace lib.test/old => ../lib\n",
		"app/main.go": "package main\nimport _ \"lib.test/old\"\nfunc main() {}\n",
		"app/world/go.mod": "module app.test/world\ngo 1.26\nrequire lib.test/shared v1.0.0\n" +
			"replace app.test => ../\n",
		"app/world/w.go": "package world\nimport _ \"lib.test/shared\"\n",
	})
	testTool, err := findTool(module{"app.test/world", filepath.Join(dir, "app/world")})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := testTool.run("mod", "tidy"); err != nil {
		t.Fatal(err)
	}
	t.Setenv("GOPROXY", "off")
	v, err := testTool.programVersions(Options{Programs: []string{"app.test"}}, nil)
	if err != nil || v == nil || len(v.notes) > 0 {
		t.Fatalf("programVersions() = %v, %v; want versions to pin, without notes", v, err)
	}
	pinnedTool, err := testTool.withPins(v, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := pinnedTool.listPackages("app.test", "app.test/world"); err != nil {
		t.Errorf("listPackages() with pinned versions and without a network: %v", err)
	}
}
