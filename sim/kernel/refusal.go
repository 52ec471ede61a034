package kernel

import (
	"fmt"
	"path"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
	"tribune/sim/detrt/packages"
)

// Refusal is the error for an unsupported system call: the call, or a feature that it uses, is not simulated.
type Refusal struct {
	Node    string  // "" if it is not known
	Call    string  // such as openat /etc/passwd
	Through string  // the function of the standard library that the program called, such as os.ReadFile
	Callers []Frame // the innermost callers outside the standard library and the simulator, innermost first
	Instead string  // the reason: a sentence that names the feature that the simulated machine lacks
}

// Frame is a call site in the program or in one of its libraries.
type Frame struct {
	Function string
	Place    string // file:line
}

// Error implements error.
func (r *Refusal) Error() string {
	var b strings.Builder
	who := "a node"
	if r.Node != "" {
		who = "node " + r.Node
	}
	fmt.Fprintf(&b, "%s leaves the simulated world: %s", who, r.Call)
	if r.Through != "" {
		fmt.Fprintf(&b, ", by %s", r.Through)
	}
	for _, f := range r.Callers {
		fmt.Fprintf(&b, "\n  in %s, %s", f.Function, f.Place)
	}
	fmt.Fprintf(&b, "\n%s", r.Instead)
	return b.String()
}

// unsupportedFeature ends the run with an error that names a call, its caller, and the feature that is not simulated,
// such as a flag.
func (p *Process) unsupportedFeature(c detrt.Call, feature string) syscall.Errno {
	r := newRefusal(syscallEntry, describe(c), feature)
	r.Node = p.Name
	p.Refuse(r)
	return unix.ENOSYS
}

// RefusalOf returns the error for a function of the standard library, such as "runtime.StartTrace", that needs a feature
// which is not simulated. The calling goroutine must be in that function.
func RefusalOf(function, feature string) *Refusal { return newRefusal(function, function, feature) }

// syscallEntry is the function through which a system call enters the simulator.
const syscallEntry = "syscall.simSyscall"

// newRefusal returns a Refusal with the callers of the function entry.
func newRefusal(entry, call, feature string) *Refusal {
	r := &Refusal{Call: call, Instead: "the simulated machine does not have " + feature}
	r.Through, r.Callers = callersOf(entry, stacks(false), modules())
	if len(r.Callers) == 0 { // a goroutine of the standard library: look at its creator
		r.Through, r.Callers = callersOf(entry, stacks(true), modules())
	}
	return r
}

// stacks returns a dump of the running goroutine, or of all goroutines with the running one first.
func stacks(all bool) string {
	for size := 1 << 20; ; size *= 2 {
		b := make([]byte, size)
		if n := runtime.Stack(b, all); n < size {
			return string(b[:n])
		}
	}
}

// modules returns the paths of the modules in this program.
func modules() []string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return nil
	}
	list := []string{info.Main.Path}
	for _, m := range info.Deps {
		list = append(list, m.Path)
	}
	return list
}

// maxCallers is the maximum number of callers in a Refusal.
const maxCallers = 4

// callersOf finds the callers of the function entry in a dump of goroutines; the first goroutine made the
// call. If that is a goroutine of the standard library, such as one that dials for an http.Client,
// callersOf searches the goroutine that started it.
func callersOf(entry, dump string, modules []string) (stdlibFunc string, callSites []Frame) {
	_, dump, _ = strings.Cut(dump, "\n"+entry) // skips the simulator's own functions
	goroutine, _, _ := strings.Cut(dump, "\n\n")
	_, stdlibDir, _ := strings.Cut(goroutine, "\n\t")
	stdlibDir, _, _ = strings.Cut(stdlibDir, PackageOf(entry)+"/") // the directory of the standard library, if the dump has it
	for len(callSites) == 0 && goroutine != "" {
		for _, f := range frames(goroutine) {
			f.restoreInlinedName(stdlibDir, modules)
			switch pkg := PackageOf(f.Function); {
			case isStandard(pkg, modules):
				if len(callSites) == 0 {
					stdlibFunc = f.Function
				}
			case packages.Machinery().Contains(pkg):
			case len(callSites) < maxCallers:
				callSites = append(callSites, Frame{strings.ReplaceAll(f.Function, escapedDot, "."), f.Place})
			}
		}
		goroutine = creatorStack(dump, goroutine)
	}
	return stdlibFunc, callSites
}

// isStandard reports whether a package belongs to the standard library: it is not main, the first element of
// its path has no dot, and no module contains it. The list of modules in a test program may be incomplete.
func isStandard(pkg string, modules []string) bool {
	first, _, _ := strings.Cut(pkg, "/")
	return !strings.Contains(first, ".") && pkg != "main" &&
		!slices.ContainsFunc(modules, func(module string) bool { return inModule(pkg, module) })
}

// creatorStack returns the part of a dump for the goroutine that started another one.
func creatorStack(dump, goroutine string) string {
	_, number, ok := strings.Cut(goroutine, " in goroutine ")
	if !ok {
		return ""
	}
	number, _, _ = strings.Cut(number, "\n")
	_, found, _ := strings.Cut(dump, "\n\ngoroutine "+number+" ")
	found, _, _ = strings.Cut(found, "\n\n")
	return found
}

// frames parses the part of a dump for one goroutine. Each call has two lines: the function with
// its arguments, and the file with the line number. The go statement that started the goroutine, if any, comes last.
func frames(goroutine string) (list []Frame) {
	call := regexp.MustCompile(`(?m)^(?:created by )?(.+?)(?:\([^()]*\)| in goroutine \d+)\n\t(.+?:\d+)(?: |$)`)
	for _, m := range call.FindAllStringSubmatch(goroutine, -1) {
		list = append(list, Frame{m[1], m[2]})
	}
	return list
}

// restoreInlinedName restores the name of an inlined function of the standard library. A closure in an inlined
// function is named after the caller: main.run.ReadFile.1 in os/file.go is os.ReadFile. With
// -trimpath, files of the standard library have no directory before their import path.
func (f *Frame) restoreInlinedName(stdlibDir string, modules []string) {
	file, ok := strings.CutPrefix(f.Place, stdlibDir)
	pkg := path.Dir(file)
	if !ok || path.IsAbs(file) || !isStandard(pkg, modules) || PackageOf(f.Function) == pkg {
		return
	}
	parts := strings.Split(f.Function, ".")
	for len(parts) > 1 && strings.Trim(parts[len(parts)-1], "0123456789") == "" {
		parts = parts[:len(parts)-1]
	}
	f.Function = pkg + "." + parts[len(parts)-1]
}

// escapedDot is how a goroutine dump escapes a dot in the last element of an import path.
const escapedDot = "%2e"

// PackageOf returns the import path in the name of a function, as a stack trace has it.
func PackageOf(function string) string {
	dir, last := path.Split(function)
	name, _, _ := strings.Cut(last, ".")
	return dir + strings.ReplaceAll(name, escapedDot, ".")
}

// inModule reports whether pkg is the module's root package, its external test package, or below the root.
func inModule(pkg, module string) bool {
	return pkg == module || pkg == module+"_test" || strings.HasPrefix(pkg, module+"/")
}
