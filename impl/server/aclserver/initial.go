package aclserver

import (
	"context"
	"fmt"
	"time"

	"tribune/impl/api"
	"tribune/impl/fsm"
	"tribune/impl/fsm/aclstate"
)

// InitialToken is a token that is created once, together with the initial management token.
type InitialToken struct {
	Secret      string
	Description string
	Grants      api.ACLGrants
	Policies    []api.ACLPolicy // created first, for Grants to link to
}

// createInitialTokens creates the configured InitialTokens. It runs before the management token is created, so if
// this leader fails midway, the next leader calls it again. The state machine creates a token for each secret only
// once.
func (s *Service) createInitialTokens(ctx context.Context) error {
	for _, t := range s.config.InitialTokens {
		if aclstate.InitialTokenCreated(s.config.State.Read(), t.Secret) {
			continue
		}
		if err := s.commitBatch(ctx, aclstate.Batch{Policies: t.Policies}); err != nil {
			return err
		}
		command, err := aclstate.PrepareInitialToken(t.Secret, time.Now())
		if err != nil {
			return err
		}
		command.Token.Description, command.Token.ACLGrants = t.Description, t.Grants
		if _, _, err := s.config.Commit(ctx, nil, fsm.ACLBootstrapType, command); err != nil {
			return fmt.Errorf("create the initial token %q: %w", t.Description, err)
		}
	}
	return nil
}
