package cluster

import (
	"cmp"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/system"
	"tribune/impl/config"
	"tribune/impl/gossip"
	"tribune/impl/server"
	"tribune/scenarios/spec/faults"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

var (
	_ faults.Fleet  = (*Cluster)(nil)
	_ faults.Lender = (*Cluster)(nil)
)

// NodeName returns the name that a machine's agent has in gossip and in the catalog. It is the machine's own name, such
// as s1, until a fault renames or replaces the machine.
func (c *Cluster) NodeName(machine string) string {
	if node := c.World.Node(machine); node != nil {
		return node.Hostname()
	}
	return machine
}

// MachineOf is the inverse of NodeName. It returns "" for a name that a machine no longer has.
func (c *Cluster) MachineOf(nodeName string) string {
	machine := firstName(nodeName)
	if c.NodeName(machine) != nodeName {
		return ""
	}
	return machine
}

// firstName returns the machine that has or had a node name; see sim.Node.Rename.
func firstName(nodeName string) string {
	machine, _, _ := strings.Cut(nodeName, "-v")
	return machine
}

// Orphaned reports whether a node name is the former name of a renamed machine that has also lost its disk. Gossip lists
// such a name as failed. Once no live member has its node ID, the leader cannot tell it from any other dead node.
func (c *Cluster) Orphaned(nodeName string) bool {
	machine := firstName(nodeName)
	return c.NodeName(machine) != nodeName && c.Injected("rename", 0, machine) && c.Affected(nemesis.LosesDisk, 0, machine)
}

// NodeNames returns the NodeName of each machine.
func (c *Cluster) NodeNames(machines []string) []string {
	names := make([]string, len(machines))
	for i, machine := range machines {
		names[i] = c.NodeName(machine)
	}
	return names
}

// AddressOf returns the current IP address of a machine.
func (c *Cluster) AddressOf(machine string) string { return c.World.Node(machine).Addrs()[0].String() }

// isItself reports whether a machine's next process is the member that the scenario describes: it has its own role
// and its own disk. To the checks, any other process looks like one that is down.
func (c *Cluster) isItself(machine string) bool {
	return c.switched[machine] == 0 && !c.World.Node(machine).IsClone()
}

// applyChanges adapts the configuration of an agent to what faults have done to its machine.
func (c *Cluster) applyChanges(machine string, s *config.Config) {
	s.NodeName = c.NodeName(machine)
	if c.switched[machine] > 0 {
		s.Server = !s.Server
		s.Bootstrap, s.BootstrapExpect = false, 0
		s.Raft.Multiplier = c.Plan.Scenario.Agent.RaftMultiplier
	}
}

// provideKeyrings copies the gossip keys of another agent to a machine that has got a new disk, as an
// operator must: after a rotation, the key in the configuration is out of date. It runs in the machine's process.
func (c *Cluster) provideKeyrings(machine string) error {
	if c.Plan.Scenario.Agent.Encryption == "" || c.nodeID(machine) != "" || !c.Affected(nemesis.LosesDisk, 0, machine) {
		return nil
	}
	const dir = "/data/serf"
	for _, file := range []string{dir + "/local.keyring", dir + "/remote.keyring"} {
		for _, other := range c.Plan.ServerNames() {
			keys := c.World.Node(other).Disk().Content(file)
			if other == machine || keys == nil {
				continue
			}
			if err := cmp.Or(os.MkdirAll(dir, 0o700), system.ReplaceFile(file, keys)); err != nil {
				return err
			}
			break
		}
	}
	return nil
}

// SwitchRole implements faults.Fleet.
func (c *Cluster) SwitchRole(machine string) (end func()) {
	restart := func(delta int) {
		c.Down(machine, c.World.Node(machine).Kill)
		c.switched[machine] += delta
		c.Up(machine)
	}
	restart(1)
	return func() { restart(-1) }
}

// Replace implements faults.Fleet. The replacement takes the old machine's place in the scenario.
func (c *Cluster) Replace(machine string) (end func()) {
	node := c.World.Node(machine)
	c.Down(machine, node.Crash)
	return func() {
		retired := node.Hostname()
		node.Wipe()
		node.Readdress()
		node.Rename()
		c.Up(machine)
		c.World.Go(func() { c.forceLeave(retired) })
	}
}

// forceLeave runs force-leave at the leader, as an operator would, until the leader has dropped a node.
func (c *Cluster) forceLeave(name string) {
	const interval = 5 * time.Second
	for ; !c.closed; time.Sleep(interval) {
		found, err := Query(c, (*server.Server).NodeServices, api.CatalogRequest{Node: name})
		leader := c.Leader()
		if err != nil || leader == "" {
			continue
		}
		status, listed := statuses(c.processes[leader])[name]
		if found.Node == nil && (!listed || status == gossip.StatusLeft) {
			return
		}
		c.Request(leader, http.MethodPut, "/v1/agent/force-leave/"+name, "")
	}
}

// Request sends a request to an agent from its own machine, and waits for the response. If there is none, the status
// is 0 and the text says why.
func (c *Cluster) Request(machine, method, path, body string) (status int, text string) {
	node := c.World.Node(machine)
	send := func() error {
		request, err := http.NewRequest(method, "http://127.0.0.1:8500"+path, strings.NewReader(body))
		if err != nil {
			return err
		}
		transport := http.Transport{DialContext: node.Stack().Dial, DisableKeepAlives: true, DisableCompression: true}
		response, err := transport.RoundTrip(request)
		if err != nil {
			return err
		}
		content, err := io.ReadAll(response.Body)
		if err := cmp.Or(err, response.Body.Close()); err != nil {
			return err
		}
		status = response.StatusCode
		text = strings.TrimSpace(string(content))
		return nil
	}
	text = "the agent is down"
	node.Do(func() {
		if err := send(); err != nil {
			text = err.Error()
		}
	})
	c.World.Recordf(trace.Op, machine, "", "%s %s returns %d %.200s", method, path, status, text)
	return status, text
}

// hasExtraServer reports whether a client agent runs as a server. It may lead without the monitor's knowledge.
func (c *Cluster) hasExtraServer() bool {
	return slices.ContainsFunc(c.Plan.AgentNames(), func(machine string) bool { return c.switched[machine] > 0 })
}

// RolesChanged reports whether some machine has run in the other role.
func (c *Cluster) RolesChanged() bool { return len(c.switched) > 0 }
