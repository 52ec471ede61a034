// Package health defines the rule that derives the status of an instance or a node from its checks.
// DNS and the web UI both use it.
package health

import "tribune/impl/api"

// Severity orders statuses: 0 is passing, 1 warning, and 2 critical. The catalog accepts any text as
// a status; an unknown one counts as a warning: as in Consul, it is not passing, but only "critical" takes an
// instance out of DNS.
func Severity(status string) int {
	switch status {
	case api.HealthPassing:
		return 0
	case api.HealthCritical:
		return 2
	}
	return 1
}

// Worse returns the worse of two statuses, as passing, warning or critical.
func Worse(a, b string) string {
	return [...]string{api.HealthPassing, api.HealthWarning, api.HealthCritical}[max(Severity(a), Severity(b))]
}

// Worst returns the worst status of checks. It returns passing if there are none.
func Worst(checks []*api.HealthCheck) string {
	status := api.HealthPassing
	for _, c := range checks {
		status = Worse(status, c.Status)
	}
	return status
}

// AllPassing reports whether all checks are passing.
func AllPassing(checks []api.HealthCheck) bool {
	for i := range checks { // by index, to avoid copying each check
		if checks[i].Status != api.HealthPassing {
			return false
		}
	}
	return true
}
