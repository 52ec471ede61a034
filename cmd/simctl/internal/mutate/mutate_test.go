package mutate

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"tribune/internal/testenv"
	"tribune/scenarios/mutants"
	"tribune/sim/detrt/overlay"
)

const sample = "tribune/cmd/simctl/internal/mutate/testdata/sample"

func load(t *testing.T, dir string, packages ...string) []Mutant {
	t.Helper()
	all, err := Load(t.Context(), dir, packages...)
	if err != nil {
		t.Fatalf("Load(%v): %v", packages, err)
	}
	return all
}

// describe returns a mutant's name without the hash, and its change.
func describe(m Mutant) string {
	return fmt.Sprintf("%s: %s => %s", m.Name[:len(m.Name)-len("-123456")], m.source.text[m.change.from:m.change.to],
		m.change.text)
}

func TestOperators(t *testing.T) {
	var got []string
	for _, m := range load(t, ".", sample) {
		got = append(got, describe(m))
		if pkg, ok := PackageOf(m.Name); pkg != "sample" || !ok {
			t.Errorf("PackageOf(%q) = %q, %t; want sample, true", m.Name, pkg, ok)
		}
	}
	want := []string{
		"sample.Clamp-negate: n > 9 => !(n > 9)",
		"sample.Clamp-compare: > => >=",
		"sample.Clamp-drop: return 9 => ",
		"sample.Clamp-drop: n++ => ",
		"sample.Monotonic-clock: time.Now() => time.Now().Round(0)",
		"sample.Monotonic-compare: != => ==",
		"sample.box.statements-drop: defer close(c) => ",
		"sample.box.statements-drop: go func() { c <- b.items[0] }() => ",
		"sample.box.statements-drop: c <- b.items[0] => ",
		"sample.box.statements-negate: i <= len(b.items) => !(i <= len(b.items))",
		"sample.box.statements-compare: <= => <",
		"sample.box.statements-negate: bool(on) && i != 2 => !(bool(on) && i != 2)",
		"sample.box.statements-compare: != => ==",
		"sample.box.statements-negate: time.Since(*last) >= time.Second => !(time.Since(*last) >= time.Second)",
		"sample.box.statements-compare: >= => >",
		"sample.box.statements-clock: *last => (*last).Round(0)",
		"sample.box.statements-drop: continue => ",
		"sample.box.statements-drop: b.items = nil => ",
		"sample.box.statements-negate: !on => on",
		"sample.logged-compare: == => !=",
		"sample.logged-negate: f != nil => f == nil",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("Load(sample) (-want +got):\n%s", diff)
	}
}

type importerFunc func(string) (*types.Package, error)

func (f importerFunc) Import(path string) (*types.Package, error) { return f(path) }

// typeChecker returns a function that type-checks the packages with patches applied. It also rejects a patch that
// changes the number of lines of a file.
func typeChecker(t *testing.T, packages ...string) func([]overlay.Patch) error {
	fset := token.NewFileSet()
	all, imports, err := list(t.Context(), fset, ".", packages)
	if err != nil {
		t.Fatal(err)
	}
	return func(patches []overlay.Patch) error {
		patched := map[string]string{}
		for _, p := range patches {
			if p.Old != "" && strings.Count(p.Old, "\n") != strings.Count(p.New, "\n") {
				return fmt.Errorf("the number of lines of %s has changed", p.File)
			}
			patched[p.File] = p.New
		}
		var switchPkg *types.Package
		check := func(p listedPackage) (*types.Package, error) {
			var files []*ast.File
			for _, name := range p.GoFiles {
				var text any // nil: read the file
				if s, ok := patched[path.Join(p.ImportPath, name)]; ok {
					text = s
				}
				file, err := parser.ParseFile(fset, filepath.Join(p.Dir, name), text, parser.SkipObjectResolution)
				if err != nil {
					return nil, err
				}
				files = append(files, file)
			}
			config := types.Config{Importer: importerFunc(func(path string) (*types.Package, error) {
				if path == switchPackage {
					return switchPkg, nil
				}
				return imports.Import(path)
			})}
			return config.Check(p.ImportPath, fset, files, nil)
		}
		if switchPkg, err = check(listedPackage{ImportPath: switchPackage,
			GoFiles: []string{"switch.go"}}); err != nil {
			return err
		}
		for _, p := range all {
			if _, err := check(p); err != nil {
				return err
			}
		}
		return nil
	}
}

func TestEachMutantTypeChecks(t *testing.T) {
	all, check := load(t, ".", sample), typeChecker(t, sample)
	for _, m := range all {
		if err := check(m.Patches()); err != nil {
			t.Errorf("mutant %s does not type-check: %v", describe(m), err)
		}
	}
	if err := check(Schemata(all)); err != nil {
		t.Errorf("Schemata(sample): %v", err)
	}
}

func TestLongSchemataOfAgentTypeCheck(t *testing.T) {
	testenv.Long(t)
	all := load(t, ".", mutants.Population()...)
	if err := typeChecker(t, mutants.Population()...)(Schemata(all)); err != nil {
		t.Errorf("Schemata(%d mutants of the agent): %v", len(all), err)
	}
	for _, m := range all {
		if pkg, _ := PackageOf(m.Name); pkg != path.Base(path.Dir(m.File)) {
			t.Errorf("PackageOf(%q) = %q, want the name of the directory of %s", m.Name, pkg, m.File)
		}
	}
}

func TestNamesSurviveUnrelatedEdits(t *testing.T) {
	names := func(file, code string) []string {
		dir := t.TempDir()
		for name, text := range map[string]string{"go.mod": "module m\n", file: "package m\n" + code} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		var names []string
		for _, m := range load(t, dir, ".") {
			names = append(names, m.Name)
		}
		return names
	}
	before := names("a.go", "func f(a, b int) { println(a, b); println(a, b) }")
	for _, c := range []struct {
		edit, code string
		kept       int
	}{
		{"layout and comments", "\n\nfunc f(a, b int) {\nprintln(a, // first\nb,\n)\nprintln(a, b)\n}", 2},
		{"other code", "func g(a, b int) { println(a, b) }\nfunc f(a, b int) { a++; println(a, b); println(a, b) }", 2},
		{"the number of duplicates", "func f(a, b int) { println(a, b); println(a, b); println(a, b) }", 0},
		{"the mutated code", "func f(a, b int) { println(b, a); println(b, a) }", 0},
	} {
		after := names("b.go", c.code)
		kept := slices.DeleteFunc(slices.Clone(before), func(name string) bool { return !slices.Contains(after, name) })
		if len(kept) != c.kept {
			t.Errorf("after a change of %s, names %v became %v; want %d of them kept", c.edit, before, after, c.kept)
		}
	}
}

func TestSample(t *testing.T) {
	var all []Mutant
	for i := range 1000 {
		all = append(all, Mutant{Name: fmt.Sprint("m", i), Line: i})
	}
	subset := Sample(all, 100, 1)
	if larger := Sample(all, 2000, 1); len(larger) != len(all) || !slices.Equal(larger[:100], subset) {
		t.Errorf("Sample(2000) has %d mutants, want all, beginning with Sample(100)", len(larger))
	}
	rest := slices.Delete(slices.Clone(all), subset[0].Line, subset[0].Line+1)
	if got := Sample(rest, 99, 1); !slices.Equal(got, subset[1:]) {
		t.Errorf("Sample(99) after removing the first sampled mutant = %v, want the rest of the sample %v",
			got, subset[1:])
	}
	common := slices.DeleteFunc(Sample(all, 100, 2), func(m Mutant) bool { return !slices.Contains(subset, m) })
	if len(common) > 25 {
		t.Errorf("the samples of seeds 1 and 2 share %d of 100 mutants, want at most 25", len(common))
	}
}

func TestDiff(t *testing.T) {
	all := load(t, ".", sample)
	for n, want := range map[int]string{
		1: "@@ -9,5 +9,5 @@\n // Clamp has mutants whose results are known.\n func Clamp(n int) int {\n" +
			"-\tif n > 9 {\n+\tif n >= 9 {\n \t\treturn 9\n \t}\n",
		3: "@@ -12,5 +12,4 @@\n \t\treturn 9\n \t}\n-\tn++\n \treturn n\n }\n",
	} {
		if got := all[n].Diff(); got != want {
			t.Errorf("Diff(%s) =\n%s\nwant\n%s", describe(all[n]), got, want)
		}
	}
}

func TestLongSwitchSelectsAndCounts(t *testing.T) {
	testenv.Long(t)
	root, err := filepath.Abs("../../../..")
	if err != nil {
		t.Fatal(err)
	}
	build := func(patches []overlay.Patch) func(env ...string) string {
		dir := t.TempDir()
		written, err := overlay.Write(dir, overlay.Roots{Module: "tribune", Dir: root}, patches)
		if err != nil {
			t.Fatal(err)
		}
		binary := filepath.Join(dir, "program")
		cmd := exec.CommandContext(t.Context(), "go", "build", "-overlay", written.Overlay, "-o", binary,
			"./testdata/program")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", cmd, err, out)
		}
		return func(env ...string) string {
			cmd := exec.CommandContext(t.Context(), binary)
			cmd.Env = append([]string{}, env...)
			out, err := cmd.CombinedOutput()
			if err != nil {
				t.Fatalf("program with %v: %v\n%s", env, err, out)
			}
			return string(out)
		}
	}
	all := load(t, ".", sample)
	run := build(Schemata(all))
	for n, want := range []string{"9 9 21 true", "2 9 9 true", "2 10 21 true", "1 9 9 true",
		"2 10 9 false", "2 10 9 false"} {
		if got := run(Select(n)); got != want {
			t.Errorf("with %s, the program printed %q, want %q", describe(all[n]), got, want)
		}
	}
	if got, want := build(all[1].Patches())(), "2 9 9 true"; got != want {
		t.Errorf("built with only %s, the program printed %q, want %q", describe(all[1]), got, want)
	}
	hits, err := Count(len(all), func(env string) error {
		if got, want := run(env), "2 10 9 true"; got != want {
			return fmt.Errorf("without a mutant, the program printed %q, want %q", got, want)
		}
		return nil
	})
	want := append([]Hits{{3, 3}, {3, 1}, {1, 1}, {2, 2}, {1, 1}, {1, 1}}, make([]Hits, len(all)-6)...)
	if err != nil || !slices.Equal(hits, want) {
		t.Errorf("Count() = %v, %v; want %v", hits, err, want)
	}
}
