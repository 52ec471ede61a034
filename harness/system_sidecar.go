package harness

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"tribune/sim"
)

// Sidecar is a further program on the machines of nodes, such as a proxy or an agent. It shares a node's addresses, ports,
// clock and power, but has a disk of its own, and is killed, paused and restarted alone.
//
// The sidecar "proxy" of the node "a" is called "a/proxy" in the events, in faults, in System.Order and in Allow.Down.
// That is no host name: programs reach it at "a", or at localhost. Its packets and connections appear under the node's name, in
// the trace and for triggers. It shares no files and no Unix sockets with its node, and has no actions or roles.
//
// Like a node, a sidecar is restarted when it exits, must not panic, and must recover. At the end of a run it is stopped after
// the nodes.
//
// A fault of a process or a disk hits only its target. A power failure, a fault of the network or the clock, and a change of the
// address or host name hit the machine, with both processes. Faults of the network spare the connections within a machine.
// Targets such as random, and a trigger without the key "of", mean nodes. A search reaches sidecars through [SidecarFaults], or
// if Faults.Targets names them.
type Sidecar struct {
	Name string
	// Nodes are the nodes that have the sidecar; nil: all but Tribune's servers.
	Nodes []string
	// Main returns the program of the sidecar on a node, like System.Main.
	Main func(node string) sim.Main
	// DNSPort, unless it is 0, is the port of 127.0.0.1 at which the sidecar answers DNS queries. The machine's programs
	// then ask it for all names but those of machines. A name that it refuses does not exist.
	DNSPort uint16
}

// placedSidecar is a sidecar on one node.
type placedSidecar struct {
	Sidecar
	node string
}

// sidecarName returns the name by which a run knows a sidecar on a node.
func sidecarName(node, sidecar string) string { return node + "/" + sidecar }

func (p placedSidecar) fullName() string { return sidecarName(p.node, p.Name) }

// placedSidecars lists the sidecars of all nodes.
func (s System) placedSidecars() (all []placedSidecar) {
	for _, sidecar := range s.Sidecars {
		nodes := sidecar.Nodes
		if len(nodes) == 0 {
			nodes = s.ownNodes()
		}
		for _, node := range nodes {
			all = append(all, placedSidecar{sidecar, node})
		}
	}
	return all
}

// findSidecar returns the sidecar with a name such as "a/proxy".
func (s System) findSidecar(name string) (_ placedSidecar, found bool) {
	for _, p := range s.placedSidecars() {
		if p.fullName() == name {
			return p, true
		}
	}
	return placedSidecar{}, false
}

// sidecarNames returns the names of the sidecars of all nodes.
func (s System) sidecarNames() (names []string) {
	for _, p := range s.placedSidecars() {
		names = append(names, p.fullName())
	}
	return names
}

// processes returns the names of the nodes, and then those of their sidecars.
func (s System) processes() []string { return slices.Concat(s.Nodes, s.sidecarNames()) }

// machineOf returns the node of a sidecar. It returns any other name as it is.
func (s System) machineOf(name string) string {
	if p, found := s.findSidecar(name); found {
		return p.node
	}
	return name
}

// withSidecars returns the sides of a partition, each with the sidecars of its nodes.
func (s System) withSidecars(sides [][]string) (all [][]string) {
	for _, nodes := range sides {
		side := slices.Clone(nodes)
		for _, p := range s.placedSidecars() {
			if slices.Contains(nodes, p.node) {
				side = append(side, p.fullName())
			}
		}
		all = append(all, side)
	}
	return all
}

// mainOf returns the program of a node or a sidecar.
func (s System) mainOf(name string) sim.Main {
	if p, found := s.findSidecar(name); found {
		return p.Main(p.node)
	}
	return s.Main(name)
}

// validateSidecars returns an error for a sidecar that is incomplete, or that conflicts with another.
func (s System) validateSidecars() error {
	if len(s.Sidecars) > 0 && s.Main == nil {
		return errors.New("System.Sidecars needs a system with a Main")
	}
	names := slices.Clone(s.Nodes)
	var withDNS []string // nodes
	for _, p := range s.placedSidecars() {
		switch {
		case p.Name == "" || strings.ContainsAny(p.Name, ", :"):
			return fmt.Errorf("System.Sidecars: the name %q must be a word without commas or colons, such as proxy", p.Name)
		case p.Main == nil:
			return fmt.Errorf("System.Sidecars: %s needs a Main", p.Name)
		case !slices.Contains(s.Nodes, p.node):
			return fmt.Errorf("System.Sidecars: %s: there is no node %q; there are %s", p.Name, p.node, strings.Join(s.Nodes, ", "))
		case slices.Contains(names, p.fullName()):
			return fmt.Errorf("System.Sidecars: two processes are called %s", p.fullName())
		case p.DNSPort != 0 && slices.Contains(withDNS, p.node):
			return fmt.Errorf("System.Sidecars: two sidecars of %s have a DNSPort, but a machine asks only one", p.node)
		}
		names = append(names, p.fullName())
		if p.DNSPort != 0 {
			withDNS = append(withDNS, p.node)
		}
	}
	return nil
}

// addSidecars adds the sidecars to the world, which has the nodes.
func (r *run) addSidecars() {
	for _, p := range r.system.placedSidecars() {
		r.nodes = append(r.nodes, health{Node: p.fullName()})
		sidecar := r.world.Node(p.node).AddSidecar(p.fullName(), r.system.Disk)
		if p.DNSPort != 0 {
			sidecar.Stack().SetDNSPort(p.DNSPort)
		}
	}
}
