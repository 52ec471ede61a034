package settings

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"tribune/sim"
)

// AddProgram adds the program of a process.
func (d Describer) AddProgram(process string, m sim.Main) {
	of := " of " + process
	d.Add("the program"+of, Always, m.Package+"@"+m.Revision)
	d.Add("Dir"+of, Always, m.Dir)
	for name, values := range groupArguments(m.Args) {
		d.Add(name+of, Always, values...)
	}
	for _, entry := range withoutOwnEnvironment(m.Env) {
		name, value, _ := strings.Cut(entry, "=")
		d.Add("variable "+name+of, Always, value)
	}
	var names []string
	for name, content := range m.Files {
		names = append(names, name)
		d.Add("file "+name+of, IfInBoth, content)
	}
	d.Add("the names of the Files"+of, Always, names...)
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
