package server

import (
	"net/netip"
	"testing"
)

func TestOwnAddresses(t *testing.T) {
	local := []netip.Addr{netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("fd00::1")}
	for _, c := range []struct {
		bind, target string
		want         bool
	}{
		{"10.0.0.1:8301", "192.0.2.1:9301", true}, // the advertised one
		{"10.0.0.1:8301", "10.0.0.1:8301", true},
		{"10.0.0.1:8301", "127.0.0.1:8301", false},
		{"10.0.0.1:8301", "[fd00::1]:8301", false},
		{"0.0.0.0:8301", "127.0.1.1:8301", true},
		{"0.0.0.0:8301", "10.0.0.1:8301", true},
		{"[::]:8301", "[fd00::1]:8301", true},
		{"0.0.0.0:8301", "10.0.0.1:8302", false},
		{"0.0.0.0:8301", "10.0.0.2:8301", false},
		{"0.0.0.0:8301", "10.0.0.1:gossip", false},
	} {
		port := Addresses{Bind: c.bind, Advertise: netip.MustParseAddrPort("192.0.2.1:9301")}
		if got := port.isOwn(c.target, local); got != c.want {
			t.Errorf("isOwn(%s) with bind address %s = %t, want %t", c.target, c.bind, got, c.want)
		}
	}
}

func TestOnlySeed(t *testing.T) {
	const self, other = "192.0.2.1:8301", "192.0.2.2:8301"
	for _, c := range []struct {
		resolved  []string
		discovers bool
		want      bool
	}{
		{[]string{self}, false, true},
		{[]string{self}, true, false},
		{[]string{self, other}, false, false},
		{nil, false, false},
	} {
		config := Config{LAN: Addresses{Bind: self, Advertise: netip.MustParseAddrPort(self)}, Discovers: c.discovers}
		if got := config.isOnlySeed(c.resolved); got != c.want {
			t.Errorf("isOnlySeed(%v) with Discovers %t = %t, want %t", c.resolved, c.discovers, got, c.want)
		}
	}
}
