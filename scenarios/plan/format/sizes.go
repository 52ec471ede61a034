package format

import (
	"strings"

	"tribune/impl/config"
	"tribune/scenarios/spec"
)

// sizes validates agent.sizes by the agent's own rules.
func (c *checker) sizes() {
	s := c.scenario
	if s.Agent.Sizes == (spec.AgentSizes{}) {
		return
	}
	if err := config.ValidateSizes(config.Sizes(s.Agent.Sizes)); err != nil {
		c.fail("agent.sizes", "agent.sizes: %s", strings.ReplaceAll(err.Error(), "\n", "; "))
	}
}
