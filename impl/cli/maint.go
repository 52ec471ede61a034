package cli

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
)

func maintCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Controls node or service maintenance mode",
		about: "Enables or disables maintenance mode for the agent's node or one of its\n" +
			"services. The mode adds a critical health check. With neither -enable nor\n" +
			"-disable, lists what is in maintenance mode.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			enable := f.Bool("enable", false, "enter maintenance")
			disable := f.Bool("disable", false, "leave maintenance")
			reason := f.String("reason", "", "`TEXT` that explains the maintenance; needs -enable")
			service := f.String("service", "", "`ID` of the service; default: the node")
			return func(args []string) error {
				switch {
				case len(args) > 0:
					return fmt.Errorf("too many arguments (expected 0, got %d)", len(args))
				case *enable && *disable:
					return errors.New("only one of -enable or -disable may be provided")
				case !*enable && *reason != "":
					return errors.New("reason may only be provided with -enable")
				case !*enable && !*disable && *service != "":
					return errors.New("service requires either -enable or -disable")
				case !*enable && !*disable:
					return c.printMaintenance()
				}
				return c.setMaintenance(*service, *enable, *reason)
			}
		},
	}
}

// setMaintenance starts or ends maintenance of the agent's node, or of a service.
func (c *call) setMaintenance(service string, enable bool, reason string) error {
	client, err := c.client()
	if err != nil {
		return err
	}
	agent := client.Agent()
	state := "disabled"
	if enable {
		state = "enabled"
	}
	switch {
	case service != "" && enable:
		err = agent.EnableServiceMaintenance(service, reason)
	case service != "":
		err = agent.DisableServiceMaintenance(service)
	case enable:
		err = agent.EnableNodeMaintenance(reason)
	default:
		err = agent.DisableNodeMaintenance()
	}
	if err != nil {
		return fmt.Errorf("changing maintenance: %w", err)
	}
	if service != "" {
		_, err = fmt.Fprintf(c.Stdout, "Service maintenance is now %s for %q\n", state, service)
	} else {
		_, err = fmt.Fprintf(c.Stdout, "Node maintenance is now %s\n", state)
	}
	return err
}

// The IDs of the checks that maintenance mode adds.
const (
	nodeMaintenance    = "_node_maintenance"
	serviceMaintenance = "_service_maintenance:" // followed by the service's ID
)

// printMaintenance prints the node and services in maintenance.
func (c *call) printMaintenance() error {
	client, err := c.client()
	if err != nil {
		return err
	}
	checks, err := client.Agent().Checks()
	if err != nil {
		return fmt.Errorf("querying agent: %w", err)
	}
	for _, id := range slices.Sorted(maps.Keys(checks)) {
		check := checks[id]
		if id == nodeMaintenance {
			printf(c.Stdout, "Node:\n  Name:   %s\n  Reason: %s\n\n", check.Node, check.Notes)
		} else if strings.HasPrefix(id, serviceMaintenance) {
			printf(c.Stdout, "Service:\n  ID:     %s\n  Reason: %s\n\n", check.ServiceID, check.Notes)
		}
	}
	return nil
}
