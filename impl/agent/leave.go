package agent

import (
	"context"
	"errors"
	"slices"

	"tribune/impl/acl/agenttoken"
	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/fsm/catalog"
	"tribune/impl/gossip"
)

// Leave implements httpapi.Agent. Unlike a signal, an operator's request can be refused.
func (a httpAgent) Leave(ctx context.Context) error {
	s := a.Server()
	if s == nil {
		return a.Agent.Leave(ctx)
	}
	if err := s.CheckLeave(ctx); err != nil {
		return err
	}
	if err := s.PromoteSuccessor(ctx); err != nil {
		return fault.New(fault.Internal, "refusing to leave: this is the only voter, and no successor can take over yet. "+
			"Try again when 'tribune operator raft list-peers' shows that one has caught up, or stop the successors. "+
			"The cause: %v", err)
	}
	return a.leaveWith(ctx, s.FinishLeave)
}

// leaveWith makes the agent leave by a method of its backend, unless it has left already.
func (a *Agent) leaveWith(ctx context.Context, leave func(context.Context) error) error {
	return a.leave.do(func() error {
		a.local.StopSync() // the leader removes the node from the catalog, and anti-entropy would restore it
		return leave(ctx)
	})
}

// ForceLeave implements httpapi.Agent. Gossip does not tell an agent of the members that failed before its start, so
// such a name is looked up in the catalog.
func (a httpAgent) ForceLeave(name string, prune bool) error {
	err := a.backend.ForceLeave(name, prune)
	if !errors.Is(err, gossip.ErrUnknownMember) {
		return err
	}
	node, checks, readErr := a.readNode(name)
	hadAgent := slices.ContainsFunc(checks, func(c api.HealthCheck) bool { return c.CheckID == api.SerfCheckID })
	if node == nil || node.Node != name || !hadAgent {
		return errors.Join(err, readErr)
	}
	return a.backend.ForceLeaveUnlisted(*node)
}

// readNode returns a node of the catalog, or nil, and its checks. A client agent sees what its agent token may read.
func (a *Agent) readNode(name string) (*api.Node, []api.HealthCheck, error) {
	if s := a.Server(); s != nil {
		tx := s.ReadState()
		node, err := catalog.Find(tx, name)
		if err != nil {
			return nil, nil, err
		}
		_, checks, err := catalog.ChecksOfNode(tx, nil, name)
		return node, checks, err
	}
	servers := a.withToken(agenttoken.Agent)
	found, err := servers.NodeServices(a.ctx, api.CatalogRequest{Node: name})
	if err != nil || found.Node == nil {
		return nil, nil, err
	}
	checks, err := servers.NodeChecks(a.ctx, api.CatalogRequest{Node: name})
	return found.Node, checks.Items, err
}
