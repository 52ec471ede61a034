// Package packages lists the packages of this module that a simulation treats apart from the program under test.
// There is one list for each purpose. No compiler checks them, so a test does.
package packages

import (
	"slices"
	"strings"
)

// Module is the path of this module.
const Module = "tribune"

// A List has patterns of the go command, relative to Module: a package, or with "/..." also all packages below it.
type List []string

// Contains reports whether a pattern matches an import path.
func (l List) Contains(importPath string) bool {
	name, isOwn := strings.CutPrefix(importPath, Module+"/")
	return isOwn && slices.ContainsFunc(l, func(pattern string) bool {
		root, isTree := strings.CutSuffix(pattern, "/...")
		return name == root || isTree && strings.HasPrefix(name, root+"/")
	})
}

// Machinery returns the packages whose functions are left out where a report names a place in the user's program.
// The patched runtime, which can import nothing, has its own list for that: simIsSimulator in runtime_sites.go.txt.
func Machinery() List {
	return List{"harness", "harness/internal/...", "impl/host", "sim/..."}
}

// Unlocked returns the packages with goroutines that share memory without locks, since only one runs at a time. They are
// built without the race detector, so that it only reports races of the program under test.
func Unlocked() List {
	return List{"harness", "harness/internal/...", "linearizability/...", "netmodel", "scenarios/...", "sim/..."}
}

// Shared returns the packages that the world itself uses while nodes run. All processes share their variables.
func Shared() List {
	return List{"harness/...", "linearizability/...", "netmodel/...", "page/...", "sim/..."}
}

// Sources returns the files and directories of the module on which the result of a scenario's run depends.
func Sources() []string {
	return []string{"go.mod", "cmd/simctl", "impl", "internal", "linearizability", "netmodel", "scenarios", "sim"}
}
