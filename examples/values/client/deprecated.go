package client

import (
	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
)

// Deprecated: Use [Independent].
func Alone(nodes []string, main func(node string) sim.Main) harness.System {
	return Independent(nodes, main)
}

// Deprecated: Use [Generate].
func Draw(c *harness.Client) linearizability.Op { return Generate(c) }
