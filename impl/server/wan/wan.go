// Package wan connects a server with the servers of other datacenters.
//
// The servers of all datacenters form one gossip pool, in which each is named NODE.DATACENTER.
// Gossip reports which servers exist, but takes most of a minute to detect a network outage, and can be slow
// to detect its end. So a Router also keeps a link to each other datacenter, which it probes over
// the path that requests take.
package wan

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/base/wakeup"
	"tribune/impl/fsm/coordinate"
	"tribune/impl/gossip"
	"tribune/impl/request"
	"tribune/impl/rpc"
)

// Config holds the settings and dependencies of a Router.
type Config struct {
	Datacenter string
	Address    string       // address at which other datacenters reach this server's server port
	Pool       *gossip.Pool // the WAN pool; the Router reads its Changed channel
	LAN        *gossip.Pool // the Router reads its ServersChanged channel
	NewClient  func(datacenter string) *rpc.Client
	Logger     *slog.Logger
}

// Router sends requests to other datacenters.
type Router struct {
	config    Config
	recovered chan struct{} // signals that a datacenter has become reachable

	ctx  context.Context // ends when the router closes
	stop context.CancelFunc
	wg   sync.WaitGroup

	mu    sync.Mutex
	links map[string]*link // by datacenter
}

// Start returns a running router. The caller closes the WAN pool, and then the router.
func Start(c Config) *Router {
	r := &Router{config: c, recovered: make(chan struct{}, 1), links: map[string]*link{}}
	r.ctx, r.stop = context.WithCancel(context.Background())
	r.wg.Go(r.watchMembers)
	r.wg.Go(r.floodJoin)
	return r
}

// Close closes all links and cancels their requests.
func (r *Router) Close() {
	r.mu.Lock()
	r.stop() // under mu, so that update starts no link after this
	r.mu.Unlock()
	r.wg.Wait()
}

// MemberName returns the name of a server in the WAN pool.
func MemberName(node, datacenter string) string { return node + "." + datacenter }

func datacenterOf(m api.Member) string { return m.Tags["dc"] }

func (r *Router) watchMembers() {
	for {
		r.update()
		select {
		case <-r.ctx.Done():
			return
		case <-r.config.Pool.Changed():
		}
	}
}

// update creates, updates and stops links to match the WAN pool. Servers that gossip considers failed
// are included: the probes decide whether they respond.
func (r *Router) update() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ctx.Err() != nil {
		return
	}
	servers := map[string][]string{}
	for _, m := range r.config.Pool.Members() {
		dc := datacenterOf(m)
		if s, ok := gossip.ServerOf(m, dc); ok && dc != r.config.Datacenter && m.Status != gossip.StatusLeft {
			servers[dc] = append(servers[dc], s.Address)
		}
	}
	for dc, l := range r.links {
		if servers[dc] == nil {
			l.stop()
			delete(r.links, dc)
		}
	}
	for _, dc := range slices.Sorted(maps.Keys(servers)) {
		if l := r.links[dc]; l != nil {
			l.setServers(servers[dc])
			continue
		}
		l := newLink(r.ctx, r.config, dc, servers[dc], r.recovered)
		r.links[dc] = l
		r.wg.Go(l.run)
	}
}

// link returns the link to a datacenter, or nil if the datacenter is unknown.
func (r *Router) link(datacenter string) *link {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.links[datacenter]
}

// HasLost reports whether a datacenter is known, and has been unreachable for settleTime.
func (r *Router) HasLost(datacenter string) bool {
	l := r.link(datacenter)
	return l != nil && l.current().isLost()
}

// Lost lists the datacenters for which HasLost holds, sorted by name.
func (r *Router) Lost() []string { return r.datacentersWhere(state.isLost) }

// Steady lists the datacenters that have been reachable for settleTime and have a leader, sorted by name.
func (r *Router) Steady() []string { return r.datacentersWhere(state.isSteady) }

func (r *Router) datacentersWhere(holds func(state) bool) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var names []string
	for name, l := range r.links {
		if holds(l.current()) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// TextUnreachable is the prefix of the error for a known but unreachable datacenter. The wording is Consul's.
const TextUnreachable = "Remote DC has no server currently reachable"

const (
	retryDelay   = 200 * time.Millisecond
	retryTimeout = 4 * time.Second // measured from the first failure of an outage
)

// Forward calls send with a server of the datacenter of c, and retries while c may be retried and
// ctx has not ended. It gives up with an error of kind fault.Internal if a retry fails after retryTimeout, or as
// soon as the datacenter is found to be unknown or unreachable.
func (r *Router) Forward(ctx context.Context, c *request.Call,
	send func(client *rpc.Client, address string) error) error {
	l := r.link(c.Datacenter)
	if l == nil {
		return fault.New(fault.Internal, fault.TextNoPath)
	}
	var deadline time.Time
	for {
		s, err := l.await(ctx)
		if err != nil {
			return fault.New(fault.Internal, "%s: %w", TextUnreachable, err)
		}
		if s.server == "" {
			return fault.New(fault.Internal, TextUnreachable)
		}
		start := time.Now()
		err = send(l.requests, s.server)
		if !c.Retryable(err) || ctx.Err() != nil {
			return err
		}
		isOwed := c.TakeOwedAttempt()
		if deadline.IsZero() || c.BeginsOutage(time.Since(start)) {
			deadline = time.Now().Add(retryTimeout)
		} else if time.Now().After(deadline) && !isOwed {
			return fault.New(fault.Internal, "%s: %w", TextUnreachable, err)
		}
		wakeup.Send(l.wake)
		select {
		case <-ctx.Done():
			return err
		case <-time.After(retryDelay):
		}
	}
}

// Datacenter describes another datacenter as this server sees it.
type Datacenter struct {
	Name      string
	Reachable bool
	// RTT is the measured round-trip time. Until a probe has succeeded, it is an estimate from the coordinates,
	// or coordinate.Unknown.
	// Measurements are preferred because coordinates take minutes to converge, and cannot model indirect routes.
	RTT time.Duration
}

// Datacenters lists the other datacenters, nearest first.
func (r *Router) Datacenters() []Datacenter {
	r.mu.Lock()
	links := maps.Clone(r.links)
	r.mu.Unlock()
	var all []Datacenter
	for name, l := range links {
		s := l.current()
		if s.rtt == 0 {
			s.rtt = r.estimateRTT(name)
		}
		all = append(all, Datacenter{Name: name, Reachable: s.server != "", RTT: s.rtt})
	}
	slices.SortFunc(all, func(a, b Datacenter) int {
		return cmp.Or(cmp.Compare(a.RTT, b.RTT), cmp.Compare(a.Name, b.Name))
	})
	return all
}

// estimateRTT returns the median round-trip time to the servers of a datacenter, computed from their
// coordinates, or coordinate.Unknown if none has a coordinate.
func (r *Router) estimateRTT(datacenter string) time.Duration {
	local := []api.NodeCoordinate{{Coord: r.config.Pool.Coordinate()}}
	var rtts []time.Duration
	for _, s := range r.config.Pool.Servers(datacenter) {
		if c := r.config.Pool.CoordinateOf(s.Name); c != nil {
			rtts = append(rtts, coordinate.Distance(local, []api.NodeCoordinate{{Coord: c}}))
		}
	}
	if len(rtts) == 0 {
		return coordinate.Unknown
	}
	slices.Sort(rtts)
	return rtts[len(rtts)/2]
}

// Coordinates lists the WAN coordinates of the servers by datacenter. Servers that have left, or whose
// coordinate is unknown, are missing.
func (r *Router) Coordinates() []api.DatacenterCoordinates {
	byDC := map[string][]api.NodeCoordinate{}
	for _, m := range r.config.Pool.Members() {
		if c := r.config.Pool.CoordinateOf(m.Name); c != nil && m.Status != gossip.StatusLeft {
			dc := datacenterOf(m)
			byDC[dc] = append(byDC[dc], api.NodeCoordinate{Node: strings.TrimSuffix(m.Name, "."+dc), Coord: c})
		}
	}
	var all []api.DatacenterCoordinates
	for _, dc := range slices.Sorted(maps.Keys(byDC)) {
		all = append(all, api.DatacenterCoordinates{Datacenter: dc, AreaID: api.WANArea, Coordinates: byDC[dc]})
	}
	return all
}

// ForceLeave removes a member that is down; see gossip.Pool.Remove. The name of a datacenter stands for all its
// servers.
func (r *Router) ForceLeave(name string, prune bool) error {
	members := slices.DeleteFunc(r.config.Pool.Members(), func(m api.Member) bool {
		return m.Name != name && datacenterOf(m) != name
	})
	if len(members) == 0 {
		return fault.New(fault.Internal, "agent: No node found with name '%s'", name)
	}
	errs := make([]error, len(members))
	var wg sync.WaitGroup // each removal may wait for pings to time out
	for i, m := range members {
		wg.Go(func() { errs[i] = r.config.Pool.Remove(m.Name, prune) })
	}
	wg.Wait()
	r.update()
	return errors.Join(errs...)
}
