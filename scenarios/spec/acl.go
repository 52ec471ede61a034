package spec

// Tenants is the key of the group of clients that create, use and revoke ACL tokens. If a scenario has such clients,
// the agents enforce ACLs.
const Tenants = "tenants"

// HasACLs reports whether the agents enforce ACLs.
func (s Scenario) HasACLs() bool {
	return s.Workload.Groups[Tenants] > 0 || s.HasAudit(AuditAgentPermissions)
}
