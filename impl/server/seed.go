package server

import (
	"net/netip"
	"slices"

	"tribune/impl/system"
)

// isOnlySeed reports whether retry_join names this server alone, given the gossip addresses to which it has resolved. Such
// a server has nobody to ask, so its cluster must find it.
func (c Config) isOnlySeed(resolved []string) bool {
	if c.Discovers { // a program finds only this server while the others are down
		return false
	}
	local, _ := system.Addrs() // after an error, the configured addresses remain
	isOther := func(target string) bool { return !c.LAN.isOwn(target, local) }
	return len(resolved) > 0 && !slices.ContainsFunc(resolved, isOther)
}

// isOwn reports whether target, an "IP:PORT", leads to this port. local are the addresses of the machine's interfaces.
func (a Addresses) isOwn(target string, local []netip.Addr) bool {
	to, err := netip.ParseAddrPort(target)
	if err != nil {
		return false
	}
	bind, _ := netip.ParseAddrPort(a.Bind) // the port is open, so it is valid
	if to == a.Advertise || to == bind {
		return true
	}
	if !bind.Addr().IsUnspecified() || to.Port() != bind.Port() {
		return false
	}
	return to.Addr().IsLoopback() || slices.Contains(local, to.Addr())
}
