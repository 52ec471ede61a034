package catalog

import (
	"tribune/impl/api"
	"tribune/impl/store"
)

// Effective marks the non-critical checks in found as critical if their node's serfHealth check is critical.
// The stored status and output become part of the new output.
func Effective(tx *store.Txn, found []api.HealthCheck) error {
	for i := range found {
		c := &found[i]
		if c.CheckID == api.SerfCheckID || c.Status == api.HealthCritical {
			continue
		}
		serf, err := first[api.HealthCheck](tx, checks, "id", c.Node, api.SerfCheckID)
		if err != nil {
			return err
		}
		if serf != nil && serf.Status == api.HealthCritical {
			c.Status, c.Output = api.HealthCritical, api.SerfFailedOutput+"; it was "+c.Status+": "+c.Output
		}
	}
	return nil
}
