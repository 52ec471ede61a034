package format

func (c *checker) acls() {
	a := c.scenario.Agent
	if a.ACLDownPolicy != "" {
		c.oneOf("agent.acl_down_policy", a.ACLDownPolicy, []string{"extend-cache", "deny"})
	}
}
