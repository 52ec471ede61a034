package state

import (
	"tribune/impl/agent"
	"tribune/sim/look"
)

// Deprecated: Use [Queries].
func Questions(a *agent.Agent) []look.Query { return Queries(a) }
