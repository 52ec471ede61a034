package config

import (
	"cmp"
	"math"
	"slices"
)

// replaceZeros replaces zero by the default in the settings below, because generated files often list every key with
// its zero value. It also drops empty recursors, and gives negative limits the meaning that they have in Consul.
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
	setDefault(&c.Requests.Mode, d.Requests.Mode)
	setDefault(&c.DNS.RecursorTimeout, d.DNS.RecursorTimeout)
	setDefault(&c.DNS.RecursorStrategy, d.DNS.RecursorStrategy)
	if c.PortLimits.ConnsPerPeer <= 0 {
		c.PortLimits.ConnsPerPeer = math.MaxInt
	}
	c.Join.Max = max(c.Join.Max, 0)
	c.LogFile.Others = max(c.LogFile.Others, -1)
	c.DNS.Recursors = slices.DeleteFunc(c.DNS.Recursors, func(r string) bool { return r == "" })
}

func setDefault[T comparable](setting *T, value T) { *setting = cmp.Or(*setting, value) }
