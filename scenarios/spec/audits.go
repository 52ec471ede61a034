package spec

import "slices"

// The audits that change the configuration of the agents.
const (
	AuditAgentPermissions = "agent-permissions" // enables ACLs
	AuditEqualQueries     = "equal-queries"     // enables ACLs
	AuditExternalServices = "external-services" // enables reap_critical_services
	AuditTranslation      = "translation"       // enables translate_wan_addrs
)

// HasAudit reports whether the scenario runs the named audit.
func (s Scenario) HasAudit(name string) bool {
	return slices.Contains(s.AuditNames(), currentAuditName(name))
}

// AuditNames returns Workload.Audits, with older names replaced by the current ones.
func (s Scenario) AuditNames() []string {
	var names []string
	for _, name := range s.Workload.Audits {
		names = append(names, currentAuditName(name))
	}
	return names
}

func currentAuditName(name string) string {
	if name == "agent-rights" { // as in the saved cases of release 0.1.0
		return AuditAgentPermissions
	}
	return name
}
