package cli

import (
	"flag"
	"fmt"
)

func reloadCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Triggers the agent to reload configuration files",
		about:    "Makes a running agent reload its configuration files.",
		flags: func(_ *flag.FlagSet, c *call) func([]string) error {
			return func(args []string) error {
				client, err := c.clientIfNoArgs(args)
				if err != nil {
					return err
				}
				if err := client.Agent().Reload(); err != nil {
					return fmt.Errorf("reloading: %w", err)
				}
				_, err = fmt.Fprintln(c.Stdout, "Configuration reload triggered")
				return err
			}
		},
	}
}
