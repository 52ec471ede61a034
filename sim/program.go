package sim

import (
	"cmp"
	"fmt"
	"path"
	"slices"
)

// program is a package main that is linked into this binary for nodes.
type program struct {
	path     string
	main     func()
	packages []string // all its packages, including libraries
	alone    []string // packages that only linked programs use
}

// Indexes into the result of initializes.
const (
	environmentInits = iota // the packages that hold the arguments and the environment
	ownInits                // this binary's own packages
	linkedInits             // the packages of the first linked program; the others follow
)

// initializes returns functions that select the packages that a process initializes.
func initializes(all []program) []func(pkg string) bool {
	list := []func(string) bool{func(pkg string) bool {
		return pkg == "syscall" || pkg == "os"
	}, func(pkg string) bool {
		return isPerProcess(pkg) && !slices.ContainsFunc(all, func(p program) bool { return slices.Contains(p.alone, pkg) })
	}}
	for _, p := range all {
		list = append(list, func(pkg string) bool { return isPerProcess(pkg) && slices.Contains(p.packages, pkg) })
	}
	return list
}

// program returns the main function of a process, and the index of its program in the result of
// initializes.
func (m Main) program() (main func(), place int) {
	if m.Package == "" {
		return m.Func, ownInits
	}
	all := linked()
	place = slices.IndexFunc(all, func(p program) bool { return p.path == m.Package })
	if place < 0 {
		panic(fmt.Sprintf("sim: program %s is not linked into this binary: pass it to launch.Ensure", m.Package))
	}
	return all[place].main, linkedInits + place
}

func (m Main) name() string {
	if m.Name == "" && m.Package != "" {
		return path.Base(m.Package)
	}
	return cmp.Or(m.Name, "program")
}
