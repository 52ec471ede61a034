package cli

import (
	"errors"
	"flag"
	"fmt"
	"regexp"

	capi "github.com/hashicorp/consul/api"
)

func eventCommand() command {
	return command{
		usage:    "[options] -name NAME [PAYLOAD]",
		synopsis: "Fires a new event",
		about: "Fires an event on all agents of the datacenter, or on those that match the\n" +
			"filters. Name, payload and filters together are limited to about 400 bytes;\n" +
			"the name counts twice.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			var ev capi.UserEvent
			f.StringVar(&ev.Name, "name", "", "`NAME` of the event")
			f.StringVar(&ev.NodeFilter, "node", "", "regular `EXPRESSION`: only agents whose name matches")
			f.StringVar(&ev.ServiceFilter, "service", "", "regular `EXPRESSION`: only agents with a matching service")
			f.StringVar(&ev.TagFilter, "tag", "",
				"regular `EXPRESSION`: only services with a matching tag; needs -service")
			return func(args []string) error {
				if len(args) > 1 {
					return fmt.Errorf("too many arguments (expected 0 or 1, got %d)", len(args))
				}
				if len(args) == 1 {
					ev.Payload = []byte(args[0])
				}
				return c.event(&ev)
			}
		},
	}
}

func (c *call) event(ev *capi.UserEvent) error {
	if ev.Name == "" {
		return errors.New("event name is required")
	}
	if err := checkFilters(ev.NodeFilter, ev.ServiceFilter, ev.TagFilter); err != nil {
		return err
	}
	client, err := c.client()
	if err != nil {
		return err
	}
	id, _, err := client.Event().Fire(ev, nil)
	if err != nil {
		return fmt.Errorf("firing event: %w", err)
	}
	_, err = fmt.Fprintf(c.Stdout, "Event ID: %s\n", id)
	return err
}

// checkFilters returns an error for invalid filters of an event.
func checkFilters(node, service, tag string) error {
	for _, f := range []struct{ name, expression string }{{"node", node}, {"service", service}, {"tag", tag}} {
		if _, err := regexp.Compile(f.expression); err != nil {
			return fmt.Errorf("failed to compile %s filter expression: %w", f.name, err)
		}
	}
	if tag != "" && service == "" {
		return errors.New("cannot provide tag filter without service filter")
	}
	return nil
}
