package local

import (
	"slices"
	"time"

	"tribune/impl/api"
	"tribune/impl/api/names"
)

// A hurrier is a Probe whose first run can be brought forward. Hurry must not block.
type hurrier interface{ Hurry() }

// A source says where the status of a check comes from.
type source int

const (
	fromStart   source = iota // it is the initial status
	fromCatalog               // it has been inherited, and may be outdated
	fromProbe
)

// takeOver lets the checks inherit their results, the first time that the catalog has any. visible are the checks of this node
// that the agent's token may read.
func (s *syncer) takeOver(visible []api.HealthCheck) error {
	if !s.config.Takeover || s.tookOver {
		return nil
	}
	var stored []api.HealthCheck
	if s.config.StoredChecks != nil {
		var err error
		if stored, err = s.config.StoredChecks(); err != nil {
			return err
		}
	}
	results := map[key]api.HealthCheck{}
	for _, r := range slices.Concat(stored, visible) { // the leader's version wins
		results[keyOf(r.CheckID)] = r
	}
	if len(results) > 0 {
		s.tookOver = true
		s.inherit(results)
	}
	return nil
}

// inherit gives their results in the catalog, by check ID, to the periodic checks that have not run yet, and to the aliases.
// A check that had another owner there inherits nothing.
//
// So far the aliases have mirrored initial statuses, or have failed to read the catalog. They are restarted around the change, so
// that none reports such a result afterwards, and each reports a fresh one.
func (s *State) inherit(results map[key]api.HealthCheck) {
	s.changeMu.Lock()
	defer s.changeMu.Unlock()
	aliases := slices.DeleteFunc(s.allChecks(), func(c *check) bool { return c.Type != alias || c.probe == nil })
	for _, c := range aliases {
		c.probe.Stop()
	}
	s.copyResults(results)
	for _, c := range aliases {
		if err := s.startProbe(c); err != nil {
			s.UpdateCheck(c.CheckID, api.HealthCritical, err.Error())
		}
	}
}

func (s *State) copyResults(results map[key]api.HealthCheck) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range sorted(s.checks) {
		r, found := results[keyOf(c.CheckID)]
		if !found || !names.Equal(r.ServiceID, c.ServiceID) || !c.mayInherit() {
			continue
		}
		c.Status = r.Status
		c.Output = r.Output
		c.source = fromCatalog
		c.criticalSince = time.Time{} // an inherited status is no result
		c.verifyInherited()
	}
	s.notify()
}

// mayInherit reports whether the catalog knows more about a check than this agent does. The caller holds mu.
func (c *check) mayInherit() bool {
	if c.deleted {
		return false
	}
	awaitsFirstRun := c.definition.Interval > 0 && c.source == fromStart
	return awaitsFirstRun || c.Type == alias
}

// verifyInherited makes a check run soon if its status is inherited. Otherwise a service that has failed while the agent was down
// could pass for a whole interval. The caller holds mu.
func (c *check) verifyInherited() {
	if probe, ok := c.probe.(hurrier); ok && c.source == fromCatalog {
		probe.Hurry()
	}
}
