package release

// Package scenarios/plan/earlier patches this file: it points the imports to the packages of an earlier revision, and sets
// Linked. Without that, the current release stands in for the earlier one.

import (
	"context"
	"log/slog"

	"tribune/impl/agent"
	"tribune/impl/api"
	"tribune/impl/config"
	"tribune/impl/consensus"
	"tribune/impl/fsm"
	"tribune/impl/local"
)

// Linked is the name of the earlier revision in this binary.
const Linked = "current"

type (
	linkedAgent      = agent.Agent
	linkedCoordinate = api.Coordinate
	linkedFSM        = fsm.FSM
	linkedLocal      = local.State
	linkedMember     = api.Member
	linkedRaft       = consensus.Node
)

func defaultLinkedConfig() *config.Config { return config.Default() }

func newLinkedAgent(ctx context.Context, c *config.Config, log *slog.Logger) (*agent.Agent, error) {
	return agent.New(ctx, c, log)
}
