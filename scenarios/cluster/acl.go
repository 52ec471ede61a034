package cluster

import (
	"cmp"
	"time"

	"tribune/impl/config"
	"tribune/scenarios/spec"
)

// TokenTTL is the agents' acl.token_ttl. It is short, so that it expires many times in a run.
const TokenTTL = 3 * time.Second

// ManagementSecret returns the secret of the initial management token, or "" if there is none.
func (c *Cluster) ManagementSecret() string {
	if s := &c.Plan.Scenario; !s.HasACLs() || s.Agent.ACLBootstrap {
		return ""
	}
	return "5ec2e700-0000-4000-8000-000000000000"
}

// enableACLs configures access control if the scenario has it. Clients need not send a token: the default token is
// the management token or, with acl_bootstrap, the default policy is allow.
func (c *Cluster) enableACLs(s *config.Config) {
	scenario := &c.Plan.Scenario
	if !scenario.HasACLs() {
		return
	}
	s.Primary = spec.DatacenterName(0)
	s.ACL.KeyListPolicy = s.ACL.KeyListPolicy || scenario.Agent.ACLKeyList
	s.ACL.DownPolicy = cmp.Or(scenario.Agent.ACLDownPolicy, s.ACL.DownPolicy)
	secret := c.ManagementSecret()
	s.ACL.Tokens = config.ACLTokens{InitialManagement: secret, Default: secret, Replication: secret}
	if scenario.Config != nil {
		return // the rest is the operator's choice
	}
	s.ACL.Enabled = s.NodeName != scenario.AgentWithoutACLs()
	s.ACL.TokenReplication = true
	s.ACL.TokenTTL = TokenTTL
	if secret != "" {
		s.ACL.DefaultPolicy = "deny"
	}
}

// replicationWatches returns the number of watch channels that a server needs without any client: the
// leader of the primary datacenter serves one blocking query for each secondary datacenter.
func (c *Cluster) replicationWatches(server string) int {
	const perQuery = 7 // the token, its policy, the indexes of three ACL lists, the store and the leader's term
	if s := &c.Plan.Scenario; s.HasACLs() && len(s.Datacenters) > 0 && server == c.Leader() {
		return perQuery * (len(s.Datacenters) - 1)
	}
	return 0
}
