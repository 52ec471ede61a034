package nemesis

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"tribune/sim/casefile"
	"tribune/sim/simnet"
)

// The keys port and connections limit a partition or a reject to some flows, as the rule of a stateful firewall does.
// The rule also breaks the connections that exist. Checks and measures count such a link as degraded, and not as cut.

// Values of Fault.Connections.
const (
	Inbound  = "inbound"  // the connections that the target accepts
	Outbound = "outbound" // the connections that the target opens
)

// selectsFlows reports whether the fault leaves some connections on its links alone.
func (f Fault) selectsFlows() bool { return f.Port != "" || f.Connections != "" }

// port returns the number of a port, given its name or its digits.
func (c Topology) port(text string) (number uint16, ok bool) {
	if named, ok := c.Ports[strings.ReplaceAll(text, "-", "_")]; ok {
		return named, true
	}
	parsed, err := strconv.ParseUint(text, 10, 16)
	return uint16(parsed), err == nil && parsed > 0
}

// flows returns a function that reports whether an injection into the given nodes affects a flow.
func (s Injection) flows(c Topology, targets []string) func(simnet.Flow) bool {
	port, hasPort := c.port(s.Port)
	return func(f simnet.Flow) bool {
		switch {
		case hasPort && f.Port != port:
			return false
		case s.Connections == Inbound:
			return slices.Contains(targets, f.Acceptor)
		case s.Connections == Outbound:
			return slices.Contains(targets, f.Opener)
		}
		return true
	}
}

// port checks the key port.
func (c *checker) port() {
	port := c.fault.Port
	if _, ok := c.topology.port(port); ok || port == "" {
		return
	}
	valid := "a number from 1 to 65535"
	names := slices.Sorted(maps.Keys(c.topology.Ports))
	if len(names) > 0 {
		valid += ", or one of " + strings.Join(names, ", ")
	}
	c.fail("port", "port: %q is not %s%s", port, valid, casefile.DidYouMean(port, names))
}

// connections checks the key connections, which needs a target from whose side it is seen.
func (c *checker) connections() {
	f := c.fault
	if f.Connections == "" {
		return
	}
	c.oneOf("connections", "connections", f.Connections, []string{Inbound, Outbound})
	switch {
	case f.To != "":
		c.fail("connections", "connections: cannot be combined with 'to', which selects packets; name the other end in 'with'")
	case !f.surroundsTarget():
		c.fail("connections", "connections: only a partition of shape \"isolate\" or of a single link takes it")
	}
}

// surroundsTarget reports whether the fault affects both directions of links that end at its target.
func (f Fault) surroundsTarget() bool {
	isolates := f.Shape == "" || f.Shape == "isolate"
	return isolates && f.Groups == "" && f.To == ""
}

// describeFlows describes the flows of an injection that surrounds its target, such as "the inbound connections of n1 on
// port 80".
func (s Injection) describeFlows(loc location) string {
	what := strings.TrimSpace(s.Connections + " connections")
	where := loc.target
	if loc.single {
		where = loc.ends[0] + " with " + loc.ends[1]
	}
	return fmt.Sprintf("the %s of %s%s", what, where, s.limitSuffix())
}

// limitSuffix names the protocol and the port to which an injection is limited.
func (s Injection) limitSuffix() string {
	if s.Port == "" {
		return s.protocolSuffix()
	}
	return s.protocolSuffix() + " on port " + s.Port
}
