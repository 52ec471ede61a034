package simnet

import (
	"fmt"
	"net/netip"
	"slices"
)

// UnusedAddr returns a private address that no host has and that it has not returned before, of the same IP version as
// like. The addresses begin at 172.16.0.1 and fd01::1.
func (n *Network) UnusedAddr(like netip.Addr) netip.Addr {
	n.mu.Lock()
	defer n.mu.Unlock()
	for {
		n.leases++
		high, middle, low := byte(n.leases>>16), byte(n.leases>>8), byte(n.leases)
		a := netip.AddrFrom4([4]byte{172, 16 + high, middle, low})
		if like.Is6() {
			a = netip.AddrFrom16([16]byte{0: 0xfd, 1: 1, 13: high, 14: middle, 15: low})
		}
		if n.byAddr[a] == nil {
			return a
		}
	}
}

// SetAddrs takes the host off the network, like Crash, and gives it other addresses. From then on, the packets of other
// hosts' streams go to the host that has their address, or are lost if none has. Packets in flight keep their way.
// SetAddrs panics if another host has one of the addresses.
func (s *Stack) SetAddrs(addrs []netip.Addr) {
	s.Crash()
	n := s.net
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, a := range s.addrs {
		delete(n.byAddr, a)
	}
	s.addrs = slices.Clone(addrs)
	n.claimAddrs(s)
	n.changes++

	nobody := newStack(n, s.name, nil)
	nobody.down = true
	for _, host := range n.hosts {
		for _, c := range host.conns {
			if slices.Contains(addrs, c.remote.Addr()) {
				c.peer = s
			} else if c.peer == s {
				c.peer = nobody
			}
		}
	}
}

// claimAddrs routes a host's addresses to it. The caller holds the lock.
func (n *Network) claimAddrs(s *Stack) {
	for _, a := range s.addrs {
		if n.byAddr[a] != nil {
			panic(fmt.Sprintf("simnet: %s and %s both have the address %s", s.name, n.byAddr[a].name, a))
		}
		n.byAddr[a] = s
	}
}

// SetHostname changes the name by which the host knows itself. That name resolves to the host, as Name still does.
func (s *Stack) SetHostname(name string) {
	n := s.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if s.hostname != s.name {
		delete(n.hosts, s.hostname)
	}
	s.hostname = name
	n.hosts[name] = s
	n.changes++
}

// Hostname returns the argument of the latest SetHostname, or else Name.
func (s *Stack) Hostname() string { return s.hostname }

// HideName makes this host's lookups of a name fail, until show is called.
func (s *Stack) HideName(name string) (show func()) {
	n := s.net
	n.mu.Lock()
	defer n.mu.Unlock()
	s.hidden = append(s.hidden, name)
	n.changes++
	return func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		i := slices.Index(s.hidden, name)
		s.hidden = slices.Delete(s.hidden, i, i+1)
		n.changes++
	}
}

// Hides reports whether HideName is in effect for a name.
func (s *Stack) Hides(name string) bool {
	s.net.mu.Lock()
	defer s.net.mu.Unlock()
	return slices.Contains(s.hidden, name)
}

// HostChanges returns how often a host of the network has changed its addresses or its name, or has hidden or shown a name.
func (s *Stack) HostChanges() int {
	s.net.mu.Lock()
	defer s.net.mu.Unlock()
	return s.net.changes
}
