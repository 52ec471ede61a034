package format

import (
	"fmt"

	"tribune/netmodel"
	"tribune/scenarios/spec"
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
	keepDefault := func(path string, isZero bool) {
		if isZero && c.given(path) {
			s.Zeros = append(s.Zeros, path)
		}
	}
	keepDefault("network.latency", s.Network.Latency.Duration == 0)
	keepDefault("network.bandwidth", s.Network.Bandwidth == 0)
	keepDefault("disk.sync", s.Disk.Sync.Duration == 0)
	keepDefault("disk.write", s.Disk.Write.Duration == 0)
	keepDefault("recovery.members", s.Recovery.Members.Duration == 0)
	for i, dc := range s.Datacenters {
		keepDefault(fmt.Sprintf("datacenters[%d].servers", i), dc.Servers == 0)
	}
	refuse := func(path string, isZero bool) {
		if isZero && c.given(path) {
			c.fail(path, "%s is 0, which would not be checked: give a longer time, or leave the key out", path)
		}
	}
	refuse("checks.outage", s.Checks.Outage.Duration == 0)
	refuse("checks.behind", s.Checks.Behind.Duration == 0)
	c.readBaselines("faults", s.Faults)
	for i, b := range s.Branches {
		c.readBaselines(fmt.Sprintf("branches[%d].faults", i), b.Faults)
	}
}

// readBaselines marks the faults to which the file gives the strength 0. That is only for kinds that then change nothing:
// disk-slow, for example, would make syncs faster.
func (c *checker) readBaselines(path string, faults []spec.Fault) {
	for i := range faults {
		given := func(key string) bool { return c.given(fmt.Sprintf("%s[%d].%s", path, i, key)) }
		switch f := &faults[i]; f.Kind {
		case "loss":
			hasStrength := given("rate") || given("duplicate") || given("reorder")
			f.ZeroRate = hasStrength && f.Rate == 0 && f.Duplicate == 0 && f.Reorder == 0
		case "slow-link", "clock-jump":
			f.ZeroBy = f.By.Duration == 0 && given("by")
		}
	}
}
