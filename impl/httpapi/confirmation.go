package httpapi

import (
	"context"
	"net/http"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/request"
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
	if dc := datacenter(r.URL.Query()); dc != "" && dc != s.Agent.Identity().Datacenter {
		return s.remoteConfirmation(r.Context(), dc)
	}
	age := s.Contact.ConfirmationAge(r.Context())
	return api.Confirmation{Age: api.Duration(age)}, nil
}

// remoteConfirmation asks a server of another datacenter, about whose sessions the agent's own confirmation says nothing.
func (s *server) remoteConfirmation(ctx context.Context, dc string) (api.Confirmation, error) {
	sent := time.Now()
	age, err := request.Confirmation().Do(ctx, s.Backend, api.QueryOptions{Datacenter: dc})
	if err != nil {
		return api.Confirmation{}, err
	}
	return api.Confirmation{Age: api.Duration(age + time.Since(sent))}, nil
}
