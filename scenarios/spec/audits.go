package spec

import "slices"

// The audits that change the configuration of the agents.
const (
	AuditAgentPermissions = "agent-permissions" // enables ACLs
	AuditExternalServices = "external-services" // enables reap_critical_services
	AuditTranslation      = "translation"       // enables translate_wan_addrs
)

// HasAudit reports whether the scenario runs the named audit.
func (s Scenario) HasAudit(name string) bool { return slices.Contains(s.Workload.Audits, name) }
