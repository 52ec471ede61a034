package deployments

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"tribune/sim"
)

// A formation says how many servers there are, and how they create their cluster.
type formation string

const (
	oneServer       formation = "one"
	threeExpected   formation = "expect"    // all have bootstrap_expect = 3
	firstBootstraps formation = "bootstrap" // of three
	devServer       formation = "dev"
)

// A discovery says how the agents find each other.
type discovery string

const (
	joinAll    discovery = "all"   // retry_join names all servers
	joinFirst  discovery = "first" // the first server
	joinHost   discovery = "host"  // the first server's host name, which leads nowhere at that server itself
	joinName   discovery = "dns"   // a name that resolves to the current servers
	joinSeed   discovery = "seed"  // a client agent
	joinByHand discovery = "join"  // there is no retry_join, and an operator runs join
)

const (
	serversName = "servers.example"
	firstName   = "first.example"
	// ownNameAddress is what Debian's /etc/hosts gives for a machine's own name. An agent with -bind does not listen there.
	ownNameAddress = "127.0.1.1"
)

type layout struct {
	Formation formation
	Discovery discovery
}

func layouts() (all []layout) {
	for _, f := range []formation{oneServer, threeExpected, firstBootstraps, devServer} {
		for _, d := range []discovery{joinAll, joinFirst, joinHost, joinName, joinSeed, joinByHand} {
			l := layout{f, d}
			if l.hasThreeServers() || d != joinAll { // an only server is also the first
				all = append(all, l)
			}
		}
	}
	return all
}

func (l layout) hasThreeServers() bool {
	return l.Formation == threeExpected || l.Formation == firstBootstraps
}

func (l layout) growsFromOne() bool { return l.Formation == firstBootstraps }

func (l layout) keepsData() bool { return l.Formation != devServer }

func (l layout) usesDNS() bool { return l.Discovery == joinName }

// findsNewServers reports whether retry_join names no address of a server.
func (l layout) findsNewServers() bool { return l.Discovery == joinName || l.Discovery == joinSeed }

// A site is a layout that runs.
type site struct {
	layout
	observer
	world *sim.World

	machines []*machine // all, also those that events have added
	servers  []*machine // those that the layout should have now
	clients  []*machine

	recoveries []*recovery // those that replace a cluster

	addresses      int // how many have been given out
	failingLookups int // the number of events that keep serversName from resolving
	hostsVersion   int
}

// deploy starts the agents a second apart. With withBackup, the others wait for a backup of the first server.
func (s *site) deploy(withBackup bool) {
	switch s.Formation {
	case oneServer:
		s.servers = append(s.servers, s.add("s1", settings{Server: true, Expect: 1}))
	case devServer:
		s.servers = append(s.servers, s.add("s1", settings{Server: true, dev: true}))
	case threeExpected:
		for _, name := range []string{"s1", "s2", "s3"} {
			s.servers = append(s.servers, s.add(name, settings{Server: true, Expect: 3}))
		}
	case firstBootstraps:
		for _, name := range []string{"s1", "s2", "s3"} {
			s.servers = append(s.servers, s.add(name, settings{Server: true, Bootstrap: name == "s1"}))
		}
	}
	s.clients = []*machine{s.add("c1", settings{}), s.add("c2", settings{})}
	for _, m := range s.machines {
		m.settings.RetryJoin = s.retryJoin()
		m.start()
		if withBackup && m == s.servers[0] {
			s.backUpAlone(m)
		}
		time.Sleep(time.Second)
	}
	for _, m := range s.machines[1:] {
		s.introduce(m)
	}
}

// retryJoin returns the setting of a machine that is set up now.
func (s *site) retryJoin() []string {
	switch s.Discovery {
	case joinAll:
		return addressesOf(s.servers)
	case joinFirst:
		return addressesOf(s.servers[:1])
	case joinHost:
		return []string{firstName}
	case joinName:
		return []string{serversName}
	case joinSeed:
		return addressesOf(s.clients[:1])
	}
	return nil
}

// introduce runs join at an agent that is new or has left, if the layout has no retry_join.
func (s *site) introduce(m *machine) {
	if s.Discovery != joinByHand || !s.owns(m) {
		return
	}
	time.Sleep(time.Second)
	for _, server := range s.servers {
		if server != m && s.put(m, "/v1/agent/join/"+server.address(), "") {
			m.joined = []string{server.address()}
			return
		}
	}
}

// owns reports whether a machine is a part of the layout.
func (s *site) owns(m *machine) bool {
	return slices.Contains(s.servers, m) || slices.Contains(s.clients, m)
}

// leadsTo returns the other running agents that a machine's retry_join, or an operator's join, names.
func (s *site) leadsTo(m *machine) (found []*machine) {
	addresses := slices.Concat(m.settings.RetryJoin, m.joined)
	if slices.Contains(addresses, serversName) {
		addresses = addressesOf(s.servers)
	}
	if slices.Contains(addresses, firstName) {
		addresses = addressesOf(s.servers[:1])
	}
	for _, other := range s.machines {
		if other != m && other.node.Running() && slices.Contains(addresses, other.address()) {
			found = append(found, other)
		}
	}
	return found
}

func (s *site) unusedAddress() netip.Addr {
	s.addresses++
	return netip.AddrFrom4([4]byte{10, 0, 0, byte(s.addresses)})
}

// updateDNS makes the names of retry_join resolve to the current servers on all machines.
func (s *site) updateDNS() {
	s.hostsVersion++
	const minSize = 200
	for _, m := range s.machines {
		// Package net reads the file again only if its time or its size has changed.
		m.provide("/etc/hosts", fmt.Appendf(nil, "%-*s", minSize+s.hostsVersion, s.hostsFile(m)))
	}
}

func (s *site) hostsFile(m *machine) string {
	if s.failingLookups > 0 {
		return ""
	}
	if s.Discovery == joinHost {
		first := s.servers[0]
		if m == first {
			return fmt.Sprintln(ownNameAddress, firstName)
		}
		return fmt.Sprintln(first.address(), firstName)
	}
	var hosts strings.Builder
	for _, address := range addressesOf(s.servers) {
		fmt.Fprintln(&hosts, address, serversName)
	}
	return hosts.String()
}

func addressesOf(machines []*machine) (all []string) {
	for _, m := range machines {
		all = append(all, m.address())
	}
	return all
}
