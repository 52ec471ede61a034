package launch

import (
	"archive/zip"
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
)

func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		name = filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// serveModules points the go command at a file proxy with the given modules, each of which has an empty package.
func serveModules(t *testing.T, modules ...moduleVersion) {
	t.Helper()
	dir := t.TempDir()
	for _, m := range modules {
		mod := "module " + m.Path + "\n\ngo 1.21\n"
		var archive bytes.Buffer
		z := zip.NewWriter(&archive)
		for name, text := range map[string]string{"go.mod": mod, "lib.go": "package lib\n"} {
			w, err := z.Create(m.String() + "/" + name)
			if err == nil {
				_, err = w.Write([]byte(text))
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if err := z.Close(); err != nil {
			t.Fatal(err)
		}
		writeFiles(t, filepath.Join(dir, m.Path, "@v"), map[string]string{
			m.Version + ".mod": mod, m.Version + ".zip": archive.String(), m.Version + ".info": `{"Version":"` + m.Version + `"}`,
		})
	}
	t.Setenv("GOPROXY", "file://"+dir)
	t.Setenv("GOSUMDB", "off")
	t.Setenv("GOMODCACHE", t.TempDir())
	t.Setenv("GOFLAGS", "-modcacherw -buildvcs=false")
	t.Setenv("GOWORK", "")
}

func TestProgramKeepsItsVersions(t *testing.T) {
	serveModules(t,
		moduleVersion{"lib.test/raised", "v1.0.0"}, moduleVersion{"lib.test/raised", "v1.1.0"},
		moduleVersion{"lib.test/chosen", "v1.0.0"}, moduleVersion{"lib.test/chosen", "v1.2.0"},
		moduleVersion{"lib.test/own", "v1.0.0"})
	dir := t.TempDir()
	files := map[string]string{
		"harness/go.mod": "module harness.test\ngo 1.21\nrequire lib.test/raised v1.1.0\n",
		"harness/h.go":   "package harness\n",
		"local/go.mod":   "module lib.test/local\ngo 1.21\n",
		"local/lib.go":   "package lib\n",
		"mine/go.mod": `module mine.test/v2
go 1.21
require (
	lib.test/chosen v1.0.0
	lib.test/local v0.0.0
	lib.test/own v1.0.0
	lib.test/raised v1.0.0
)
replace lib.test/local => ../local
`,
		"mine/main.go": `package main
import (_ "lib.test/chosen"; _ "lib.test/local"; _ "lib.test/own"; _ "lib.test/raised")
func main() {}
`,
		"mine/world/go.mod": `module mine.test/v2/world
go 1.26
require harness.test v0.0.0
replace harness.test => ../../harness
replace mine.test/v2 => ../
replace lib.test/chosen => lib.test/chosen v1.2.0
`,
		"mine/world/w.go": "package world\nimport _ \"harness.test\"\n",
	}
	writeFiles(t, dir, files)
	testTool, err := findTool(module{"mine.test/v2/world", filepath.Join(dir, "mine/world")})
	if err != nil {
		t.Fatal(err)
	}
	// Write the program's go.sum.
	if _, err := testTool.in(filepath.Join(dir, "mine")).run("mod", "download", "all"); err != nil {
		t.Fatal(err)
	}
	v, err := testTool.programVersions(Options{Programs: []string{"mine.test/v2"}}, nil)
	if err != nil || v == nil {
		t.Fatalf("programVersions() = %v, %v; want versions to pin", v, err)
	}
	pinned, err := testTool.pinned(v, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	packages, err := pinned.listPackages("mine.test/v2", "mine.test/v2/world")
	if err != nil {
		t.Fatal(err)
	}
	got, godebug := map[string]string{}, ""
	for _, p := range packages {
		if strings.HasPrefix(p.ImportPath, "lib.test/") {
			got[p.ImportPath] = p.Module.source().String()
		}
		godebug += p.DefaultGODEBUG
	}
	want := map[string]string{
		"lib.test/raised": "lib.test/raised@v1.0.0", "lib.test/own": "lib.test/own@v1.0.0",
		"lib.test/local":  filepath.Join(dir, "local"),
		"lib.test/chosen": "lib.test/chosen@v1.2.0", // the test's go.mod decides
	}
	if !maps.Equal(got, want) {
		t.Errorf("listPackages() with pinned versions: modules = %v, want %v", got, want)
	}
	if !strings.Contains(godebug, "httpmuxgo121=1") || strings.Contains(godebug, "asynctimerchan") {
		t.Errorf("listPackages(): DefaultGODEBUG = %q, want Go 1.21's defaults without asynctimerchan", godebug)
	}
	for _, name := range []string{"mine/go.mod", "mine/world/go.mod"} {
		if text, err := os.ReadFile(filepath.Join(dir, name)); err != nil || string(text) != files[name] {
			t.Errorf("after pinned(), %s = %q, %v; want it unchanged: %q", name, text, err, files[name])
		}
	}
}

func TestRelaxUnpinsOnlyModulesThatBreakTheBuild(t *testing.T) {
	moduleAt := func(path, version string) *listedModule {
		return &listedModule{moduleVersion: moduleVersion{path, version}}
	}
	test := []listedPackage{
		{ImportPath: "x.test/sys/unix", Module: moduleAt("x.test/sys", "v0.9.0")},
		{ImportPath: "x.test/net/idna", Module: moduleAt("x.test/net", "v0.9.0")},
		{
			ImportPath: "tribune/sim/kernel", Module: moduleAt("tribune", "v0.0.0"),
			Imports: []string{"os", "x.test/sys/unix"},
		},
	}
	for _, c := range []struct{ failure, kept string }{
		{"# tribune/sim/kernel\nstat.go:1:1: undefined: unix.Statx", "x.test/net"},
		{"a.go:1:1: module x.test/net@latest found, but does not contain package x.test/net/idna\n", "x.test/sys"},
		{"# mine.test\nmain.go:1:1: undefined: unix.Typo", "x.test/net x.test/sys"},
	} {
		v := versions{pins: map[string]listedModule{
			"x.test/sys": *moduleAt("x.test/sys", "v0.1.0"), "x.test/net": *moduleAt("x.test/net", "v0.1.0"),
		}}
		relaxed := v.relax(c.failure, test)
		kept := strings.Join(slices.Sorted(maps.Keys(v.pins)), " ")
		if kept != c.kept || relaxed != (len(v.pins) < 2) || len(v.notes) != 2-len(v.pins) {
			t.Errorf("relax(%q) = %v, keeps %q with the notes %q; want it to keep %q",
				c.failure, relaxed, kept, v.notes, c.kept)
		}
	}
}

func TestTestCommand(t *testing.T) {
	for want, settings := range map[string][]debug.BuildSetting{
		"go test":                 {{Key: "-tags", Value: tags}, {Key: "-trimpath", Value: "true"}},
		"go test -race -tags=a,b": {{Key: "-race", Value: "true"}, {Key: "-tags", Value: tags + ",a,b"}},
	} {
		if got := testCommand(settings); got != want {
			t.Errorf("testCommand(%v) = %q, want %q", settings, got, want)
		}
	}
}
