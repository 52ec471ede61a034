package format

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tribune/scenarios/cluster/siteconfig"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/faults"
)

// applications checks the section applications.
func (c *checker) applications() {
	s := c.scenario
	a := s.Applications
	if a == nil {
		return
	}
	if interval := a.CheckInterval.Duration; interval != 0 {
		const path = "applications.check_interval"
		c.durationBetween(path, interval, time.Second, maxDelay)
		if interval >= s.Recovery.Services.Duration {
			c.fail(path, "%s: after the faults the catalog must be right within %v, which needs a check in that time; "+
				"raise recovery.services above %v", path, s.Recovery.Services, interval)
		}
	}
	if ttl := a.SessionTTL.Duration; ttl != 0 {
		const path = "applications.session_ttl"
		if least := siteconfig.SessionTTLMin(*s); ttl < least {
			c.fail(path, "%s: the servers refuse a TTL of %v; raise it to %v, or lower session_ttl_min in config.servers",
				path, ttl, least)
		}
		c.durationBetween(path, ttl, time.Second, 24*time.Hour)
	}
	if a.LockDelay != nil {
		c.durationBetween("applications.lock_delay", a.LockDelay.Duration, 0, time.Minute)
	}
	c.failover(a.Failover)
}

func (c *checker) durationBetween(path string, d, low, high time.Duration) {
	if d < low || d > high {
		c.fail(path, "%s: %v is not between %v and %v", path, d, low, high)
	}
}

func (c *checker) failover(f spec.Failover) {
	const path = "applications.failover"
	s := c.scenario
	c.between(path+".nearest", f.Nearest, 0, spec.MaxDatacenters)
	if !s.FailsOver() {
		return
	}
	var others []string
	for dc := 1; dc < len(s.Datacenters); dc++ {
		others = append(others, spec.DatacenterName(dc))
	}
	if len(others) == 0 || s.Topology.Agents == 0 {
		c.fail(path, "%s needs client agents and further datacenters; set topology.agents and datacenters", path)
	}
	for i, name := range f.Datacenters {
		c.oneOf(fmt.Sprintf("%s.datacenters[%d]", path, i), name, others)
	}
}

// serviceFault checks a fault of the kind faults.ServiceDown.
func (c *checker) serviceFault(path string, f spec.Fault) {
	s := c.scenario
	withServices := append([]string{faults.Agent, faults.Agent + "s", spec.DatacenterName(0)}, s.AgentNames()...)
	for _, zone := range s.ZoneNames() {
		if len(s.InZone(zone, s.AgentNames())) > 0 {
			withServices = append(withServices, zone)
		}
	}
	for entry := range strings.SplitSeq(f.Target, ",") {
		entry = strings.TrimSpace(entry)
		isShare := strings.HasSuffix(entry, "%")
		if !isShare && !slices.Contains(withServices, entry) {
			c.fail(path+".target", "target: only client agents have services, and %s has none; name a1, agent, agents, "+
				"a share of them or a zone with some", entry)
		}
	}
}
