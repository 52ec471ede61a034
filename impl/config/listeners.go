package config

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strings"
)

// listener is a TCP port that the agent opens on some addresses.
type listener struct {
	key       string
	port      int
	addresses string // separated by spaces
}

// listeners omits ports.serf_wan, which is validated with the other WAN settings.
func (c *Config) listeners() []listener {
	var all []listener
	if c.Server {
		all = append(all, listener{"ports.server", c.Ports.Server, c.BindAddr})
	}
	if c.ServesHTTPS() {
		all = append(all, listener{"ports.https", c.Ports.HTTPS, cmp.Or(c.Addresses.HTTPS, c.ClientAddr)})
	}
	return append(all,
		listener{"ports.serf_lan", c.Ports.SerfLAN, cmp.Or(c.SerfLAN, c.BindAddr)},
		listener{"ports.http", c.Ports.HTTP, cmp.Or(c.Addresses.HTTP, c.ClientAddr)},
		listener{"ports.dns", c.Ports.DNS, cmp.Or(c.Addresses.DNS, c.ClientAddr)},
	)
}

// validateListeners returns an error if two listeners need the same address and port, or the same Unix socket.
func (c *Config) validateListeners() error {
	all := c.listeners()
	for i, a := range all {
		for _, b := range all[i+1:] {
			if a.port > 0 && a.port == b.port && overlap(a.addresses, b.addresses) {
				return fmt.Errorf("%s and %s are both %d", a.key, b.key, a.port)
			}
		}
	}
	if !c.ServesHTTPS() || c.Ports.HTTP < 0 {
		return nil
	}
	for address := range strings.FieldsSeq(c.Addresses.HTTPS) {
		// The second listener would replace the socket of the first, without an error.
		if strings.HasPrefix(address, UnixPrefix) && slices.Contains(strings.Fields(c.Addresses.HTTP), address) {
			return fmt.Errorf("addresses.https and addresses.http both have %s", address)
		}
	}
	return nil
}

// overlap reports whether two lists have an IP address in common; a wildcard matches any address. It
// ignores templates and Unix sockets.
func overlap(a, b string) bool {
	for x := range strings.FieldsSeq(a) {
		for y := range strings.FieldsSeq(b) {
			p, q := net.ParseIP(x), net.ParseIP(y)
			if p != nil && q != nil && (p.Equal(q) || p.IsUnspecified() || q.IsUnspecified()) {
				return true
			}
		}
	}
	return false
}
