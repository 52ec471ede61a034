package format

import (
	"reflect"
	"slices"
	"time"

	"tribune/scenarios/spec"
	"tribune/scenarios/workload"
)

// audits validates the names and requirements of the scenario's audits. The scenario must be long enough for
// them, and must not conflict with them (see auditConflict).
func (c *checker) audits() {
	const key = "workload.audits"
	s := c.scenario
	if len(s.Workload.Audits) == 0 {
		return
	}
	var names []string
	needed := workload.AuditStart
	for _, a := range workload.Audits() {
		names = append(names, a.Name)
		if !s.HasAudit(a.Name) {
			continue
		}
		needed += a.MaxDuration
		if !a.Needs.Met(*s) {
			c.fail(key, "%s: %s requires %s", key, a.Name, a.Needs.Text)
		}
	}
	given := s.AuditNames()
	for i, name := range given {
		c.oneOf(key, name, names)
		if slices.Index(given, name) < i {
			c.fail(key, "%s: %s is given twice", key, name)
		}
	}
	if s.End() < needed {
		c.fail("duration", "duration: %v is too short for the audits, which may run until %v", s.End(), needed)
	}
	if conflict := auditConflict(*s); conflict != "" {
		c.fail(key, "%s: audits check exact times and results, so a scenario cannot also have %s", key, conflict)
	}
}

// auditConflict returns a part of the scenario that could disturb an audit or be disturbed by it, or "".
func auditConflict(s spec.Scenario) string {
	for _, f := range s.AllFaults() {
		if f.Kind != "clock-jump" || f.By.Abs() > time.Hour {
			return "faults other than clock jumps of up to 1h"
		}
	}
	defaults := spec.Defaults()
	// The clients of the other datacenters expect a cluster that no audit disturbs.
	onlyTranslation := slices.Equal(s.Workload.Audits, []string{spec.AuditTranslation})
	for _, part := range []struct {
		text string
		used bool
	}{
		{"storm: true", s.Storm},
		{"explore", !reflect.ValueOf(s.Explore).IsZero()},
		{"groups of clients", len(s.Workload.Groups) > 0},
		{"datacenters, unless translation is the only audit", len(s.Datacenters) > 0 && !onlyTranslation},
		{"workload.via: agents", s.Workload.Via != defaults.Workload.Via},
		{"checks.bounds", s.Checks.Bounds != ""},
		{"checks.stable_leader", s.Checks.Reigns != ""},
		{"agent.encryption", s.Agent.Encryption != ""},
		{"agent.acl_bootstrap", s.Agent.ACLBootstrap},
		{"agent.raft_multiplier", s.Agent.RaftMultiplier != defaults.Agent.RaftMultiplier},
		{"agent.mixed", s.Agent.Mixed},
		{"agent.discovery", s.Agent.Discovery},
		{"network", s.Network != defaults.Network},
		{"disk", s.Disk != defaults.Disk},
		{"clocks.rates", len(s.Clocks.Rates) > 0},
	} {
		if part.used {
			return part.text
		}
	}
	return ""
}
