package catalog

import (
	"tribune/impl/api"
	"tribune/impl/store"
)

// criticalTime returns the CriticalTime field for the check c, which replaces old (possibly nil) at an index.
func criticalTime(tx *store.Txn, index uint64, old *api.HealthCheck, c api.HealthCheck) api.CriticalTime {
	switch {
	case c.Status != api.HealthCritical || c.Definition.DeregisterCriticalServiceAfter <= 0:
		return api.CriticalTime{}
	case old != nil && old.CriticalTime.Since != 0 && keepsName(tx, old.ServiceID, c.ServiceID):
		return old.CriticalTime
	}
	return api.CriticalTime{Since: index}
}

// CriticalChecks lists the critical service checks that have a DeregisterCriticalServiceAfter.
func CriticalChecks(tx *store.Txn) ([]api.HealthCheck, error) {
	critical, err := all[api.HealthCheck](tx, checks, "state", api.HealthCritical)
	var found []api.HealthCheck
	for _, c := range critical {
		if c.CriticalTime.Since != 0 && c.ServiceID != "" {
			found = append(found, *c)
		}
	}
	return found, err
}

// RecordCriticalTimes records how long checks have been critical. If an update has Over set, it instead
// removes the check's service, at the given index. It ignores updates about a critical period that has
// ended. It returns the nodes that lost a service. An update without a removal wakes no watchers.
func RecordCriticalTimes(tx *store.Txn, index uint64, updates []api.CriticalTimeNote) (affected []string, err error) {
	var w Writer
	if err := w.RecordCriticalTimes(tx, index, updates); err != nil {
		return nil, err
	}
	return w.Affected, nil
}

// RecordCriticalTimes is like the function [RecordCriticalTimes].
func (w *Writer) RecordCriticalTimes(tx *store.Txn, index uint64, updates []api.CriticalTimeNote) error {
	for _, u := range updates {
		old, err := first[api.HealthCheck](tx, checks, "id", u.Node, u.CheckID)
		if err != nil {
			return err
		}
		if old == nil || old.ServiceID == "" || u.CriticalTime.Since == 0 ||
			old.CriticalTime.Since != u.CriticalTime.Since {
			continue
		}
		if u.Over {
			if err := w.Deregister(tx, index, api.DeregisterRequest{Node: u.Node, ServiceID: old.ServiceID}); err != nil {
				return err
			}
			continue
		}
		c := *old
		c.CriticalTime = u.CriticalTime
		if err := put(tx, 0, checks, &c); err != nil {
			return err
		}
	}
	return nil
}
