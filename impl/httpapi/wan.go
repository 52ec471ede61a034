package httpapi

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"sync"

	"tribune/impl/api"
	"tribune/impl/request"
)

// WAN is the agent's view of other datacenters.
type WAN interface {
	// Datacenters lists the agent's own datacenter, then the others by distance.
	Datacenters(context.Context) ([]string, error)
	Members() []api.Member
	// Join joins the WAN pool. Its warnings name datacenters to or from which requests cannot be forwarded.
	Join(ctx context.Context, address string) (warnings []string, err error)
	ForceLeave(name string, prune bool) error
}

// noWAN stands in for a nil Config.WAN.
type noWAN struct{ agent Agent }

var errNoWAN = errors.New("WAN federation is disabled")

func (n noWAN) Datacenters(context.Context) ([]string, error) {
	return []string{n.agent.Identity().Datacenter}, nil
}
func (noWAN) Members() []api.Member                          { return nil }
func (noWAN) Join(context.Context, string) ([]string, error) { return nil, errNoWAN }
func (noWAN) ForceLeave(string, bool) error                  { return errNoWAN }

// joinWAN joins the WAN pool. On success the response is empty, as in Consul, unless there are warnings.
func joinWAN(w http.ResponseWriter, r *http.Request, pool WAN, address string) (any, error) {
	warnings, err := pool.Join(r.Context(), address)
	if len(warnings) == 0 {
		return respondEmpty(w, err)
	}
	return struct{ Warnings []string }{warnings}, err
}

// addRemoteUsage queries the datacenters that are missing from usage, and adds their results. As in Consul,
// it omits datacenters whose request fails.
func (s operatorAPI) addRemoteUsage(ctx context.Context, o api.QueryOptions, usage map[string]api.Usage) error {
	names, err := s.WAN.Datacenters(ctx)
	responses := make([]api.UsageResponse, len(names))
	var wg sync.WaitGroup
	for i, name := range names {
		if _, known := usage[name]; !known {
			remote := o
			remote.Datacenter, remote.MinQueryIndex = name, 0 // the index belongs to another datacenter
			wg.Go(func() { responses[i], _ = request.Usage().Do(ctx, s.backend, remote) })
		}
	}
	wg.Wait()
	for _, resp := range responses {
		maps.Copy(usage, resp.Usage)
	}
	return err
}
