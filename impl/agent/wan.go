package agent

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/config"
	"tribune/impl/gossip"
	"tribune/impl/request"
	"tribune/impl/server"
	"tribune/impl/server/wan"
)

// wanConfig returns a server's settings for the WAN pool, given its LAN address. The
// addresses in c must have been validated.
func wanConfig(c *config.Config, advertise netip.Addr) server.WANConfig {
	w := c.WAN
	if w.Port <= 0 {
		return server.WANConfig{}
	}
	if c.Tagged.WAN != "" {
		advertise = netip.MustParseAddr(c.Tagged.WAN)
	}
	settings := gossip.Settings{Reconnect: w.Reconnect, Rejoin: c.Join.Again, Timing: gossip.Timing(w.Gossip.Timing)}
	for _, network := range w.Gossip.Allowed {
		settings.Allowed = append(settings.Allowed, netip.MustParsePrefix(network))
	}
	return server.WANConfig{
		Bind:      netip.AddrPortFrom(netip.MustParseAddr(cmp.Or(w.Bind, c.BindAddr)), uint16(w.Port)),
		Advertise: netip.AddrPortFrom(advertise, uint16(w.Port)),
		Gossip:    settings,
	}
}

// retryJoinWAN joins the servers of retry_join_wan until a join succeeds and the pool includes another
// datacenter. Success alone is not enough, since the list often names the servers of this datacenter too.
// It gives up after retry_max_wan retries, if that is set. After a success it continues with rejoinWAN.
func (a *Agent) retryJoinWAN(s *server.Server) {
	j := a.config.WAN.Join
	isRemote := func(m api.Member) bool { return m.Tags["dc"] != a.config.Datacenter }
	for attempt := 1; ; attempt++ {
		switch err := a.joinWAN(s); {
		case err == nil && slices.ContainsFunc(s.MembersWAN(), isRemote):
			a.log.Info("joined the WAN pool")
			a.rejoinWAN(s)
			return
		case j.Max > 0 && attempt > j.Max:
			a.log.Error("could not join another datacenter; giving up (retry with `tribune join -wan`)",
				"attempts", attempt, "error", err)
			return
		case err != nil:
			a.log.Warn("could not join another datacenter, retrying", "in", j.Interval, "error", err)
		}
		select {
		case <-a.ctx.Done():
			return
		case <-time.After(j.Interval):
		}
	}
}

// joinWAN makes one attempt to join the servers of retry_join_wan.
func (a *Agent) joinWAN(s *server.Server) error {
	addresses, err := a.joinAddresses(a.config.WAN.Join.Retry)
	if err == nil {
		_, err = s.JoinWAN(a.ctx, addresses)
	}
	return err
}

// discoveryBackend returns the backend for service discovery, which translates WAN addresses if configured.
func (a *Agent) discoveryBackend() request.Backend {
	if a.config.WAN.Translate {
		return wan.Translator{Backend: a.backend, Datacenter: a.config.Datacenter}
	}
	return a.backend
}

// federation implements httpapi.WAN.
type federation struct {
	backend    request.Backend
	server     *server.Server // nil in a client agent
	datacenter string
}

func (a *Agent) federation() federation {
	return federation{a.backend, a.Server(), a.config.Datacenter}
}

func (f federation) Datacenters(ctx context.Context) ([]string, error) {
	names, err := request.Datacenters().Do(ctx, f.backend, api.QueryOptions{})
	if fault.Of(err) == fault.Invalid { // the server runs an older release without federation
		return []string{f.datacenter}, nil
	}
	return names, err
}

func (f federation) Members() []api.Member {
	if f.server == nil {
		return nil
	}
	members := f.server.MembersWAN()
	for i, m := range members {
		members[i] = gossip.ForConsul(m)
	}
	return members
}

func (f federation) Join(ctx context.Context, address string) (warnings []string, err error) {
	if f.server == nil {
		return nil, fault.New(fault.Internal, "Must be a server to join WAN cluster")
	}
	before := f.server.MembersWAN()
	warnings, err = f.server.JoinWAN(ctx, []string{address})
	if err == nil {
		err = f.server.VerifyJoinWAN(ctx, address, before)
	}
	if err != nil {
		return nil, err
	}
	return warnings, nil
}

func (f federation) ForceLeave(name string, prune bool) error {
	if f.server == nil {
		return fault.New(fault.Internal, "Must be a server to force-leave a node from the WAN cluster")
	}
	return f.server.ForceLeaveWAN(name, prune)
}

func (f federation) fire(ctx context.Context, r api.EventFireRequest) error {
	_, err := request.EventFire().Do(ctx, f.backend, r)
	return err
}
