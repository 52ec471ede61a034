package spec

// Tenants is the key of the group of clients that create, use and revoke ACL tokens. If a scenario has such clients,
// the agents enforce ACLs.
const Tenants = "tenants"

// Logins is the key of the group of clients that log in with JWTs. With them, too, the agents enforce ACLs.
const Logins = "logins"

// HasACLs reports whether the agents enforce ACLs.
func (s Scenario) HasACLs() bool {
	return s.Workload.Groups[Tenants] > 0 || s.Workload.Groups[Logins] > 0 || s.HasAudit(AuditAgentPermissions) ||
		s.HasAudit(AuditEqualQueries) || s.Stepwise.ACLs || s.Config != nil && s.Config.ACLs
}
