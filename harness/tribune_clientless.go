package harness

import (
	"context"
	"fmt"

	"tribune/linearizability"
)

// withoutClients returns s with a stand-in for its clients, if it has a cluster and sets nothing that concerns clients. The
// stand-in's only operation succeeds while the process of a node runs.
func (s System) withoutClients() System {
	hasRequests := s.Workload != nil || len(s.Keys) > 0 || s.Generate != nil || s.Do != nil || len(s.Agree) > 0
	hasCheck := s.Anomalies != nil || s.Check != nil
	if !s.cluster.exists() || hasRequests || hasCheck {
		return s
	}
	s.clientless = true
	s.Generate = func(*Client) linearizability.Op { return linearizability.Op{Kind: "is-running"} }
	s.Do = func(_ context.Context, c *Client, _ *linearizability.Op) error {
		if !c.world.Node(c.At).Running() {
			return fmt.Errorf("no process runs on %s", c.At)
		}
		return nil
	}
	s.Check = func([]linearizability.Op) string { return "" }
	return s
}
