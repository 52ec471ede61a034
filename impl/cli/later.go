package cli

import (
	"errors"
	"flag"
	"fmt"
	"strings"
)

// otherCommands returns Consul's commands that need no agent, or that Tribune does not have yet.
func otherCommands() map[string]verb {
	all := map[string]verb{
		"acl":    laterVerb("Access control", ""),
		"login":  laterVerb("Access control", "method= bearer-token-file= token-sink-file= meta= type="),
		"logout": laterVerb("Access control", ""),
	}
	for _, name := range []string{"config", "connect", "intention", "peering", "troubleshoot"} {
		all[name] = meshVerb()
	}
	return all
}

// errNoMesh is the answer of commands for the service mesh.
var errNoMesh = errors.New("this command belongs to the service mesh, which Tribune does not have; " +
	"docs/coming-from-consul.md lists the available features")

func meshVerb() verb {
	return verb{
		usage:    "[options] [args]",
		synopsis: "Not available: there is no service mesh",
		about:    "This command belongs to Consul's service mesh, which Tribune does not have.",
		local:    true,
		flags:    func(*flag.FlagSet, *call) func([]string) error { return func([]string) error { return errNoMesh } },
	}
}

// laterVerb is a command of a later release. It accepts Consul's flags, so that the error of a
// script is about the command and not about a flag.
func laterVerb(what, flags string) verb {
	return verb{
		usage:    "[options] [args]",
		synopsis: what + ": in a later release",
		about:    what + " will come in a later release.",
		local:    true,
		flags: func(f *flag.FlagSet, _ *call) func([]string) error {
			for _, name := range strings.Fields(flags) {
				if name, ok := strings.CutSuffix(name, "="); ok {
					f.String(name, "", "")
				} else {
					f.Bool(name, false, "")
				}
			}
			return func([]string) error { return errLater(what) }
		},
	}
}

func errLater(what string) error {
	return fmt.Errorf("%s will come in a later release; docs/coming-from-consul.md says what to do today", what)
}
