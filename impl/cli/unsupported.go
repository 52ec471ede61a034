package cli

import (
	"errors"
	"flag"
)

// unsupportedCommands returns Consul's commands for features that are out of scope.
func unsupportedCommands() map[string]command {
	all := map[string]command{}
	for _, name := range []string{"config", "connect", "intention", "troubleshoot"} {
		all[name] = unsupportedCommand("there is no service mesh", errNoMesh)
	}
	all["peering"] = unsupportedCommand("there is no cluster peering", errNoPeering)
	return all
}

var (
	errNoPeering = errors.New("this command belongs to cluster peering, which Tribune does not have; " +
		"datacenters can be connected with join -wan")
	errNoMesh = errors.New("this command belongs to the service mesh, which Tribune does not have; " +
		"docs/agent/from-consul.md lists the available features")
)

// unsupportedCommand accepts any flags, so that a script's error is about the command and not about a flag.
func unsupportedCommand(reason string, err error) command {
	return command{
		usage:    "[options] [args]",
		synopsis: "Not available: " + reason,
		about:    capitalize(err.Error()) + ".",
		local:    true,
		unparsed: true,
		flags:    func(*flag.FlagSet, *call) func([]string) error { return func([]string) error { return err } },
	}
}
