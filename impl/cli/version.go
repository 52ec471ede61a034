package cli

import (
	"encoding/json"
	"flag"
	"fmt"
	"path"
	"runtime"
	"strings"

	"tribune/impl/agent"
	"tribune/impl/api"
	"tribune/impl/base/revision"
)

// consulName is the name by which scripts and tools invoke Consul. Under that name the program
// reports Consul's version before its own.
const consulName = "consul"

// name returns "consul" if the program was invoked under that name, and "tribune" otherwise.
func (e Env) name() string {
	name := path.Base(strings.ReplaceAll(e.Program, `\`, "/"))
	if strings.TrimSuffix(strings.ToLower(name), ".exe") == consulName {
		return consulName
	}
	return "tribune"
}

// versionLines returns "Tribune vX" and "Consul vY", in reverse order if the program was invoked as
// consul.
func (e Env) versionLines() (first, second string) {
	first = "Tribune v" + agent.Version
	second = "Consul v" + api.ConsulVersion
	if e.name() == consulName {
		first, second = second, first
	}
	return first, second
}

// isVersionFlag reports whether the first argument requests the version, as in Consul.
func isVersionFlag(args []string) bool {
	return len(args) > 0 && (args[0] == "-v" || args[0] == "-version" || args[0] == "--version")
}

func versionCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Prints the version",
		about: "Prints the version of this program, the Consul version it is compatible with,\n" +
			"and the commit, if the build recorded it. Called as consul, the program prints\n" +
			"Consul's version first. JSON output has only the first of the two versions.",
		local: true,
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			format := f.String("format", "pretty", "`FORMAT` of the output: pretty or json")
			return func([]string) error { return c.version(*format) }
		},
	}
}

func (c *call) version(format string) error {
	first, second := c.versionLines()
	commit := revision.Current()
	switch format {
	case "pretty":
		built := ""
		if commit.ID != "" {
			built = fmt.Sprintf("Revision %s\nBuild Date %s\n", commit.ID, commit.Date)
		}
		_, err := fmt.Fprintf(c.Stdout,
			"%s\n%s\n%sProtocol 2 spoken by default, understands 2 to 3 (agent will automatically use protocol >2 when "+
				"speaking to compatible agents)\nGo %s\n",
			first, second, built, runtime.Version())
		return err
	case "json":
		_, number, _ := strings.Cut(first, " v")
		v := struct {
			Version, Revision, Prerelease, BuildDate string
			RPC                                      struct{ Default, Min, Max int }
		}{Version: number, Revision: commit.ID, BuildDate: commit.Date}
		v.RPC.Default = 2
		v.RPC.Min = 2
		v.RPC.Max = 3
		b, err := json.MarshalIndent(v, "", "    ")
		if err != nil {
			return err
		}
		_, err = fmt.Fprintln(c.Stdout, string(b))
		return err
	}
	return fmt.Errorf("-format: %q is neither pretty nor json", format)
}
