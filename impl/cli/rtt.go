package cli

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"

	capi "github.com/hashicorp/consul/api"
	"github.com/hashicorp/serf/coordinate"
)

func rttCommand() command {
	return command{
		usage:    "[options] NODE [NODE]",
		synopsis: "Estimates the network round trip time between nodes",
		about: "Estimates the round trip time between two nodes from their network coordinates;\n" +
			"it does not probe them. The second node defaults to the agent's. With -wan the\n" +
			"names are those of servers, followed by a dot and the datacenter.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			wan := f.Bool("wan", false, "use the coordinates of the servers of all datacenters")
			return func(args []string) error {
				if len(args) < 1 || len(args) > 2 {
					return errors.New("one or two node names must be specified")
				}
				return c.rtt(args, *wan)
			}
		},
	}
}

func (c *call) rtt(nodes []string, wan bool) error {
	client, err := c.client()
	if err != nil {
		return err
	}
	if len(nodes) == 1 {
		local, err := localNodeName(client, wan)
		if err != nil {
			return fmt.Errorf("unable to look up agent info: %w", err)
		}
		nodes = append(nodes, local)
	}
	fetch := lanCoordinates
	kind := "LAN"
	if wan {
		fetch = wanCoordinates
		kind = "WAN"
		for _, name := range nodes {
			if !strings.Contains(name, ".") {
				return errors.New("node names must be specified as <node name>.<datacenter> with -wan")
			}
		}
	}
	coordinates, err := fetch(client, c.query())
	if err != nil {
		return fmt.Errorf("error getting coordinates: %w", err)
	}
	first := strings.ToLower(nodes[0])
	second := strings.ToLower(nodes[1])
	if !wan && (coordinates[first] == nil || coordinates[second] == nil) {
		if err := coordinates.addSelf(client, c.config().Datacenter); err != nil {
			return fmt.Errorf("unable to look up agent info: %w", err)
		}
	}
	a := coordinates[first]
	b := coordinates[second]
	for i, found := range []map[string]*coordinate.Coordinate{a, b} {
		if len(found) == 0 {
			return fmt.Errorf("could not find a coordinate for node %q", nodes[i])
		}
	}
	for _, area := range slices.Sorted(maps.Keys(a)) {
		if coord, other := a[area], b[area]; other != nil && coord.IsCompatibleWith(other) {
			_, err := fmt.Fprintf(c.Stdout, "Estimated %s <-> %s rtt: %.3f ms (using %s coordinates)\n", nodes[0],
				nodes[1], coord.DistanceTo(other).Seconds()*1000, kind)
			return err
		}
	}
	return fmt.Errorf("the coordinates of %q and %q cannot be compared", nodes[0], nodes[1])
}

// localNodeName returns the name of the agent's node; with wan, as NODE.DATACENTER.
func localNodeName(client *capi.Client, wan bool) (string, error) {
	self, err := client.Agent().Self()
	if err != nil {
		return "", err
	}
	name := fmt.Sprint(self["Config"]["NodeName"])
	if wan {
		name += fmt.Sprint(".", self["Config"]["Datacenter"])
	}
	return name, nil
}

// coordinates holds network coordinates by lower-case node name, and then by LAN segment or WAN area.
// Only coordinates of the same segment or area can be compared.
type coordinates map[string]map[string]*coordinate.Coordinate

func (c coordinates) add(node, area string, coord *coordinate.Coordinate) {
	if coord == nil {
		return
	}
	node = strings.ToLower(node)
	if c[node] == nil {
		c[node] = map[string]*coordinate.Coordinate{}
	}
	c[node][area] = coord
}

// addSelf adds the agent's own coordinate if the servers do not have it yet, as happens shortly
// after the agent has started. It does nothing if datacenter names another datacenter than the agent's.
func (c coordinates) addSelf(client *capi.Client, datacenter string) error {
	self, err := client.Agent().Self()
	if err != nil {
		return err
	}
	name := strings.ToLower(fmt.Sprint(self["Config"]["NodeName"]))
	if c[name] != nil || self["Coord"] == nil || datacenter != "" && self["Config"]["Datacenter"] != datacenter {
		return nil
	}
	b, err := json.Marshal(self["Coord"])
	if err != nil {
		return err
	}
	var coord coordinate.Coordinate
	if err := json.Unmarshal(b, &coord); err != nil {
		return err
	}
	c.add(name, "", &coord)
	return nil
}

func lanCoordinates(client *capi.Client, o *capi.QueryOptions) (coordinates, error) {
	list, _, err := client.Coordinate().Nodes(o)
	found := coordinates{}
	for _, e := range list {
		found.add(e.Node, e.Segment, e.Coord)
	}
	return found, err
}

func wanCoordinates(client *capi.Client, _ *capi.QueryOptions) (coordinates, error) {
	list, err := client.Coordinate().Datacenters()
	found := coordinates{}
	for _, dc := range list {
		for _, e := range dc.Coordinates {
			found.add(e.Node+"."+dc.Datacenter, dc.AreaID, e.Coord)
		}
	}
	return found, err
}
