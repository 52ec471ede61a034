package format

func (c *checker) acls() {
	a := c.scenario.Agent
	if a.ACLDownPolicy != "" {
		c.oneOf("agent.acl_down_policy", a.ACLDownPolicy, []string{"extend-cache", "deny"})
	}
	if a.ACLBootstrap && len(c.scenario.Datacenters) > 0 {
		c.fail("agent.acl_bootstrap", "agent.acl_bootstrap requires a single datacenter, since further ones need a "+
			"replication token from the start")
	}
}
