package wan

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"

	"tribune/impl/api"
	"tribune/impl/gossip"
	"tribune/impl/request"
)

// Tags with which a server advertises its WAN port in the LAN pool.
const (
	tagJoinPort    = "wan_join_port"
	tagJoinAddress = "wan_join_addr" // set only if the WAN port is bound to an address other than the LAN address
)

// Announce adds a server's WAN gossip port to its tags in the LAN pool. It also adds the port's bind address,
// unless that is unspecified or equals lan.
func Announce(tags map[string]string, bind netip.AddrPort, lan netip.Addr) {
	tags[tagJoinPort] = strconv.Itoa(int(bind.Port()))
	if ip := bind.Addr(); !ip.IsUnspecified() && ip != lan {
		tags[tagJoinAddress] = ip.String()
	}
}

const floodInterval = time.Minute // as in Consul

// floodJoin keeps the servers of this datacenter in one WAN pool, so that a single join between two
// datacenters connects all their servers.
func (r *Router) floodJoin() {
	for {
		r.reconcile()
		select {
		case <-r.ctx.Done():
			return
		case <-r.config.LAN.ServersChanged():
		case <-r.recovered:
		case <-time.After(floodInterval):
		}
	}
}

// reconcile joins servers that the LAN pool or a link's probes show to be alive but the WAN pool does not,
// and marks failed WAN members as left if they have left the LAN pool.
func (r *Router) reconcile() {
	var missing []string
	status := map[string]int{}
	for _, m := range r.config.Pool.Members() {
		status[m.Name] = m.Status
		s, _ := gossip.ServerOf(m, datacenterOf(m))
		if l := r.link(datacenterOf(m)); l != nil && m.Status == gossip.StatusFailed && l.current().server == s.Address {
			missing = append(missing, net.JoinHostPort(m.Addr, strconv.Itoa(int(m.Port))))
		}
	}
	for _, m := range r.config.LAN.Members() {
		name := MemberName(m.Name, r.config.Datacenter)
		switch port := m.Tags[tagJoinPort]; {
		case port == "":
		case m.Status == gossip.StatusAlive && status[name] != gossip.StatusAlive:
			missing = append(missing, net.JoinHostPort(cmp.Or(m.Tags[tagJoinAddress], m.Addr), port))
		case m.Status == gossip.StatusLeft && status[name] == gossip.StatusFailed:
			if err := r.config.Pool.Remove(name, false); err != nil {
				r.config.Logger.Warn("could not remove a server that left from the WAN pool", "server", name, "error", err)
			}
		}
	}
	if _, err := r.config.Pool.Join(r.ctx, missing); err != nil {
		r.config.Logger.Debug("could not join servers to the WAN pool", "error", err)
	}
}

// Join contacts servers of the WAN pool. A join needs only one connection in one direction, so Join
// then tries requests both ways, and returns a warning for each datacenter with live members if one direction
// is known to fail.
func (r *Router) Join(ctx context.Context, addresses []string) (warnings []string, err error) {
	if _, err := r.config.Pool.Join(ctx, addresses); err != nil {
		return nil, err
	}
	r.update()
	members := r.config.Pool.Members()
	all := r.Datacenters()
	warnings = make([]string, len(all))
	var wg sync.WaitGroup
	for i, dc := range all {
		alive := func(m api.Member) bool { return datacenterOf(m) == dc.Name && m.Status == gossip.StatusAlive }
		if l := r.link(dc.Name); l != nil && slices.ContainsFunc(members, alive) {
			wg.Go(func() { warnings[i] = l.diagnose(ctx) })
		}
	}
	wg.Wait()
	warnings = slices.DeleteFunc(warnings, func(w string) bool { return w == "" })
	for _, w := range warnings {
		r.config.Logger.Warn(w)
	}
	return warnings, nil
}

// diagnoseTimeout allows time for the other datacenter to discover this one, and for a round of probes.
const diagnoseTimeout = probeInterval + probeTimeout

// diagnose checks whether the link works both ways, retrying for diagnoseTimeout. It returns "" once it does,
// and otherwise a description of the last failure that it saw, if any.
func (l *link) diagnose(ctx context.Context) (problem string) {
	for deadline := time.Now().Add(diagnoseTimeout); time.Now().Before(deadline); time.Sleep(retryDelay) {
		s, err := l.await(ctx)
		if err != nil {
			break
		}
		if s.server == "" {
			problem = fmt.Sprintf("datacenter %s is in the WAN pool, but requests to it fail (%v): check "+
				"advertise_addr_wan on its servers, and that firewalls let this server reach their server port",
				l.datacenter, s.err)
			continue
		}
		switch p := l.probe(s.server); {
		case p.ReverseReachable:
			return ""
		case p.ReverseError != "":
			problem = l.describeOneWay(p.ReverseError)
		}
	}
	return problem
}

func (l *link) describeOneWay(cause string) string {
	return fmt.Sprintf("the link to datacenter %s works one way only: it cannot reach %s (%s). This server "+
		"advertises %s; set advertise_addr_wan to an address that %[1]s can reach, and open that port in firewalls",
		l.datacenter, l.localDC, cause, l.localAddr)
}

// HandleProbe responds to the probe of a server in another datacenter.
func (r *Router) HandleProbe(req request.ProbeRequest, hasLeader bool) request.ProbeResponse {
	resp := request.ProbeResponse{Datacenter: r.config.Datacenter, HasLeader: hasLeader}
	if l := r.link(req.From); l != nil {
		s := l.current()
		resp.ReverseReachable = s.server != ""
		if s.err != nil {
			resp.ReverseError = s.err.Error()
		}
	}
	return resp
}
