package launch

import (
	"fmt"
	"path"
	"path/filepath"
	"strings"

	"tribune/sim/detrt/overlay"
	"tribune/sim/launch/revision"
)

// splitRevisions moves the programs that name a revision from o.Programs to o.earlier.
func (o Options) splitRevisions() Options {
	all := o.Programs
	o.Programs = nil
	for _, program := range all {
		if strings.Contains(program, "@") {
			o.earlier = append(o.earlier, program)
		} else {
			o.Programs = append(o.Programs, program)
		}
	}
	return o
}

// earlierProgram prepares the i-th linked program, whose name is "IMPORT-PATH@REVISION". It copies the revision into a
// new directory of the program's module.
func (t *tool) earlierProgram(name string, i int, flags []string) (p linkedProgram, err error) {
	program, revisionName, _ := strings.Cut(name, "@")
	_, module, root, err := t.roots().Library(program)
	if err != nil {
		return p, err
	}
	source, err := revision.Open(revisionName, root)
	if err != nil {
		return p, err
	}
	dir := path.Clean("." + strings.TrimPrefix(program, module))
	if source.Root == "" { // it holds only the program's directory
		source.Root, dir = program, "."
	}
	to := fmt.Sprint(module, "/tribune_revision", i)
	copied, err := source.Copy(dir, to, tagsOf(flags)...)
	if err != nil {
		return p, err
	}
	p.path = path.Join(to, dir)
	isProgram := false
	for _, patch := range copied.Patches {
		pkg := path.Dir(patch.File)
		t.listed[pkg] = []string{filepath.Join(root, strings.TrimPrefix(pkg, module)), module, root}
		if text, ok := importable(patch.New); ok && pkg == p.path && path.Ext(patch.File) == ".go" {
			patch.New, isProgram = text, true
		}
		p.patches = append(p.patches, patch)
	}
	if !isProgram {
		return p, fmt.Errorf("%s is not a program in revision %q", program, revisionName)
	}
	p.patches = append(p.patches, overlay.Patch{
		Name: "program " + name, Why: "no other package can call func main", File: p.path + "/tribune_main.go",
		New: entrySource,
	})
	if p.isStandard, err = t.packages(append(copied.Imports, "runtime"), false, flags); err != nil {
		return p, fmt.Errorf("revision %q needs a library that the current go.mod does not provide: %w", revisionName, err)
	}
	for _, pkg := range copied.Packages {
		p.isStandard[symbolPrefix(pkg)] = false
	}
	return p, nil
}

// tagsOf returns the build tags in flags of the go command.
func tagsOf(flags []string) (tags []string) {
	for _, flag := range flags {
		if list, ok := strings.CutPrefix(flag, "-tags="); ok {
			tags = strings.Split(list, ",")
		}
	}
	return tags
}
