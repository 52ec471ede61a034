package launch

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// A module may be split into several, as google.golang.org/genproto was. If a program has it from before the split
// and the test has one of the parts, or the reverse, two modules provide the same package. The program's module then
// provides it for both, and an empty module replaces the other one.

// ambiguousImport matches the go command's error about a package in several modules, which it lists one on each line.
var ambiguousImport = regexp.MustCompile(`ambiguous import: found package \S+ in multiple modules:((?:\n\s+\S+ v\S+ \(.*\))+)`)

// hideDuplicates hides the modules that provide packages of the programs a second time, and reports whether it hid any.
func (v *versions) hideDuplicates(failure string) bool {
	before := len(v.hidden)
	for _, match := range ambiguousImport.FindAllStringSubmatch(failure, -1) {
		var ofPrograms, others []string
		for line := range strings.Lines(strings.TrimSpace(match[1])) {
			path := strings.Fields(line)[0]
			_, pinned := v.pins[path]
			_, replaced := v.replaced[path]
			switch {
			case pinned || replaced:
				ofPrograms = append(ofPrograms, path)
			case !v.test.replaces(path): // the test's own directives take precedence
				others = append(others, path)
			}
		}
		for _, path := range others {
			if len(ofPrograms) == 1 && v.hidden[path] == "" {
				v.hidden[path] = ofPrograms[0]
			}
		}
	}
	return len(v.hidden) > before
}

// hide writes an empty module into dir for each hidden one, and returns the flags of go mod edit that select them.
func (v *versions) hide(dir string) (flags []string, err error) {
	for i, path := range slices.Sorted(maps.Keys(v.hidden)) {
		empty := filepath.Join(dir, fmt.Sprint("empty", i))
		if err := os.MkdirAll(empty, 0o755); err != nil {
			return nil, err
		}
		if err := os.WriteFile(filepath.Join(empty, "go.mod"), []byte("module "+path+"\n"), 0o644); err != nil {
			return nil, err
		}
		flags = append(flags, "-replace="+path+"="+empty)
	}
	return flags, nil
}

// describeHidden returns a line for each hidden module.
func (v *versions) describeHidden() (lines []string) {
	for _, path := range slices.Sorted(maps.Keys(v.hidden)) {
		lines = append(lines, fmt.Sprintf("the packages of %s come from %s, as in the program; to use other versions, "+
			"give both modules a replace directive in the test's go.mod", path, v.hidden[path]))
	}
	return lines
}
