package cluster

import (
	"log/slog"
	"time"

	"tribune/sim"
	"tribune/sim/launch/libraries"
	"tribune/sim/trace"
)

// BypassFirstJoins lets the first joins bypass gossip, if the scenario calls for that. It must precede Boot.
func (c *Cluster) BypassFirstJoins() {
	const lastReads = time.Second // members read the board in each round of gossip
	end := c.Plan.Scenario.BypassEnd()
	if end == 0 {
		return
	}
	board := libraries.NewBoard(c.NodeNames(c.Plan.MemberNames()))
	c.World.Attach(board)
	c.At(end-lastReads, board.Close)
	c.At(end, board.End)
	c.World.Observe(slog.LevelError, func(e trace.Event) {
		if e.Kind == trace.Fault && e.Text != sim.BranchText { // a branch may add an earlier fault
			board.End()
		}
	})
}
