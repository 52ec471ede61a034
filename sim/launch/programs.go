package launch

import (
	"fmt"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"tribune/sim/detrt/overlay"
	"tribune/sim/detrt/packages"
)

// linkedPackage replaces the package name main in linked programs, since a package main cannot be imported.
const linkedPackage = "program"

// entrySource is the file that exports the func main of such a package.
const entrySource = "package " + linkedPackage + `

// TribuneMain is func main.
func TribuneMain() { main() }
`

// link returns the patches that link o.Programs into a build, for sim.Main.Package. It also adds a linker flag
// that defers the initialization of packages that only those programs import, other than the standard library's, until
// a simulated process runs them.
func (t *tool) link(o Options, flags []string) ([]overlay.Patch, []string, error) {
	if len(o.Programs)+len(o.earlier) == 0 {
		return nil, flags, nil
	}
	mainDeps, err := t.packages([]string{o.Package}, o.Test, flags)
	if err != nil {
		return nil, nil, err
	}
	var patches []overlay.Patch
	var imports, table strings.Builder
	deferred := map[string]bool{}
	for i, program := range slices.Concat(o.Programs, o.earlier) {
		var p linkedProgram
		switch {
		case program == o.Package:
			err = fmt.Errorf("%s is the package under test: set sim.Main.Func to its func main", program)
		case i < len(o.Programs):
			p, err = t.currentProgram(program, flags)
		default:
			p, err = t.earlierProgram(program, i, flags)
		}
		if err != nil {
			return nil, nil, err
		}
		public, wrappers, err := t.importablePath(p.path, i)
		if err != nil {
			return nil, nil, err
		}
		patches = slices.Concat(patches, p.patches, wrappers)
		var names, exclusive []string
		for _, pkg := range slices.Sorted(maps.Keys(p.isStandard)) {
			names = append(names, pkg)
			if _, shared := mainDeps[pkg]; !shared && !p.isStandard[pkg] {
				exclusive = append(exclusive, pkg)
				deferred[pkg] = true
			}
		}
		fmt.Fprintf(&imports, "\tp%d %q\n", i, public)
		fmt.Fprintf(&table, "\t\t{%q, p%d.TribuneMain, %#v, %#v},\n", program, i, names, exclusive)
	}
	patches = append(patches, overlay.Patch{
		Name: "programs-import", Why: "the programs of nodes are not part of the binary",
		File: packages.Module + "/sim/programs.go", Old: "package sim\n",
		New: "package sim\n\nimport (\n" + imports.String() + ")\n",
	}, overlay.Patch{
		Name: "programs", Why: "see programs-import",
		File: packages.Module + "/sim/programs.go", Old: "{ return nil }", New: "{\n\treturn []program{\n" + table.String() +
			"\t}\n}",
	})
	return patches, withVariable(flags, "runtime.simDeferredPkgs",
		","+strings.Join(slices.Sorted(maps.Keys(deferred)), ",")+","), nil
}

// linkedProgram is a package main that has been made importable.
type linkedProgram struct {
	path       string
	patches    []overlay.Patch
	isStandard map[string]bool // its packages; see tool.packages
}

func (t *tool) currentProgram(program string, flags []string) (p linkedProgram, err error) {
	p.path = program
	if p.patches, err = t.export(program); err == nil {
		p.isStandard, err = t.packages([]string{program}, false, flags)
	}
	if err != nil && missingRequirement.MatchString(err.Error()) {
		err = fmt.Errorf("%w\nno package imports the program %s, so go mod tidy drops what it needs; name it in go.mod:\n"+
			"\tgo mod edit -tool=%[2]s && go mod tidy", err, program)
	}
	return p, err
}

// missingRequirement matches the go command's errors about a module that go.mod or go.sum lacks.
var missingRequirement = regexp.MustCompile(`missing go\.sum entry|updates to go\.mod needed|no required module provides`)

// packages returns pkgs and their transitive dependencies, keyed by symbolPrefix. The value is true for packages of
// the standard library.
func (t *tool) packages(pkgs []string, test bool, flags []string) (map[string]bool, error) {
	list := []string{"-deps", "-f", "{{.ImportPath}}\t{{.Standard}}"}
	if test {
		list = append(list, "-test")
	}
	out, err := t.goList(slices.Concat(list, flags, pkgs)...)
	if err != nil {
		return nil, err
	}
	isStandard := map[string]bool{}
	for line := range strings.Lines(string(out)) {
		name, standard, _ := strings.Cut(strings.TrimSpace(line), "\t")
		name, _, _ = strings.Cut(name, " ") // drop the test variant, such as " [x.test]"
		isStandard[symbolPrefix(name)] = standard == "true"
	}
	return isStandard, nil
}

// symbolPrefix returns an import path as it is escaped in symbol names.
func symbolPrefix(pkg string) string {
	slash := strings.LastIndexByte(pkg, '/') + 1
	return pkg[:slash] + strings.ReplaceAll(pkg[slash:], ".", "%2e")
}

// export returns patches that let other packages import a package main.
func (t *tool) export(program string) ([]overlay.Patch, error) {
	out, err := t.goList("-f", "{{.Name}}\t{{.Dir}}", program)
	if err != nil {
		return nil, err
	}
	name, dir, _ := strings.Cut(strings.TrimSpace(string(out)), "\t")
	if name != "main" {
		return nil, fmt.Errorf("%s is not a program, but package %s", program, name)
	}
	// The patch's name includes dir, so that each version of the module gets a separate patched copy.
	patches := []overlay.Patch{{
		Name: "program in " + dir, Why: "no other package can call func main", File: program + "/tribune_main.go",
		New: entrySource,
	}}
	for _, file := range glob(dir, "*.go") {
		b, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		if text, ok := importable(string(b)); ok { // otherwise the compiler reports an error if it uses the file
			patches = append(patches, overlay.Patch{
				Name: "program " + program + " " + filepath.Base(file), Why: "a package main cannot be imported",
				File: program + "/" + filepath.Base(file), Old: string(b), New: text,
			})
		}
	}
	return patches, nil
}

// importable renames the package of a Go file to linkedPackage. It reports whether the file belongs to a package main.
func importable(text string) (string, bool) {
	parsed, err := parser.ParseFile(token.NewFileSet(), "", text, parser.PackageClauseOnly)
	if err != nil || !slices.Contains([]string{"main", "main_test"}, parsed.Name.Name) {
		return "", false
	}
	pos := int(parsed.Name.Pos()) - 1
	return text[:pos] + linkedPackage + text[pos+len("main"):], true
}

// importablePath returns an import path by which package sim reaches the i-th program. For a program below a directory
// named internal, that is a wrapper package outside that directory, which the patches add.
func (t *tool) importablePath(program string, i int) (public string, patches []overlay.Patch, err error) {
	for public = program; ; {
		pos := strings.LastIndex(public+"/", "/internal/")
		if pos < 0 {
			return public, patches, nil
		}
		dir, module, root, err := t.roots().Library(public)
		if err != nil {
			return "", nil, err
		}
		if pos < len(module) {
			return "", nil, fmt.Errorf("%s cannot be imported: its module path contains the element internal", program)
		}
		name := fmt.Sprint("tribune_program", i)
		inner := public
		public = inner[:pos] + "/" + name
		t.listed[public] = []string{filepath.Join(strings.TrimSuffix(dir, inner[pos:]), name), module, root}
		patches = append(patches, overlay.Patch{
			Name: "program " + public, Why: "other modules cannot import an internal package", File: public + "/main.go",
			New: fmt.Sprintf("package %s\n\nimport inner %q\n\nfunc TribuneMain() { inner.TribuneMain() }\n",
				linkedPackage, inner),
		})
	}
}

// withVariable adds a flag that has the linker set a variable of type string.
func withVariable(flags []string, name, value string) []string {
	return withLinkerFlag(flags, "-X="+name+"="+value)
}

// withLinkerFlag adds a flag of the linker to flags of the go command, unless they have it.
func withLinkerFlag(flags []string, flag string) []string {
	const ldflags = "-ldflags="
	flags = slices.Clone(flags)
	for i, f := range flags {
		given, found := strings.CutPrefix(f, ldflags)
		if !found {
			continue
		}
		if !slices.Contains(strings.Fields(given), flag) {
			flags[i] += " " + flag
		}
		return flags
	}
	return append(flags, ldflags+flag)
}
