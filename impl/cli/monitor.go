package cli

import (
	"errors"
	"flag"
	"fmt"

	capi "github.com/hashicorp/consul/api"
)

func monitorCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Streams logs from an agent",
		about: "Streams the log of a running agent until interrupted. The level is independent\n" +
			"of the agent's log_level.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			level := f.String("log-level", "INFO", "`LEVEL`: trace, debug, info, warn or err")
			asJSON := f.Bool("log-json", false, "print log lines as JSON")
			return func(args []string) error {
				if len(args) > 0 {
					return fmt.Errorf("too many arguments (expected 0, got %d)", len(args))
				}
				return c.monitor(*level, *asJSON)
			}
		},
	}
}

func (c *call) monitor(level string, asJSON bool) error {
	client, err := c.client()
	if err != nil {
		return err
	}
	ctx := c.signalContext()
	monitor := client.Agent().Monitor
	if asJSON {
		monitor = client.Agent().MonitorJSON
	}
	stop := make(chan struct{})
	lines, err := monitor(level, stop, (&capi.QueryOptions{}).WithContext(ctx))
	if err != nil {
		return fmt.Errorf("starting monitor: %w", err)
	}
	defer func() {
		close(stop)
		for range lines { // drain until the client closes the channel
		}
	}()
	for line := range lines {
		if line == "" { // the client sends an empty line at the end of the stream
			break
		}
		fmt.Fprintln(c.Stdout, line)
	}
	if ctx.Err() != nil {
		return nil
	}
	return errors.New("remote side ended the monitor: this usually means that it exited or crashed")
}
