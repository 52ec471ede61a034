package server

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"tribune/impl/base/fault"
	"tribune/impl/consensus"
	"tribune/impl/fsm"
	"tribune/impl/fsm/aclstate"
)

// enqueueTimeout bounds a command's wait for a slot in raft's queue.
const enqueueTimeout = 30 * time.Second

// commit replicates and applies a command. It returns the index that clients see and the state machine's response.
// If that response is an error, it is returned as the error: the command was committed, but rejected when applied.
func (s *Server) commit(ctx context.Context, t fsm.Type, request any) (uint64, any, error) {
	return s.commitGuarded(ctx, nil, t, request)
}

// commitGuarded is like commit, but if token is not nil, the state machine checks its permissions. Every command
// enters the log here, and only if all servers can apply it.
func (s *Server) commitGuarded(ctx context.Context, token *aclstate.Token, t fsm.Type, request any) (uint64, any, error) {
	if err := cmp.Or(s.requireFeature(s.fsm.Needs(t)), s.checkZeroBytes(request)); err != nil {
		return 0, nil, err
	}
	command, err := s.fsm.Encode(t, request)
	if err == nil && token != nil {
		command, err = s.fsm.Encode(fsm.GuardedType, fsm.Guarded{
			Accessor: token.AccessorID, CreateIndex: token.CreateIndex,
			Datacenter: s.config.Datacenter, DefaultAllow: s.config.ACL.DefaultAllow, Command: command,
		})
	}
	if err != nil {
		return 0, nil, err
	}
	if err := s.spareLocks(ctx, t, request); err != nil {
		return 0, nil, err
	}
	if !s.commits.enter() {
		return 0, nil, fault.Wrap(fault.NotLeader, consensus.ErrNotLeader)
	}
	defer s.commits.leave()
	ctx, cancel := context.WithTimeout(ctx, enqueueTimeout)
	defer cancel()
	done := s.watchStall()
	started := time.Now()
	index, response, err := s.Raft().Apply(ctx, command)
	done()
	if err == nil {
		s.metrics.commands.Inc()
		s.metrics.commitTime.Took(time.Since(started))
	}
	switch {
	case errors.Is(err, consensus.ErrNotLeader):
		return 0, nil, fault.Wrap(fault.NotLeader, err)
	case errors.Is(err, consensus.ErrBacklog):
		return 0, nil, fault.Wrap(fault.Later, err)
	case errors.Is(err, raft.ErrEnqueueTimeout):
		return 0, nil, fault.Wrap(fault.Internal, err)
	case err != nil:
		return 0, nil, fault.Wrap(fault.Unknown, err)
	}
	if applyErr, ok := response.(error); ok {
		return 0, nil, applyErr
	}
	return s.fsm.StateIndex(index), response, nil
}

// spareLocks delays a command that takes a lock from its holder, until the timeout that an early election has skipped is over.
// The holder may still rely on a leader that only seemed gone; see package consensus.
func (s *Server) spareLocks(ctx context.Context, t fsm.Type, request any) error {
	rest := s.Raft().SkippedTimeout()
	if rest == 0 {
		return nil
	}
	if takesLock, err := s.fsm.TakesLock(t, request); !takesLock {
		return err
	}
	ended, leads := s.leads()
	if !leads {
		return fault.Wrap(fault.NotLeader, consensus.ErrNotLeader)
	}
	s.log.Info("a write would take a lock right after an early election, and waits", "for", rest.Round(time.Millisecond))
	select {
	case <-time.After(rest):
		return nil
	case <-ended:
		return fault.Wrap(fault.NotLeader, consensus.ErrNotLeader)
	case <-ctx.Done():
		return fault.Wrap(fault.Later, ctx.Err())
	}
}
