package server

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"tribune/impl/gossip"
	"tribune/impl/request"
	"tribune/impl/rpc"
)

// A server that has lost its route to a datacenter sends its requests on a detour: through another server of its own
// datacenter, whose route is steady. It looks for such servers in the background, so a request for a dead datacenter
// neither waits for them nor reaches them. Client agents keep their server: moving them would move their local requests too.

const (
	detourInterval = time.Second // the pause between two searches for detours
	detourTimeout  = time.Second // the limit of one search
)

// detourTable maps a datacenter to the addresses of the servers through which this one reaches it.
type detourTable map[string][]string

// detours holds a server's detours, and their connections.
type detours struct {
	// client is not Server.client, since local watches depend on each server at which that has a blocking query.
	client *rpc.Client
	table  atomic.Pointer[detourTable] // the result of the latest search
}

func (s *Server) openDetours() {
	// No request waits for a silent server: it takes the next detour, or else this server's own route.
	alwaysWithdraw := func(context.Context, string) bool { return true }
	c := s.config
	s.detours.client = rpc.NewTLSClient(c.TLS, c.Datacenter).ForCluster(s.cluster.ID).WithFailover(alwaysWithdraw)
	s.detours.table.Store(&detourTable{})
}

// detoursFor returns the servers that c tries before this server's own route. WAN federation must be enabled.
func (s *Server) detoursFor(c *call) []string {
	if c.origin == fromDetour {
		return nil // two servers may each believe that the other has a route
	}
	if !s.wan.router.HasLost(c.Datacenter) {
		return nil // the table is a search behind a route that has just recovered
	}
	table := *s.detours.table.Load()
	return table[c.Datacenter]
}

// maintainDetours keeps the detours up to date until the server closes.
func (s *Server) maintainDetours() {
	if s.wan.err != nil {
		return
	}
	for {
		select {
		case <-s.ctx.Done():
			return
		case <-time.After(detourInterval):
		}
		found := s.findDetours()
		old := s.detours.table.Swap(&found)
		s.logDetours(*old, found)
	}
}

// findDetours returns the detours to the datacenters that this server has lost.
func (s *Server) findDetours() detourTable {
	lost := s.wan.router.Lost()
	// A watch stays on its detour after a recovery. Only further requests reveal in time that its server is silent.
	hasWatches := len(s.detours.client.Blocked()) > 0
	if len(lost) == 0 && !hasWatches {
		return nil
	}
	peers := slices.DeleteFunc(s.servers(), func(p gossip.Server) bool {
		return p.Status != gossip.StatusAlive || p.Name == s.config.NodeName
	})
	routes := make([][]string, len(peers))
	var wg sync.WaitGroup
	for i, p := range peers {
		wg.Go(func() { routes[i] = s.askForRoutes(p.Address) })
	}
	wg.Wait()

	found := detourTable{}
	for _, datacenter := range lost {
		for i, p := range peers {
			if slices.Contains(routes[i], datacenter) {
				found[datacenter] = append(found[datacenter], p.Address)
			}
		}
	}
	return found
}

// askForRoutes returns the datacenters to which the server at address offers a detour. It returns none if that server does
// not respond, or is of a release without detours.
func (s *Server) askForRoutes(address string) []string {
	ctx, cancel := context.WithTimeout(s.ctx, detourTimeout)
	defer cancel()
	var routes []string
	if err := wanRoutes().NewCall(&empty{}, &routes).Forward(ctx, s.detours.client, address, ""); err != nil {
		return nil
	}
	return routes
}

// logDetours logs the differences between the results of two searches.
func (s *Server) logDetours(old, found detourTable) {
	for _, datacenter := range slices.Sorted(maps.Keys(found)) {
		if !slices.Equal(old[datacenter], found[datacenter]) {
			s.log.Warn("this server has no route to a datacenter, so its requests take a detour",
				"datacenter", datacenter, "through", found[datacenter])
		}
	}
	for _, datacenter := range slices.Sorted(maps.Keys(old)) {
		if found[datacenter] == nil {
			s.log.Info("requests to a datacenter no longer take a detour", "datacenter", datacenter)
		}
	}
}

// wanRoutes lists the datacenters to which a server's own route is steady. Any other route could hold up requests that
// otherwise fail at once, and so delay a failover.
func wanRoutes() request.Method[empty, []string] { return peerMethod[empty, []string]("WAN.Routes") }

func (s *Server) steadyRoutes(context.Context, *call, empty) ([]string, error) {
	if s.wan.err != nil {
		return nil, nil
	}
	return s.wan.router.Steady(), nil
}
