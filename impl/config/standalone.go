package config

import (
	"cmp"
	"slices"
	"strings"
)

// IsStandalone reports whether the setting standalone applies: the server bootstraps alone, and no setting speaks of other
// machines. A loopback address does not, since whoever sets one wants no open port. The addresses must have been expanded.
func (c *Config) IsStandalone() bool {
	bootstrapsAlone := c.Bootstrap || c.BootstrapExpect == 1
	if !c.Standalone || !bootstrapsAlone || c.Dev || c.explicit["bind_addr"] {
		return false
	}
	own := []string{c.SerfLAN, c.AdvertiseAddr, c.WAN.Bind, c.Tagged.WAN}
	for _, address := range slices.Concat(own, c.Join.Retry, c.WAN.Join.Retry) {
		if address != "" && mayNameOtherMachine(address) {
			return false
		}
	}
	return true
}

// bindStandalone binds a standalone server to loopback. If a setting has chosen a loopback address, it takes that one: a server
// also sends packets to the address that it advertises.
func (c *Config) bindStandalone() {
	if c.IsStandalone() {
		c.BindAddr = cmp.Or(c.AdvertiseAddr, c.SerfLAN, "127.0.0.1")
	}
}

// ServesOtherMachines reports whether the agent listens on an IP address other than loopback, apart from WAN gossip.
// The addresses must have been expanded.
func (c *Config) ServesOtherMachines() bool {
	isOpen := func(address string) bool { return !isLoopback(address) && !strings.HasPrefix(address, UnixPrefix) }
	for _, l := range c.listeners() {
		isEnabled := l.port >= 0
		if isEnabled && slices.ContainsFunc(strings.Fields(l.addresses), isOpen) {
			return true
		}
	}
	return false
}
