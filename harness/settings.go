package harness

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"tribune/sim"
)

// settings describes the data of a system that its runs use, so that two processes can compare their systems. The keys are
// names for the user, such as "variable MODE of a".
type settings map[string]setting

// A setting has only a checksum of its value, which may be secret.
type setting struct {
	Sum  string
	When condition
}

// A condition says when a setting is compared.
type condition int

const (
	always   condition = iota
	ifInTest           // the runs may check more than the test asks for
	ifInBoth           // its name may be generated, and another setting lists the names
	ignored            // the test has put something of the real machine there
)

// A describer collects the settings of a system.
type describer struct {
	settings settings
	// realPaths are paths of the real machine, such as the parent of t.TempDir. The simulated disk has nothing there, so it
	// does not matter which one a run gets.
	realPaths []string
}

// realPaths returns the paths in this process's environment.
func realPaths() []string {
	paths := []string{os.TempDir() + "/", os.Getenv("TMPDIR"), os.Getenv("GOTMPDIR"), os.Getenv("HOME"), os.Getenv("PATH")}
	return slices.DeleteFunc(paths, func(path string) bool { return len(path) <= len("/") })
}

// describe returns the settings of a system with its defaults. It leaves out functions, which cannot be compared, and what
// the test's own process applies, such as Faults, Duration and Check.
func (s System) describe(realPaths []string) settings {
	d := describer{settings{}, realPaths}
	d.add("Nodes", always, s.processes()...)
	d.add("Serving", always, s.serving()...)
	d.add("AgentNames", always, s.AgentNames...)
	d.add("Keys", always, s.Keys...)
	for node, wait := range s.Order {
		d.addData(fmt.Sprintf("Order[%q]", node), always, wait)
	}
	d.addData("Consistency", always, s.isolated && len(s.serving()) > 1) // the runs need to know no more
	d.addData("Every", always, s.Every)
	d.addData("Timeout", always, s.Timeout)
	d.addData("Settle", always, s.Settle)
	d.addData("Start", always, s.Start.UTC())
	d.addData("Network", always, s.Network)
	d.addData("IPv6", always, s.IPv6)
	d.addData("Disk.Ordered", always, s.Disk.Ordered)
	d.addData("Disk.Capacity", always, s.Disk.Capacity)
	d.addData("the latencies of Disk", always, []bool{s.Disk.Read != nil, s.Disk.Write != nil, s.Disk.Sync != nil})
	d.addWorkload(s.Workload)
	d.addObservations(s)
	if s.Main != nil {
		for _, process := range s.processes() {
			d.addProgram(process, s.mainOf(process))
		}
	}
	return d.settings
}

// add adds a setting with a list of values. The order of the values, and of the lines and the comma-separated parts of each,
// does not matter: it may be that of a map.
func (d describer) add(name string, when condition, values ...string) {
	parts := strings.Split(strings.ReplaceAll(strings.Join(values, "\n"), ",", "\n"), "\n")
	slices.Sort(parts)
	d.addText(name, when, strings.Join(parts, "\n"))
}

// addData adds a setting with a value of any type, unless that has a function or a channel.
func (d describer) addData(name string, when condition, value any) {
	if encoded, err := json.Marshal(value); err == nil {
		d.addText(name, when, string(encoded))
	}
}

func (d describer) addText(name string, when condition, text string) {
	if slices.ContainsFunc(d.realPaths, func(path string) bool { return strings.Contains(text, path) }) {
		when = ignored
	}
	d.settings[name] = setting{Sum: fmt.Sprintf("%x", sha256.Sum256([]byte(text))), When: when}
}

// addWorkload adds the type of a workload, and its exported fields.
func (d describer) addWorkload(w Workload) {
	d.add("Workload", always, fmt.Sprintf("%T", w))
	value := reflect.Indirect(reflect.ValueOf(w))
	if value.Kind() != reflect.Struct {
		return
	}
	_, isTyped := w.(typedWorkload)
	for i := range value.NumField() {
		field := value.Type().Field(i)
		isForCheck := isTyped && (field.Name == "Duplicates" || field.Name == "FIFO")
		isInProgram := field.Name == "Env" // of a Library; see addProgram
		if field.IsExported() && !isForCheck && !isInProgram {
			d.addData("Workload."+field.Name, always, value.Field(i).Interface())
		}
	}
}

// addObservations adds what a run watches and compares on behalf of the test.
func (d describer) addObservations(s System) {
	if len(s.Agree) > 0 {
		d.addData("Agree", ifInTest, s.Agree)
	}
	if s.Invariants != nil {
		d.add("Invariants", ifInTest)
	}
	for role, line := range s.RoleLines {
		d.add(fmt.Sprintf("RoleLines[%q]", role), ifInTest, line)
	}
	for role, limit := range s.Exclusive {
		d.addData(fmt.Sprintf("Exclusive[%q]", role), ifInTest, limit)
	}
	for _, g := range s.Goals {
		if g.Line != "" {
			d.add("goal "+g.Name, ifInTest, g.Line)
		}
	}
}

// addProgram adds the program of a process.
func (d describer) addProgram(process string, m sim.Main) {
	of := " of " + process
	d.add("the program"+of, always, m.Package+"@"+m.Revision)
	d.add("Dir"+of, always, m.Dir)
	for name, values := range groupArguments(m.Args) {
		d.add(name+of, always, values...)
	}
	for _, entry := range withoutOwnEnvironment(m.Env) {
		name, value, _ := strings.Cut(entry, "=")
		d.add("variable "+name+of, always, value)
	}
	var names []string
	for name, content := range m.Files {
		names = append(names, name)
		d.add("file "+name+of, ifInBoth, content)
	}
	d.add("the names of the Files"+of, always, names...)
}

// flagName matches the name of a flag. It is strict, since a negative number or a generated token can begin with a hyphen too.
var flagName = regexp.MustCompile(`^--?[a-z][a-z0-9._-]*([A-Z][a-z]+)*$`)

// groupArguments returns the values of each flag and each other argument, so that a generated one hides no other.
func groupArguments(args []string) map[string][]string {
	groups := map[string][]string{}
	pending := "" // the flag to which the next argument may belong
	others := 0
	for _, arg := range args {
		name, value, hasValue := strings.Cut(arg, "=")
		switch {
		case flagName.MatchString(name):
			pending = "flag " + name
			groups[pending] = append(groups[pending], value)
			if hasValue {
				pending = ""
			}
		case pending != "":
			groups[pending] = append(groups[pending], arg)
			pending = ""
		default:
			others++
			groups[fmt.Sprint("argument ", others)] = []string{arg}
		}
	}
	return groups
}

// withoutOwnEnvironment leaves out the variables of this process, if env has all of them. Such a test passes on os.Environ,
// whatever that may be.
func withoutOwnEnvironment(env []string) []string {
	rest := slices.Clone(env)
	for _, entry := range os.Environ() {
		i := slices.Index(rest, entry)
		if i < 0 {
			return env
		}
		rest = slices.Delete(rest, i, i+1)
	}
	return rest
}
