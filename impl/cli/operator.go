package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"text/tabwriter"
	"time"

	capi "github.com/hashicorp/consul/api"
)

// operatorCommands returns the commands for operators of the servers.
func operatorCommands() map[string]command {
	group := func(synopsis, about string) command {
		return command{usage: "<subcommand> [options] [args]", synopsis: synopsis, about: about}
	}
	return map[string]command{
		"operator": group("Provides cluster-level tools for operators",
			"Shows and changes the raft group, and counts what the catalog holds."),
		"operator raft": group("Provides cluster-level tools for the raft group",
			"Shows and changes the raft group."),
		"operator raft list-peers":      listPeersCommand(),
		"operator raft remove-peer":     removePeerCommand(),
		"operator raft transfer-leader": transferLeaderCommand(),
		"operator autopilot": group("Provides tools for autopilot",
			"Shows the health of the servers, and shows and changes autopilot's settings."),
		"operator autopilot get-config": autopilotGetConfigCommand(),
		"operator autopilot set-config": autopilotSetConfigCommand(),
		"operator autopilot state":      autopilotStateCommand(),
		"operator usage":                group("Counts what the catalog holds", "Counts what the catalog holds."),
		"operator usage instances":      usageInstancesCommand(),
	}
}

// newTable returns a writer that aligns columns, separated by the given number of spaces.
func newTable(out io.Writer, padding int) *tabwriter.Writer {
	return tabwriter.NewWriter(out, 0, 8, padding, ' ', 0)
}

func listPeersCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Displays the servers of the raft group",
		about:    "Lists the servers of the raft group with their roles and last log indexes.",
		flags: func(_ *flag.FlagSet, c *call) func([]string) error {
			return func(args []string) error {
				client, err := c.clientIfNoArgs(args)
				if err != nil {
					return err
				}
				group, err := client.Operator().RaftGetConfiguration(c.query())
				if err != nil {
					return fmt.Errorf("getting peers: %w", err)
				}
				return printPeers(c.Stdout, group.Servers)
			}
		},
	}
}

func printPeers(out io.Writer, servers []*capi.RaftServer) error {
	var leaderIndex uint64
	for _, s := range servers {
		if s.Leader {
			leaderIndex = s.LastIndex
		}
	}
	slices.SortFunc(servers, func(a, b *capi.RaftServer) int { return cmp.Compare(a.Node, b.Node) })
	w := newTable(out, 2)
	fmt.Fprintln(w, "Node\tID\tAddress\tState\tVoter\tRaftProtocol\tCommit Index\tTrails Leader By")
	for _, s := range servers {
		state := "follower"
		lag := "-"
		switch {
		case s.Leader:
			state = "leader"
		case leaderIndex == s.LastIndex+1:
			lag = "1 commit"
		case leaderIndex >= s.LastIndex:
			lag = fmt.Sprintf("%d commits", leaderIndex-s.LastIndex)
		}
		printf(w, "%s\t%s\t%s\t%s\t%t\t%s\t%d\t%s\n", s.Node, s.ID, s.Address, state, s.Voter,
			s.ProtocolVersion, s.LastIndex, lag)
	}
	return w.Flush()
}

func removePeerCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Removes a server from the raft group",
		about: "Removes a permanently failed server from the raft group. A live server is\n" +
			"added again automatically; use `tribune leave` for it instead.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			address := f.String("address", "", "`IP:PORT` of the server")
			id := f.String("id", "", "`ID` of the server")
			return func(args []string) error {
				client, err := c.clientIfNoArgs(args)
				switch {
				case err != nil:
					return err
				case *address == "" && *id == "":
					return errors.New("removing peer: an address or id is required for the peer to remove")
				case *address != "" && *id != "":
					return errors.New("removing peer: cannot remove a peer by both address and id")
				case *id != "":
					err = client.Operator().RaftRemovePeerByID(*id, nil)
				default:
					err = client.Operator().RaftRemovePeerByAddress(*address, nil)
				}
				if err != nil {
					return fmt.Errorf("removing peer: %w", err)
				}
				fmt.Fprintf(c.Stdout, "Removed peer with %s %q\n",
					map[bool]string{true: "id", false: "address"}[*id != ""], cmp.Or(*id, *address))
				return nil
			}
		},
	}
}

func transferLeaderCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Transfers leadership to another server",
		about:    "Transfers raft leadership to another server.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			id := f.String("id", "", "`ID` of the new leader; default: the most up-to-date other voter")
			return func(args []string) error {
				client, err := c.clientIfNoArgs(args)
				if err != nil {
					return err
				}
				if _, err := client.Operator().RaftLeaderTransfer(*id, nil); err != nil {
					return fmt.Errorf("transferring leadership: %w", err)
				}
				fmt.Fprintln(c.Stdout, "Success")
				return nil
			}
		},
	}
}

func autopilotGetConfigCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Displays the autopilot configuration",
		about:    "Prints the settings of autopilot, which adds and removes raft servers.",
		flags: func(_ *flag.FlagSet, c *call) func([]string) error {
			return func(args []string) error {
				client, err := c.clientIfNoArgs(args)
				if err != nil {
					return err
				}
				s, err := client.Operator().AutopilotGetConfiguration(c.query())
				if err != nil {
					return fmt.Errorf("querying autopilot configuration: %w", err)
				}
				fmt.Fprintf(c.Stdout, "CleanupDeadServers = %t\nLastContactThreshold = %v\nMaxTrailingLogs = %d\n"+
					"MinQuorum = %d\nServerStabilizationTime = %v\n",
					s.CleanupDeadServers, s.LastContactThreshold, s.MaxTrailingLogs, s.MinQuorum, s.ServerStabilizationTime)
				fmt.Fprintf(c.Stdout, "RedundancyZoneTag = %q\nDisableUpgradeMigration = %t\nUpgradeVersionTag = %q\n",
					s.RedundancyZoneTag, s.DisableUpgradeMigration, s.UpgradeVersionTag)
				return nil
			}
		},
	}
}

func autopilotSetConfigCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Changes the autopilot configuration",
		about:    "Changes the settings that are given and leaves the others as they are.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			var changes []func(*capi.AutopilotConfiguration)
			add := func(change func(*capi.AutopilotConfiguration)) { changes = append(changes, change) }
			f.Func("cleanup-dead-servers", "remove failed servers from the raft group: `true|false`",
				func(text string) error {
					v, err := strconv.ParseBool(text)
					add(func(s *capi.AutopilotConfiguration) { s.CleanupDeadServers = v })
					return err
				})
			f.Func("max-trailing-logs", "`ENTRIES` by which a healthy server may lag", func(text string) error {
				v, err := strconv.ParseUint(text, 10, 64)
				add(func(s *capi.AutopilotConfiguration) { s.MaxTrailingLogs = v })
				return err
			})
			f.Func("min-quorum", "`VOTERS` that must remain when failed ones are removed", func(text string) error {
				v, err := strconv.ParseUint(text, 10, 31)
				add(func(s *capi.AutopilotConfiguration) { s.MinQuorum = uint(v) })
				return err
			})
			for name, d := range map[string]struct {
				doc   string
				field func(*capi.AutopilotConfiguration) **capi.ReadableDuration
			}{
				"last-contact-threshold": {"`TIME` since the leader's last message after which a server counts " +
					"as unhealthy", func(s *capi.AutopilotConfiguration) **capi.ReadableDuration { return &s.LastContactThreshold }},
				"server-stabilization-time": {"`TIME` for which a new server must stay caught up before it votes, " +
					"once the group has bootstrap_expect voters",
					func(s *capi.AutopilotConfiguration) **capi.ReadableDuration { return &s.ServerStabilizationTime }},
			} {
				f.Func(name, d.doc, func(text string) error {
					v, err := time.ParseDuration(text)
					add(func(s *capi.AutopilotConfiguration) { *d.field(s) = capi.NewReadableDuration(v) })
					return err
				})
			}
			return func(args []string) error {
				client, err := c.clientIfNoArgs(args)
				if err != nil {
					return err
				}
				return setConfig(client.Operator(), c.Stdout, changes)
			}
		},
	}
}

func setConfig(operator *capi.Operator, out io.Writer, changes []func(*capi.AutopilotConfiguration)) error {
	settings, err := operator.AutopilotGetConfiguration(nil)
	if err != nil {
		return fmt.Errorf("querying autopilot configuration: %w", err)
	}
	for _, change := range changes {
		change(settings)
	}
	updated, err := operator.AutopilotCASConfiguration(settings, nil)
	if err != nil {
		return fmt.Errorf("setting autopilot configuration: %w", err)
	}
	if !updated {
		return errors.New("configuration could not be updated: it was modified concurrently; try again")
	}
	fmt.Fprintln(out, "Configuration updated!")
	return nil
}

func autopilotStateCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Displays the health of the servers",
		about:    "Shows the health of the servers in the raft group, and how many may fail.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			format := f.String("format", "pretty", "`pretty|json`")
			return func(args []string) error {
				if *format != "pretty" && *format != "json" {
					return fmt.Errorf("-format: %q is neither pretty nor json", *format)
				}
				client, err := c.clientIfNoArgs(args)
				if err != nil {
					return err
				}
				state, err := client.Operator().AutopilotState(c.query())
				if err != nil {
					return fmt.Errorf("querying autopilot state: %w", err)
				}
				if *format == "json" {
					text, err := json.MarshalIndent(state, "", "    ")
					fmt.Fprintln(c.Stdout, string(text))
					return err
				}
				return printState(c.Stdout, state)
			}
		},
	}
}

func printState(out io.Writer, s *capi.AutopilotState) error {
	w := newTable(out, 2)
	printf(w, "Healthy:\t%t\nFailure Tolerance:\t%d\nOptimistic Failure Tolerance:\t%d\nLeader:\t%s\n",
		s.Healthy, s.FailureTolerance, s.OptimisticFailureTolerance, s.Leader)
	fmt.Fprintln(w, "Voters:")
	for _, id := range s.Voters {
		printf(w, "   %s\n", id)
	}
	fmt.Fprintln(w, "Servers:")
	for _, id := range slices.Sorted(maps.Keys(s.Servers)) {
		server := s.Servers[id]
		printf(w, "   %s\n", id)
		for _, line := range [][2]any{
			{"Name", server.Name}, {"Address", server.Address}, {"Version", server.Version}, {"Status", server.Status},
			{"Node Type", server.NodeType}, {"Node Status", server.NodeStatus},
			{"Healthy", server.Healthy}, {"Last Contact", server.LastContact}, {"Last Term", server.LastTerm},
			{"Last Index", server.LastIndex},
		} {
			printf(w, "      %v:\t%v\n", line[0], line[1])
		}
		fmt.Fprintln(w, "      Meta")
		for _, key := range slices.Sorted(maps.Keys(server.Meta)) {
			fmt.Fprintf(w, "         %q: %q\n", key, server.Meta[key])
		}
	}
	fmt.Fprintln(w)
	return w.Flush()
}

func usageInstancesCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Displays the number of services, instances and nodes",
		about: "Counts the services, instances and nodes of the catalog. All instances are\n" +
			"billable except those with a Kind (service mesh proxies and gateways) and\n" +
			"those of the service \"consul\".",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			all := f.Bool("all-datacenters", false, "show all datacenters")
			for name, doc := range map[string]string{
				"billable": "show only billable instances and nodes", "connect": "show only instances of a service mesh"} {
				f.Bool(name, false, doc)
			}
			return func(args []string) error {
				client, err := c.clientIfNoArgs(args)
				if err != nil {
					return err
				}
				q := c.query()
				q.Global = *all
				usage, _, err := client.Operator().Usage(q)
				if err != nil {
					return fmt.Errorf("fetching usage information: %w", err)
				}
				shown := func(section string) bool { // with neither flag or both, both sections are shown
					filtered := f.Lookup("billable").Value.String() != f.Lookup("connect").Value.String()
					return !filtered || f.Lookup(section).Value.String() == "true"
				}
				return printUsage(c.Stdout, usage.Usage, shown("billable"), shown("connect"))
			}
		},
	}
}

func printUsage(out io.Writer, usage map[string]capi.ServiceUsage, billable, mesh bool) error {
	w := newTable(out, 6)
	instances := 0
	nodes := 0
	for _, u := range usage {
		instances += u.BillableServiceInstances
		nodes += u.Nodes
	}
	names := slices.Sorted(maps.Keys(usage))
	if billable {
		fmt.Fprintf(w, "Billable Service Instances Total: %d\n", instances)
		for _, dc := range names {
			printf(w, "%s Billable Service Instances: %d\n", dc, usage[dc].BillableServiceInstances)
		}
		fmt.Fprint(w, "\nBillable Services\nServices\tService instances\n")
		for _, dc := range names {
			fmt.Fprintf(w, "%d\t%d\n", usage[dc].Services, usage[dc].BillableServiceInstances)
		}
		fmt.Fprint(w, "\n\nNodes\nDatacenter\tCount\n")
		for _, dc := range names {
			printf(w, "%s\t%d\n", dc, usage[dc].Nodes)
		}
		fmt.Fprintf(w, "\nTotal\t%d\n", nodes)
	}
	if billable && mesh {
		fmt.Fprint(w, "\n\n")
	}
	if mesh {
		fmt.Fprint(w, "Connect Services\nType\tService instances\n")
		for _, dc := range names {
			for _, kind := range slices.Sorted(maps.Keys(usage[dc].ConnectServiceInstances)) {
				printf(w, "%s\t%d\n", kind, usage[dc].ConnectServiceInstances[kind])
			}
		}
	}
	return w.Flush()
}
