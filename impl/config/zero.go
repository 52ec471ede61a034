package config

import (
	"cmp"
	"math"
	"slices"
	"strings"
)

// ignores reports whether a value, or an item of a list, counts as unset: it is empty text, which a template leaves for
// a variable without a value. Where empty text is the default, it is an ordinary value that overrides earlier ones.
func (s setting) ignores(value any) bool {
	if text, isText := value.(string); !isText || strings.TrimSpace(text) != "" || s.restrictsAccess() {
		return false
	}
	byDefault, isText := s.target(Default()).(*string)
	return !isText || *byDefault != ""
}

// restrictsAccess reports whether the default of a setting could expose what its author meant to protect.
func (s setting) restrictsAccess() bool {
	return slices.ContainsFunc([]string{
		"acl", "tls", "verify_", "encrypt", "auto_encrypt.tls", "datacenter", "bind_addr", "client_addr",
		"serf_lan_allowed", "serf_wan_allowed", "http_config.allow_", "http_config.block_",
	}, func(prefix string) bool { return strings.HasPrefix(s.key, prefix) })
}

// replaceZeros replaces zero by the default in the settings below, because generated files often list every key with
// its zero value. It also gives negative limits the meaning that they have in Consul.
func (c *Config) replaceZeros() {
	d := Default()
	setDefault(&c.Raft.Multiplier, d.Raft.Multiplier)
	setDefault(&c.Join.Interval, d.Join.Interval)
	setDefault(&c.ReconnectTimeout, d.ReconnectTimeout)
	setDefault(&c.RejoinAge, d.RejoinAge)
	setDefault(&c.Query.Default, d.Query.Default)
	setDefault(&c.Query.Max, d.Query.Max)
	setDefault(&c.SessionTTLMin, d.SessionTTLMin)
	setDefault(&c.KVMaxValueSize, d.KVMaxValueSize)
	setDefault(&c.Probing.OutputMaxSize, d.Probing.OutputMaxSize)
	setDefault(&c.RPC.Burst, d.RPC.Burst)
	setDefault(&c.RPC.Timeout, d.RPC.Timeout)
	setDefault(&c.PortLimits.Handshake, d.PortLimits.Handshake)
	setDefault(&c.DNS.RecursorTimeout, d.DNS.RecursorTimeout)
	c.Sizes = c.Sizes.WithDefaults()
	if c.PortLimits.ConnsPerPeer <= 0 {
		c.PortLimits.ConnsPerPeer = math.MaxInt
	}
	c.Join.Max = max(c.Join.Max, 0)
	c.LogFile.Others = max(c.LogFile.Others, -1)
	c.LogFile.Bytes = max(c.LogFile.Bytes, 0)
	c.LogFile.Age = max(c.LogFile.Age, 0)
}

func setDefault[T comparable](setting *T, value T) { *setting = cmp.Or(*setting, value) }
