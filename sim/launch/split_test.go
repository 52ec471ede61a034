package launch

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"tribune/internal/testenv"
)

// servedSplit returns the history of the module lib.test. It is whole in v0.1.0, which has no go.mod, and in v1.0.0, which has
// a fork. In v1.1.0 its directories a and deep/b are modules of their own. In v1.2.0 it has taken a back.
func servedSplit() map[moduleVersion]map[string]string {
	const empty = "package lib\n"
	whole := map[string]string{
		"lib.go":        "package lib\nimport _ \"embed\"\n//go:embed data/file\nvar data string\n",
		"data/file":     "embedded",
		"a/lib.go":      empty,
		"deep/b/lib.go": empty,
		"deep/c/lib.go": empty,
	}
	withGoMod := maps.Clone(whole)
	withGoMod["go.mod"] = "module lib.test\ngo 1.21\n"
	return map[moduleVersion]map[string]string{
		{"lib.test", "v0.1.0"}:        whole,
		{"lib.test", "v1.0.0"}:        withGoMod,
		{"fork.test", "v1.0.0"}:       withGoMod,
		{"lib.test", "v1.1.0"}:        {"lib.go": empty},
		{"lib.test/a", "v1.1.0"}:      {"lib.go": empty, "new/lib.go": empty},
		{"lib.test/deep/b", "v1.1.0"}: {"lib.go": empty},
		{"lib.test", "v1.2.0"}:        {"lib.go": empty, "a/lib.go": empty},
	}
}

// importer is a program with directives in its go.mod, which imports packages.
type importer struct {
	directives string
	imports    []string
}

func (p importer) source() string {
	return "package main\nimport _ \"" + strings.Join(p.imports, "\"\nimport _ \"") + "\"\nfunc main() {}\n"
}

func TestLongAgentKeepsItsSideOfASplit(t *testing.T) {
	testenv.Long(t)
	oldImports := []string{"lib.test", "lib.test/a", "lib.test/deep/c"}
	needsParts := importer{
		"require lib.test/a v1.1.0\nrequire lib.test/deep/b v1.1.0\n",
		[]string{"lib.test/a", "lib.test/a/new", "lib.test/deep/b"},
	}
	fromParts := map[string]string{
		"lib.test": "lib.test", "lib.test/deep/c": "lib.test",
		"lib.test/a": "lib.test/a", "lib.test/a/new": "lib.test/a", "lib.test/deep/b": "lib.test/deep/b",
	}
	for _, c := range []struct {
		name           string
		program, agent importer
		want           map[string]string // the module of each package
		wantGo         string            // the version of Go in the go.mod of lib.test
		wantLine       string
	}{
		{
			name:    "the program has the whole",
			program: importer{"require lib.test v1.0.0\n", oldImports}, agent: needsParts,
			want: fromParts, wantGo: "1.21",
			wantLine: "the module lib.test/deep/b, which the agent needs, replaces that directory of lib.test;",
		},
		{
			name:    "the whole has no go.mod",
			program: importer{"require lib.test v0.1.0\n", oldImports}, agent: needsParts,
			want:     fromParts,
			wantLine: "the module lib.test/a, which the agent needs, replaces that directory of lib.test;",
		},
		{
			name:     "the program has a part that the agent's whole has taken back",
			program:  importer{"require lib.test v1.1.0\nrequire lib.test/a v1.1.0\n", []string{"lib.test", "lib.test/a"}},
			agent:    importer{"require lib.test v1.2.0\n", []string{"lib.test"}},
			want:     map[string]string{"lib.test": "lib.test", "lib.test/a": "lib.test"},
			wantLine: "the packages of lib.test/a come from lib.test, which the agent needs;",
		},
		{
			name:    "the program has a fork",
			program: importer{"require lib.test v1.0.0\nreplace lib.test => fork.test v1.0.0\n", []string{"lib.test/a"}},
			agent:   importer{"require lib.test/a v1.1.0\n", []string{"lib.test/a"}},
			want:    map[string]string{"lib.test/a": "lib.test"}, wantGo: "1.21",
			wantLine: "the packages of lib.test/a come from lib.test, as in the program;",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			serveFiles(t, servedSplit())
			testTool := writeWorld(t, c.program, c.agent)
			programs := []string{"app.test", "tribune/cmd/tribune"}
			v, err := testTool.programVersions(Options{Programs: programs}, nil)
			if err != nil {
				t.Fatal(err)
			}
			packages := listWithoutDuplicates(t, testTool, v, programs)
			got := map[string]string{}
			for _, p := range packages {
				if strings.HasPrefix(p.ImportPath, "lib.test") {
					got[p.ImportPath] = p.Module.Path
				}
			}
			if !maps.Equal(got, c.want) {
				t.Errorf("listPackages(): modules = %v, want %v", got, c.want)
			}
			lines := v.describeHidden()
			if !slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, c.wantLine) }) {
				t.Errorf("describeHidden() = %q, want a line that begins with %q", lines, c.wantLine)
			}
			whole := moduleDir(packages, "lib.test")
			if again := moduleDir(listWithoutDuplicates(t, testTool, v, programs), "lib.test"); again != whole {
				t.Errorf("the second build has lib.test in %s, want the directory of the first, %s", again, whole)
			}
			if c.wantGo != "" {
				text, err := os.ReadFile(filepath.Join(whole, "go.mod"))
				if want := "go " + c.wantGo; !strings.Contains(string(text), want) {
					t.Errorf("the go.mod of lib.test = %q, %v; want it to keep %q", text, err, want)
				}
			}
		})
	}
}

// writeWorld writes the modules of a program, of an agent, and of a test that runs both. It returns the test's tool.
func writeWorld(t *testing.T, program, agent importer) *tool {
	t.Helper()
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{
		"app/go.mod":                  "module app.test\ngo 1.26\n" + program.directives,
		"app/main.go":                 program.source(),
		"tribune/go.mod":              "module tribune\ngo 1.26\n" + agent.directives,
		"tribune/cmd/tribune/main.go": agent.source(),
		"world/go.mod": "module world.test\ngo 1.26\nrequire tribune v0.0.0\ntool tribune/cmd/tribune\n" +
			"replace tribune => ../tribune\nreplace app.test => ../app\n",
	})
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	testTool, err := findTool(module{"world.test", filepath.Join(dir, "world")})
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"app", "world"} {
		if _, err := testTool.in(filepath.Join(dir, name)).run("mod", "tidy"); err != nil {
			t.Fatal(err)
		}
	}
	return testTool
}

// listWithoutDuplicates lists the packages of programs, and resolves ambiguous imports as a build does.
func listWithoutDuplicates(t *testing.T, testTool *tool, v *versions, programs []string) []listedPackage {
	t.Helper()
	for {
		pinnedTool, err := testTool.withPins(v, t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		packages, failure := pinnedTool.listPackages(programs...)
		if failure == nil {
			return packages
		}
		if !v.hideDuplicates(failure.Error()) {
			t.Fatalf("listPackages(%q) = %v, want no error that hideDuplicates cannot resolve", programs, failure)
		}
	}
}

// moduleDir returns the directory of the module of some of the packages.
func moduleDir(packages []listedPackage, path string) string {
	for _, p := range packages {
		if p.Module != nil && p.Module.Path == path {
			return p.Module.Dir
		}
	}
	return ""
}
