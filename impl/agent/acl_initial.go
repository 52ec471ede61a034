package agent

import (
	"maps"
	"slices"

	"tribune/impl/api"
	"tribune/impl/config"
	"tribune/impl/server"
)

// initialTokens returns the tokens of acl.tokens.initial_dns and acl.tokens.initial_agents.
func initialTokens(c *config.Config) []server.InitialToken {
	var all []server.InitialToken
	if secret := c.InitialTokens.DNS; secret != "" {
		grants := api.ACLGrants{TemplatedPolicies: []api.ACLTemplatedPolicy{{TemplateName: "builtin/dns"}}}
		all = append(all, server.InitialToken{Secret: secret, Description: "DNS", Grants: grants})
	}
	for _, node := range slices.Sorted(maps.Keys(c.InitialTokens.Agents)) {
		t := server.InitialToken{Secret: c.InitialTokens.Agents[node], Description: "Agent " + node}
		if node == config.AnyNode {
			t.Policies = []api.ACLPolicy{{
				ID:    "6f1d0c52-7b0e-4a55-9c43-0d5a8e2b71f4", // fixed, so that a retry creates no duplicate
				Name:  "initial-agents",
				Rules: `node_prefix "" { policy = "write" }` + "\n" + `service_prefix "" { policy = "read" }`,
			}}
			t.Grants.Policies = []api.ACLLink{{ID: t.Policies[0].ID}}
		} else {
			t.Grants.NodeIdentities = []api.ACLNodeIdentity{{NodeName: node, Datacenter: c.Datacenter}}
		}
		all = append(all, t)
	}
	return all
}
