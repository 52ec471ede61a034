package format

import (
	"slices"

	"tribune/scenarios/workload"
)

// audits validates the names of the scenario's audits.
func (c *checker) audits() {
	const key = "workload.audits"
	s := c.scenario
	if len(s.Workload.Audits) == 0 {
		return
	}
	var names []string
	for _, a := range workload.Audits() {
		names = append(names, a.Name)
	}
	given := s.AuditNames()
	for i, name := range given {
		c.oneOf(key, name, names)
		if slices.Index(given, name) < i {
			c.fail(key, "%s: %s is given twice", key, name)
		}
	}
}
