package format

import (
	"fmt"

	"tribune/netmodel"
)

// given reports whether the file has a value at a path.
func (c *checker) given(path string) bool { return c.lines[path] != 0 }

// readZeros handles the keys for which a Scenario cannot tell 0 from a missing value.
func (c *checker) readZeros() {
	s := c.scenario
	if c.given("network.loss") && s.Network.Loss == 0 {
		// On a model without loss the network stays equal to the default, which some checks require.
		if model, err := netmodel.Named(s.Network.Model); err == nil && model.Link("s1", "s2").Loss != nil {
			s.Network.Lossless = true
		}
	}
	refuse := func(path string, isZero bool, without string) {
		if isZero && c.given(path) {
			c.fail(path, "%s: 0 is not possible; give a positive value, or omit the key for %s", path, without)
		}
	}
	refuse("network.latency", s.Network.Latency.Duration == 0, "the model's latency")
	refuse("network.bandwidth", s.Network.Bandwidth == 0, "the model's bandwidth")
	refuse("checks.outage", s.Checks.Outage.Duration == 0, "no limit")
	refuse("checks.behind", s.Checks.Behind.Duration == 0, "no limit")
	refuse("recovery.members", s.Recovery.Members.Duration == 0, "the default")
	for i := 1; i < len(s.Datacenters); i++ {
		refuse(fmt.Sprintf("datacenters[%d].servers", i), s.Datacenters[i].Servers == 0, "three servers")
	}
}
