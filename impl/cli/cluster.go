package cli

import (
	"cmp"
	"flag"
	"fmt"
	"net"
	"regexp"
	"slices"
	"sort"
	"strconv"
	"strings"
	"text/tabwriter"

	capi "github.com/hashicorp/consul/api"
)

func membersCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Lists the members of a cluster",
		about:    "Lists the members of this agent's gossip pool, including failed ones.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			detailed := f.Bool("detailed", false, "show all tags")
			pattern := f.String("status", ".*", "show only members whose status matches the regular `EXPRESSION`")
			o := capi.MembersOpts{Segment: capi.AllSegments}
			f.BoolVar(&o.WAN, "wan", false, "show the servers of all datacenters")
			segment := f.String("segment", "",
				"show only members of the network segment `NAME`; Tribune has only the default segment")
			f.StringVar(&o.Filter, "filter", "", "show only members that match the `EXPRESSION`")
			return func([]string) error {
				if *segment != "" && *segment != capi.AllSegments {
					return status(2) // as for any other filter without a match
				}
				return c.members(o, *detailed, *pattern)
			}
		},
	}
}

const textMembersHidden = "ACLs hide all members: the token lacks node:read, or the agent cannot verify it without a leader.\n" +
	"A server can answer even without a leader: select one with -http-addr."

func (c *call) members(o capi.MembersOpts, detailed bool, pattern string) error {
	match, err := regexp.Compile(pattern)
	if err != nil {
		return fmt.Errorf("compiling the status expression: %w", err)
	}
	client, err := c.client()
	if err != nil {
		return err
	}
	list, err := client.Agent().MembersOpts(o)
	if err != nil {
		return fmt.Errorf("retrieving members: %w", err)
	}
	includesAgent := !o.WAN && o.Filter == "" // then only ACLs can empty the list
	if len(list) == 0 && includesAgent {
		fmt.Fprintln(c.Stderr, textMembersHidden)
	}
	list = slices.DeleteFunc(list, func(m *capi.AgentMember) bool { return !match.MatchString(memberStatus(m.Status)) })
	if len(list) == 0 {
		return status(2)
	}
	slices.SortFunc(list, func(a, b *capi.AgentMember) int {
		return cmp.Or(cmp.Compare(roleRank(a), roleRank(b)), cmp.Compare(a.Name, b.Name))
	})
	w := tabwriter.NewWriter(c.Stdout, 0, 8, 2, ' ', 0)
	if detailed {
		fmt.Fprintln(w, "Node\tAddress\tStatus\tTags")
	} else {
		fmt.Fprintln(w, "Node\tAddress\tStatus\tType\tBuild\tProtocol\tDC\tPartition\tSegment")
	}
	for _, m := range list {
		address := net.JoinHostPort(m.Addr, strconv.Itoa(int(m.Port)))
		if detailed {
			tags := []string{"ap=default"}
			for k, v := range m.Tags {
				if k == "segment" {
					v = segmentOf(m)
				}
				tags = append(tags, k+"="+v)
			}
			sort.Strings(tags)
			printf(w, "%s\t%s\t%s\t%s\n", m.Name, address, memberStatus(m.Status), strings.Join(tags, ","))
			continue
		}
		kind := "client"
		if roleRank(m) == 0 {
			kind = "server"
		}
		build, _, _ := strings.Cut(m.Tags["build"], ":")
		printf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%s\tdefault\t%s\n", m.Name, address, memberStatus(m.Status), kind,
			build, m.Tags["vsn"], m.Tags["dc"], segmentOf(m))
	}
	return w.Flush()
}

// segmentOf returns a member's network segment as Consul prints it. Tribune has only the default segment.
func segmentOf(m *capi.AgentMember) string {
	if roleRank(m) == 0 {
		return "<all>"
	}
	return "<default>"
}

// roleRank is a sort key: 0 for a server, 1 for a client agent.
func roleRank(m *capi.AgentMember) int {
	if m.Tags["role"] == "consul" {
		return 0
	}
	return 1
}

func memberStatus(s int) string {
	names := []string{"none", "alive", "leaving", "left", "failed"}
	if s < 0 || s >= len(names) {
		return fmt.Sprint(s)
	}
	return names[s]
}

func joinCommand() command {
	return command{
		usage:    "[options] ADDRESS...",
		synopsis: "Tells the agent to join a cluster",
		about:    "Tells a running agent to join a cluster. Fails if no address can be joined.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			wan := f.Bool("wan", false, "join the servers of another datacenter")
			return func(args []string) error {
				if len(args) == 0 {
					return fmt.Errorf("at least one address to join must be specified")
				}
				return c.join(args, *wan)
			}
		},
	}
}

func (c *call) join(addresses []string, wan bool) error {
	client, err := c.client()
	if err != nil {
		return err
	}
	join := func(address string) error { return client.Agent().Join(address, false) }
	if wan {
		join = c.joinWAN
	}
	joined := 0
	for _, a := range addresses {
		if err := join(a); err != nil {
			fmt.Fprintf(c.Stderr, "Error joining address '%s': %s\n", a, escapeControls(err.Error()))
			continue
		}
		joined++
	}
	if joined == 0 {
		return fmt.Errorf("failed to join any nodes")
	}
	fmt.Fprintf(c.Stdout, "Successfully joined cluster by contacting %d nodes.\n", joined)
	return nil
}

func leaveCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Gracefully leaves the cluster and shuts down",
		about:    "Makes the agent leave the cluster gracefully and shut down.",
		flags: func(_ *flag.FlagSet, c *call) func([]string) error {
			return func(args []string) error {
				client, err := c.clientIfNoArgs(args)
				if err != nil {
					return err
				}
				if err := client.Agent().Leave(); err != nil {
					return fmt.Errorf("leaving: %w", err)
				}
				fmt.Fprintln(c.Stdout, "Graceful leave complete")
				return nil
			}
		},
	}
}

func forceLeaveCommand() command {
	return command{
		usage:    "[options] NODE",
		synopsis: "Forces a member of the cluster to enter the \"left\" state",
		about: "Moves a member that is down to the state \"left\", so that agents stop\n" +
			"reconnecting to it and the leader removes it from the catalog and the raft\n" +
			"group. One that has only just stopped follows within seconds. A member that\n" +
			"is alive stays in the cluster.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			prune := f.Bool("prune", false, "remove the member from the member list")
			wan := f.Bool("wan", false, "NODE is a member of the WAN pool, or a datacenter (all its servers)")
			return func(args []string) error {
				if len(args) != 1 {
					return fmt.Errorf("a single node name must be specified to force leave")
				}
				client, err := c.client()
				if err != nil {
					return err
				}
				err = client.Agent().ForceLeaveOpts(args[0], capi.ForceLeaveOpts{Prune: *prune, WAN: *wan})
				if err != nil {
					return fmt.Errorf("force leaving: %w", err)
				}
				return nil
			}
		},
	}
}

func infoCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Provides debugging information for operators",
		about:    "Prints statistics about the agent, its gossip pool and, on a server, raft.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			ping := f.Bool("ping", false, "only check that the agent responds; needs no token, server or leader")
			return func([]string) error {
				if *ping {
					return c.ping()
				}
				return c.info()
			}
		},
	}
}

func (c *call) ping() error {
	client, err := c.client()
	if err != nil {
		return err
	}
	if _, err := client.Agent().Version(); err != nil {
		return fmt.Errorf("querying agent: %w", err)
	}
	_, err = fmt.Fprintln(c.Stdout, "The agent responds.")
	return err
}

func (c *call) info() error {
	client, err := c.client()
	if err != nil {
		return err
	}
	self, err := client.Agent().Self()
	if err != nil {
		return fmt.Errorf("querying agent: %w", err)
	}
	stats := self["Stats"]
	var sections []string
	for name := range stats {
		sections = append(sections, name)
	}
	sort.Strings(sections)
	for _, name := range sections {
		fmt.Fprintf(c.Stdout, "%s:\n", name)
		values, ok := stats[name].(map[string]any)
		if !ok {
			continue
		}
		var keys []string
		for k := range values {
			keys = append(keys, k)
		}
		sort.Strings(keys)
		for _, k := range keys {
			printf(c.Stdout, "\t%s = %v\n", k, values[k])
		}
	}
	return nil
}
