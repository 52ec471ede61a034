package aclserver

import (
	"context"
	"fmt"
	"sync"
	"time"

	"tribune/impl/fsm"
	"tribune/impl/fsm/aclstate"
)

const (
	maintenanceInterval = time.Second
	maxExpiredBatch     = 4096 // maximum number of expired tokens that one command deletes
)

// Lead does the leader's ACL work until ctx ends, if ACLs are enabled. It starts over after a restore, which may
// have removed built-in or replicated objects.
func (s *Service) Lead(ctx context.Context) {
	for s.config.Enabled && ctx.Err() == nil {
		restored := s.config.State.Abandoned()
		workCtx, cancel := context.WithCancel(ctx)
		var wg sync.WaitGroup
		wg.Go(func() { s.maintain(workCtx) })
		if s.Secondary() {
			wg.Go(func() { s.replicator.Run(workCtx) })
		}
		select {
		case <-ctx.Done():
		case <-restored:
		}
		cancel()
		wg.Wait()
	}
}

// maintain activates ACLs as soon as possible, and deletes expired tokens (in a secondary datacenter, only
// local ones). The state machine has no clock, so it accepts an expired token until it applies the deletion.
func (s *Service) maintain(ctx context.Context) {
	tick := time.NewTicker(maintenanceInterval)
	defer tick.Stop()
	lastLogged := ""
	for {
		err := s.Activate(ctx)
		if err == nil {
			expired := aclstate.Expired(s.config.State.Read(), time.Now(), s.Secondary(), maxExpiredBatch)
			err = s.commitBatch(ctx, aclstate.Batch{DeleteTokens: expired})
		}
		if err != nil && ctx.Err() == nil && err.Error() != lastLogged {
			lastLogged = err.Error()
			s.config.Logger.Warn("could not update the ACL system, retrying", "error", err)
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// Activate creates the missing built-in objects. If the configured initial management token was never created, it
// creates that and the other initial tokens. It does nothing if ACLs are disabled, or in a secondary datacenter.
func (s *Service) Activate(ctx context.Context) error {
	if !s.config.Enabled || s.Secondary() {
		return nil
	}
	s.activateMu.Lock() // a concurrent call could create the anonymous token again, undoing changes to it
	defer s.activateMu.Unlock()
	tx := s.config.State.Read()
	if err := s.commitBatch(ctx, aclstate.MissingBuiltins(tx, time.Now())); err != nil {
		return err
	}
	secret := s.config.InitialManagement
	if secret == "" || aclstate.InitialTokenCreated(tx, secret) {
		return nil
	}
	if err := s.createInitialTokens(ctx); err != nil {
		return err
	}
	command, err := aclstate.PrepareInitialToken(secret, time.Now())
	if err != nil {
		return err
	}
	if _, _, err := s.config.Commit(ctx, nil, fsm.ACLBootstrapType, command); err != nil {
		return fmt.Errorf("create acl.tokens.initial_management: %w", err)
	}
	s.config.Logger.Info("Bootstrapped ACL token from configuration", "description", command.Token.Description)
	return nil
}

// commitBatch commits a batch, unless it is empty or ctx has ended. The first ACL command in the log
// is such a batch, so until ACLs are active it first checks that all servers enforce them.
func (s *Service) commitBatch(ctx context.Context, b aclstate.Batch) error {
	if b.Len() == 0 || ctx.Err() != nil {
		return ctx.Err()
	}
	if !aclstate.Active(s.config.State.Read()) {
		if err := s.checkGroupEnforces(); err != nil {
			return err
		}
	}
	_, _, err := s.config.Commit(ctx, nil, fsm.ACLBatchType, b)
	return err
}
