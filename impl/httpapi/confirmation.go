package httpapi

import (
	"context"
	"net/http"
	"time"

	"tribune/impl/api"
	"tribune/impl/fault"
)

// Contact tells how recently an agent was in contact with its cluster.
type Contact interface {
	// ConfirmationAge returns how long ago the agent last reached a leader, or a majority that was electing one.
	ConfirmationAge(context.Context) time.Duration
}

func (s *server) statusConfirmation(_ http.ResponseWriter, r *http.Request) (any, error) {
	if s.Contact == nil {
		return nil, fault.New(fault.NotFound, "this agent does not track confirmations")
	}
	age := s.Contact.ConfirmationAge(r.Context())
	return api.Confirmation{Age: api.Duration(age)}, nil
}
