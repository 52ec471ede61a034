package sim

import (
	"cmp"
	"fmt"
	"path"
	"slices"
)

// program is a main package that is linked into this binary so that nodes can run it.
type program struct {
	path      string
	main      func()
	packages  []string // all its packages, including libraries
	exclusive []string // those that only linked programs import, except the standard library
}

// Indexes into the result of initSelectors.
const (
	environmentInits = iota // the packages that hold the arguments and the environment
	binaryInits             // this binary's own packages
	linkedInits             // the packages of the first linked program; the others follow
)

// initSelectors returns, for each of the indexes above, a predicate that reports whether a new process must run the
// initializers of a package.
func initSelectors(all []program) []func(pkg string) bool {
	list := []func(string) bool{func(pkg string) bool {
		return pkg == "syscall" || pkg == "os"
	}, func(pkg string) bool {
		return isPerProcess(pkg) &&
			!slices.ContainsFunc(all, func(p program) bool { return slices.Contains(p.exclusive, pkg) })
	}}
	for _, p := range all {
		list = append(list, func(pkg string) bool { return isPerProcess(pkg) && slices.Contains(p.packages, pkg) })
	}
	return list
}

// program returns the main function of a process, and the index of its program in the result of initSelectors.
func (m Main) program() (main func(), index int) {
	name := m.Package
	if m.Revision != "" {
		name += "@" + m.Revision
	}
	if name == "" {
		return m.Func, binaryInits
	}
	all := linked()
	index = slices.IndexFunc(all, func(p program) bool { return p.path == name })
	if index < 0 {
		panic(fmt.Sprintf("sim: program %s is not linked into this binary: pass it to launch.Ensure", name))
	}
	return all[index].main, linkedInits + index
}

func (m Main) name() string {
	if m.Name == "" && m.Package != "" {
		return path.Base(m.Package)
	}
	return cmp.Or(m.Name, "program")
}
