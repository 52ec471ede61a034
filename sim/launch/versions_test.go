package launch

import (
	"archive/zip"
	"bytes"
	"cmp"
	"fmt"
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
	files := map[moduleVersion]map[string]string{}
	for _, m := range modules {
		files[m] = map[string]string{"go.mod": "module " + m.Path + "\n\ngo 1.21\n", "lib.go": "package lib\n"}
	}
	serveFiles(t, files)
}

// serveFiles points the go command at a file proxy with modules that consist of the given files.
func serveFiles(t *testing.T, modules map[moduleVersion]map[string]string) {
	t.Helper()
	dir := t.TempDir()
	for m, files := range modules {
		mod := cmp.Or(files["go.mod"], "module "+m.Path+"\n")
		var archive bytes.Buffer
		z := zip.NewWriter(&archive)
		for name, text := range files {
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
		moduleVersion{"lib.test/shared", "v1.0.0"}, moduleVersion{"lib.test/shared", "v1.1.0"},
		moduleVersion{"lib.test/override", "v1.0.0"}, moduleVersion{"lib.test/override", "v1.2.0"},
		moduleVersion{"lib.test/exclusive", "v1.0.0"})
	dir := t.TempDir()
	files := map[string]string{
		"harness/go.mod": "module harness.test\ngo 1.21\nrequire lib.test/shared v1.1.0\n",
		"harness/h.go":   "package harness\n",
		"local/go.mod":   "module lib.test/local\ngo 1.21\n",
		"local/lib.go":   "package lib\n",
		"app/go.mod": `module app.test/v2
go 1.21
require (
	lib.test/exclusive v1.0.0
	lib.test/local v0.0.0
	lib.test/override v1.0.0
	lib.test/shared v1.0.0
)
replace lib.test/local => ../local
`,
		"app/main.go": `package main
import (_ "lib.test/override"; _ "lib.test/local"; _ "lib.test/exclusive"; _ "lib.test/shared")
func main() {}
`,
		"app/world/go.mod": `module app.test/v2/world
go 1.26
require harness.test v0.0.0
replace harness.test => ../../harness
replace app.test/v2 => ../
replace lib.test/override => lib.test/override v1.2.0
`,
		"app/world/w.go": "package world\nimport _ \"harness.test\"\n",
	}
	writeFiles(t, dir, files)
	testTool, err := findTool(module{"app.test/v2/world", filepath.Join(dir, "app/world")})
	if err != nil {
		t.Fatal(err)
	}
	// Write the program's go.sum.
	if _, err := testTool.in(filepath.Join(dir, "app")).run("mod", "download", "all"); err != nil {
		t.Fatal(err)
	}
	v, err := testTool.programVersions(Options{Programs: []string{"app.test/v2"}}, nil)
	if err != nil || v == nil {
		t.Fatalf("programVersions() = %v, %v; want versions to pin", v, err)
	}
	pinnedTool, err := testTool.withPins(v, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	packages, err := pinnedTool.listPackages("app.test/v2", "app.test/v2/world")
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
		"lib.test/shared": "lib.test/shared@v1.0.0", "lib.test/exclusive": "lib.test/exclusive@v1.0.0",
		"lib.test/local":    filepath.Join(dir, "local"),
		"lib.test/override": "lib.test/override@v1.2.0", // the test's go.mod decides
	}
	if !maps.Equal(got, want) {
		t.Errorf("listPackages() with pinned versions: modules = %v, want %v", got, want)
	}
	if !strings.Contains(godebug, "httpmuxgo121=1") || strings.Contains(godebug, "asynctimerchan") {
		t.Errorf("listPackages(): DefaultGODEBUG = %q, want Go 1.21's defaults without asynctimerchan", godebug)
	}
	for _, name := range []string{"app/go.mod", "app/world/go.mod"} {
		if text, err := os.ReadFile(filepath.Join(dir, name)); err != nil || string(text) != files[name] {
			t.Errorf("after withPins(), %s = %q, %v; want it unchanged: %q", name, text, err, files[name])
		}
	}
}

func TestProgramProvidesThePackagesOfASplitModule(t *testing.T) {
	for program, test := range map[string]string{"whole": "part", "part": "whole"} {
		serveModules(t)
		dir := t.TempDir()
		paths := map[string]string{"whole": "lib.test", "part": "lib.test/part"}
		require := func(name, root string) string {
			return fmt.Sprintf("go 1.26\nrequire %s v0.0.0\nreplace %[1]s => %s/%s\n", paths[name], root, name)
		}
		writeFiles(t, dir, map[string]string{
			"whole/go.mod":      "module lib.test\n",
			"whole/part/lib.go": "package lib\n",
			"part/go.mod":       "module lib.test/part\n",
			"part/lib.go":       "package lib\n",
			"app/go.mod":        "module app.test\n" + require(program, ".."),
			"app/main.go":       "package main\nimport _ \"lib.test/part\"\nfunc main() {}\n",
			"world/go.mod":      "module world.test\nreplace app.test => ../app\n" + require(test, ".."),
		})
		testTool, err := findTool(module{"world.test", filepath.Join(dir, "world")})
		if err != nil {
			t.Fatal(err)
		}
		v, err := testTool.programVersions(Options{Programs: []string{"app.test"}}, nil)
		if err != nil {
			t.Fatal(err)
		}
		list := func() ([]listedPackage, error) {
			pinnedTool, err := testTool.withPins(v, t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			return pinnedTool.listPackages("app.test")
		}
		_, failure := list()
		if failure == nil {
			t.Fatalf("listPackages() with both modules succeeded, want an ambiguous import")
		}
		if v.hideDuplicates(failure.Error()) {
			t.Errorf("hideDuplicates(%q) hid a module that the test replaces", failure)
		}
		v.test.Replace = v.test.Replace[:1] // as if the library came from a proxy
		v.test.Require = nil
		if !v.hideDuplicates(failure.Error()) || v.hideDuplicates(failure.Error()) {
			t.Fatalf("hideDuplicates(%q) does not report true once, and then false", failure)
		}
		packages, err := list()
		i := slices.IndexFunc(packages, func(p listedPackage) bool { return p.ImportPath == "lib.test/part" })
		if err != nil || i < 0 || packages[i].Module.Path != paths[program] {
			t.Errorf("listPackages() = %+v, %v; want lib.test/part from the module %s", packages, err, paths[program])
		}
	}
}

func TestUnpinSuspects(t *testing.T) {
	moduleAt := func(path, version string) *listedModule {
		return &listedModule{moduleVersion: moduleVersion{path, version}}
	}
	testPackages := []listedPackage{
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
		{"# app.test\nmain.go:1:1: undefined: unix.Typo", "x.test/net x.test/sys"},
	} {
		v := versions{pins: map[string]listedModule{
			"x.test/sys": *moduleAt("x.test/sys", "v0.1.0"), "x.test/net": *moduleAt("x.test/net", "v0.1.0"),
		}}
		unpinned := v.unpinSuspects(c.failure, testPackages)
		kept := strings.Join(slices.Sorted(maps.Keys(v.pins)), " ")
		if kept != c.kept || unpinned != (len(v.pins) < 2) || len(v.notes) != 2-len(v.pins) {
			t.Errorf("unpinSuspects(%q) = %v, keeps %q with the notes %q; want it to keep %q, "+
				"add a note for each unpinned module, and report whether there is one",
				c.failure, unpinned, kept, v.notes, c.kept)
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

func TestProgramWithoutChecksumsAsksForAToolLine(t *testing.T) {
	serveModules(t, moduleVersion{"lib.test/exclusive", "v1.0.0"})
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{
		"app/go.mod":  "module app.test\ngo 1.26\nrequire lib.test/exclusive v1.0.0\n",
		"app/main.go": "package main\nimport _ \"lib.test/exclusive\"\nfunc main() {}\n",
		"test/go.mod": "module mine.test\ngo 1.26\nrequire app.test v0.0.0\nreplace app.test => ../app\n",
	})
	testTool, err := findTool(module{"mine.test", filepath.Join(dir, "test")})
	if err != nil {
		t.Fatal(err)
	}
	const advice = "go mod edit -tool=app.test && go mod tidy"
	if _, err := testTool.currentProgram("app.test", nil); err == nil || !strings.Contains(err.Error(), advice) {
		t.Fatalf("currentProgram(app.test) = %v, want an error with %q", err, advice)
	}
	for command := range strings.SplitSeq(advice, " && ") {
		if _, err := testTool.run(strings.Fields(command)[1:]...); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := testTool.currentProgram("app.test", nil); err != nil {
		t.Errorf("currentProgram(app.test) after %q = %v, want no error", advice, err)
	}
}
