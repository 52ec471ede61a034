// Package health defines the rule that derives the status of an instance or a node from its checks.
// DNS and the web UI both use it.
package health

import "tribune/impl/api"

// Severity orders statuses: 0 is passing, 1 warning, and 2 critical. The catalog accepts any text as
// a status; an unknown one counts as critical.
func Severity(status string) int {
	switch status {
	case api.HealthPassing:
		return 0
	case api.HealthWarning:
		return 1
	}
	return 2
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
