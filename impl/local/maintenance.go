package local

import (
	"cmp"

	"tribune/impl/api"
)

const (
	nodeMaintenanceName    = "Node Maintenance Mode"
	serviceMaintenanceName = "Service Maintenance Mode"
	nodeMaintenanceNotes   = "Maintenance mode is enabled for this node, but no reason was provided. This is a " +
		"default message."
	serviceMaintenanceNotes = "Maintenance mode is enabled for this service, but no reason was provided. This is a " +
		"default message."
)

// ServiceMaintenance enables or disables maintenance mode for a service, by adding or removing a critical check.
func (s *State) ServiceMaintenance(id string, on bool, reason, token string) error {
	s.changeMu.Lock()
	defer s.changeMu.Unlock()
	if !s.hasService(id) {
		return errUnknownService(id)
	}
	return s.setMaintenance(on, api.CheckDefinition{
		CheckID: api.ServiceMaintenance + id, Name: serviceMaintenanceName, ServiceID: id,
		Notes: cmp.Or(reason, serviceMaintenanceNotes), Status: api.HealthCritical, Token: token,
	})
}

// NodeMaintenance enables or disables maintenance mode for all services of this agent, by adding or
// removing a critical node check.
func (s *State) NodeMaintenance(on bool, reason, token string) error {
	s.changeMu.Lock()
	defer s.changeMu.Unlock()
	return s.setMaintenance(on, api.CheckDefinition{
		CheckID: api.NodeMaintenanceID, Name: nodeMaintenanceName,
		Notes: cmp.Or(reason, nodeMaintenanceNotes), Status: api.HealthCritical, Token: token,
	})
}

// setMaintenance adds or removes a maintenance check.
func (s *State) setMaintenance(on bool, d api.CheckDefinition) error {
	s.mu.Lock()
	c := s.checks[d.CheckID]
	exists := c != nil && !c.deleted
	s.mu.Unlock()
	defer s.push()
	switch {
	case on && !exists:
		s.log.Info("maintenance mode enabled", "check", d.CheckID, "reason", d.Notes)
		if err := s.files.saveCheck(d); err != nil {
			return err
		}
		return s.putCheck(d, false)
	case !on && exists:
		s.log.Info("maintenance mode disabled", "check", d.CheckID)
		return s.removeCheck(d.CheckID)
	case !on:
		return s.files.deleteChecks(d.CheckID) // the check may still be on disk, and must not be loaded again
	}
	return nil
}
