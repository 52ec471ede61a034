package spec

import "slices"

// Tenants is the key of the group of clients that create, use and revoke ACL tokens. If a scenario has such clients,
// the agents enforce ACLs, with the default policy deny. Tenants are spread over the datacenters, and those outside the
// first create local tokens.
const Tenants = "tenants"

// Logins is the key of the group of clients that log in with JWTs. With them, too, the agents enforce ACLs.
// They use only the first datacenter. With Agent.ACLBootstrap they need a tenant.
const Logins = "logins"

// HasACLs reports whether the agents enforce ACLs.
func (s Scenario) HasACLs() bool {
	return s.Workload.Groups[Tenants] > 0 || s.Workload.Groups[Logins] > 0 || s.HasAudit(AuditAgentPermissions) ||
		s.HasAudit(AuditEqualQueries) || s.Stepwise.ACLs || s.Config != nil && s.Config.ACLs
}

// AgentWithoutACLs returns the client agent that lacks acl.enabled although all other agents have it, or "".
// Tenants check that the servers authorize its requests, events and certificates.
func (s Scenario) AgentWithoutACLs() string {
	if !s.Agent.ACLDisabledAgent || s.Topology.Agents == 0 {
		return ""
	}
	return s.AgentNames()[s.Topology.Agents-1]
}

// ExceptAgentWithoutACLs returns the given agents but AgentWithoutACLs, for clients that need the ACL endpoints.
func (s Scenario) ExceptAgentWithoutACLs(agents []string) []string {
	i := slices.Index(agents, s.AgentWithoutACLs())
	if i < 0 {
		return agents
	}
	return slices.Concat(agents[:i], agents[i+1:])
}
