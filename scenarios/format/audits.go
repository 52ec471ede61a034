package format

import (
	"slices"

	"tribune/scenarios/workload"
)

// audits validates the names of the scenario's audits. The scenario must be long enough for them.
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
		if s.HasAudit(a.Name) {
			needed += a.MaxDuration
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
}
