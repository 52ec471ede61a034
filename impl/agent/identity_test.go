package agent_test

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"tribune/impl/config"
)

func TestAdvertisedAddress(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		for _, c := range []struct{ bind, advertise, want string }{
			{"0.0.0.0", "", "10.0.0.1"}, {"10.0.0.1", "", "10.0.0.1"}, {"0.0.0.0", "192.0.2.7", "192.0.2.7"},
		} {
			a := m.start(func(o *config.Config) { o.BindAddr, o.AdvertiseAddr = c.bind, c.advertise })
			if got := a.Advertise(); got != c.want {
				w.Errorf("bind %s, advertise %q: Advertise() = %s, want %s", c.bind, c.advertise, got, c.want)
			}
			w.close(a)
		}
	})
}

func TestAdvertisedAddressAmongSeveral(t *testing.T) {
	for _, c := range []struct{ bind, addresses, want string }{ // want is an address or a part of the error
		{"0.0.0.0", "2001:db8::1", "no IPv4 address to advertise: set bind_addr or advertise_addr"},
		{"0.0.0.0", "192.0.2.1 10.0.0.1 2001:db8::1", "10.0.0.1"},
		{"0.0.0.0", "192.0.2.1 2001:db8::1", "192.0.2.1"},
		{"0.0.0.0", "192.0.2.1 10.0.0.1 172.17.0.1",
			"several IPv4 addresses, [10.0.0.1 172.17.0.1]: choose one with bind_addr or advertise_addr"},
		{"0.0.0.0", "192.0.2.1 192.0.2.2", "several IPv4 addresses, [192.0.2.1 192.0.2.2]"},
		{"0.0.0.0", "203.0.113.5 100.101.2.3", "100.101.2.3"},
		{"0.0.0.0", "10.0.0.1 100.101.2.3", "10.0.0.1"},
		{"0.0.0.0", "10.0.0.1 172.17.0.1 100.101.2.3", "several IPv4 addresses, [10.0.0.1 172.17.0.1]"},
		{"::", "2001:db8:1::1 3fff::1 10.0.0.1", "3fff::1"},
		{"172.17.0.1", "10.0.0.1 172.17.0.1", "172.17.0.1"},
		{"::", "10.0.0.1", "no IPv6 address to advertise"},
		{"::", "10.0.0.1 fd00::1 2001:db8::1", "2001:db8::1"},
		{"::", "10.0.0.1 fd00::1", "fd00::1"},
		{"::", "2001:db8::1 2001:db8::2 10.0.0.1", "several IPv6 addresses, [2001:db8::1 2001:db8::2]"},
	} {
		t.Run("bind "+c.bind+" on "+c.addresses, func(t *testing.T) {
			inWorld(t, func(w world) {
				m := w.wrap(w.lab.Machine("m", strings.Fields(c.addresses)...), netip.Addr{})
				a, err := m.tryStart(func(o *config.Config) { o.BindAddr = c.bind })
				got := fmt.Sprint(err)
				if err == nil {
					got = a.Advertise()
					w.close(a)
				}
				wantsError := strings.Contains(c.want, " ")
				matches := got == c.want || wantsError && strings.Contains(got, c.want)
				if !matches {
					w.Errorf("bind %s on a machine with %s: Advertise() or error = %s, want %s",
						c.bind, c.addresses, got, c.want)
				}
				m.checkReleased()
			})
		})
	}
}
