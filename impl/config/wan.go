package config

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// WAN holds the settings for communicating with other datacenters.
type WAN struct {
	Port      int    // port for a server's WAN gossip; 0 or less: the server joins no other datacenter
	Bind      string // empty: BindAddr
	Join      Join
	Reconnect time.Duration // time after which a failed server is removed from the WAN pool; 0: the default
	Gossip    Gossip
	Translate bool // return the WAN addresses of nodes and services in other datacenters
}

func defaultWAN() WAN {
	return WAN{Port: 8302, Join: Join{Interval: 30 * time.Second}, Reconnect: 72 * time.Hour}
}

func wanSettings() []setting {
	return []setting{
		{"ports.serf_wan", "serf-wan-port", "for servers: port for gossip between datacenters; -1: none",
			func(c *Config) any { return &c.WAN.Port }},
		{"serf_wan", "serf-wan-bind", "address for gossip between datacenters; default: bind_addr",
			func(c *Config) any { return &c.WAN.Bind }},
		{"retry_join_wan", "retry-join-wan",
			"server of another datacenter to join at startup and after reconnect_timeout_wan, as in retry_join; may be repeated",
			func(c *Config) any { return &c.WAN.Join.Retry }},
		{"start_join_wan", "join-wan", "old name of retry_join_wan", func(c *Config) any { return &c.WAN.Join.Retry }},
		{"retry_interval_wan", "retry-interval-wan", "time between attempts to join another datacenter",
			func(c *Config) any { return &c.WAN.Join.Interval }},
		{"retry_max_wan", "retry-max-wan",
			"retries of a failed join before the server continues without other datacenters; 0: no limit",
			func(c *Config) any { return &c.WAN.Join.Max }},
		{"reconnect_timeout_wan", "", "time after which a failed server of the WAN pool is removed",
			func(c *Config) any { return &c.WAN.Reconnect }},
		{"translate_wan_addrs", "", "return the WAN addresses of nodes and services in other datacenters",
			func(c *Config) any { return &c.WAN.Translate }},
		{"serf_wan_allowed_cidrs", "serf-wan-allowed-cidrs",
			"network (CIDR) from which servers may join the WAN pool; may be repeated; default: all",
			func(c *Config) any { return &c.WAN.Gossip.Allowed }},
		{"gossip_wan.gossip_interval", "", "as in gossip_lan; default: 500ms",
			func(c *Config) any { return &c.WAN.Gossip.Timing.GossipInterval }},
		{"gossip_wan.gossip_nodes", "", "as in gossip_lan; default: 4",
			func(c *Config) any { return &c.WAN.Gossip.Timing.GossipNodes }},
		{"gossip_wan.probe_interval", "", "as in gossip_lan; default: 5s",
			func(c *Config) any { return &c.WAN.Gossip.Timing.ProbeInterval }},
		{"gossip_wan.probe_timeout", "", "as in gossip_lan; default: 3s",
			func(c *Config) any { return &c.WAN.Gossip.Timing.ProbeTimeout }},
		{"gossip_wan.retransmit_mult", "", "as in gossip_lan; default: 4",
			func(c *Config) any { return &c.WAN.Gossip.Timing.RetransmitMult }},
		{"gossip_wan.suspicion_mult", "", "as in gossip_lan; default: 6",
			func(c *Config) any { return &c.WAN.Gossip.Timing.SuspicionMult }},
	}
}

// expandWAN expands and checks the WAN settings. For compatibility with earlier releases, which ignore
// them, an invalid setting is not an error. A join entry is skipped with a warning if it is malformed or its
// template fails. A retry interval that is not positive gets its default. An error from checkWAN keeps the
// server out of the WAN pool.
func (c *Config) expandWAN() {
	w := &c.WAN
	if !c.Server || w.Port <= 0 {
		if len(w.Join.Retry) > 0 {
			c.Warnings = append(c.Warnings, "retry_join_wan has no effect: it needs a server with ports.serf_wan")
		}
		w.Port = -1
		return
	}
	var targets []string
	for _, item := range w.Join.Retry {
		words, err := c.expandJoin("retry_join_wan", item)
		if err != nil {
			c.Warnings = append(c.Warnings, fmt.Sprintf("retry_join_wan: skipping an entry: %v", err))
			continue
		}
		targets = append(targets, words...)
	}
	w.Join.Retry = targets
	if w.Join.Interval <= 0 {
		w.Join.Interval = defaultWAN().Join.Interval
	}
	if err := c.checkWAN(); err != nil {
		c.Warnings = append(c.Warnings, fmt.Sprintf("this server will not join other datacenters: %v", err))
		w.Port = -1
	}
}

// checkWAN expands c.WAN.Bind, and returns an error for the first invalid setting.
func (c *Config) checkWAN() error {
	w := &c.WAN
	words, err := c.expand("serf_wan", w.Bind)
	if err != nil {
		return err
	}
	if w.Bind = strings.Join(words, " "); w.Bind != "" {
		if err := (address{key: "serf_wan", target: &w.Bind}).validate(); err != nil {
			return fmt.Errorf("serf_wan: %w", err)
		}
	}
	for _, n := range w.Gossip.Allowed {
		if _, err := netip.ParsePrefix(n); err != nil {
			return fmt.Errorf("serf_wan_allowed_cidrs: %q is not a network such as 10.0.0.0/8", n)
		}
	}
	conflicts := func(l listener) bool { return l.port == w.Port && overlap(l.addresses, cmp.Or(w.Bind, c.BindAddr)) }
	switch t := w.Gossip.Timing; {
	case w.Port > 65535:
		return fmt.Errorf("ports.serf_wan: %d is not a port", w.Port)
	case w.Port == c.Ports.SerfLAN || w.Port == c.Ports.DNS || slices.ContainsFunc(c.listeners(), conflicts):
		return fmt.Errorf("ports.serf_wan: %d is already used by this agent", w.Port)
	case w.Reconnect < 0:
		return fmt.Errorf("reconnect_timeout_wan: %v is negative", w.Reconnect)
	case min(t.GossipInterval, t.ProbeInterval, t.ProbeTimeout) < 0 ||
		min(t.GossipNodes, t.RetransmitMult, t.SuspicionMult) < 0:
		return errors.New("gossip_wan: values must not be negative")
	}
	return nil
}
