package deployments

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"tribune/sim/simnet"
)

// A target selects the machine of an event.
type target string

const (
	firstServer target = "first"
	lastServer  target = "last"
	clientAgent target = "client" // with joinSeed, the one that all agents join
)

// An event is something that happens to ordinary deployments.
type event struct {
	name    string
	targets []target
	fits    func(layout) bool // nil: all layouts
	extent  extent
	happen  func(*site, *machine)
	// splits is set if the event can leave a server with another history than its cluster's. Releases before 0.5.0 let
	// it vote, which loses writes unless the two logs happen to agree. So their endings set no standard.
	splits bool
	// onlyRestarts is set if the target returns with its data and its address, and without having left.
	onlyRestarts bool
	// emptiesDisk is set if the event only reinstalls machines. With joinHost, the others would repeat joinFirst.
	emptiesDisk bool
	// needsBackup is set if the site must begin with one server, whose disk is copied before the others start.
	needsBackup bool
	// meetsLimit is set if the event breaks the outcomes, as the docs say. It is not in the table, but has a test of its own.
	meetsLimit bool
}

// An extent says on which machines an event works. Two events overlap only if they have no machine in common.
type extent int

const (
	onTarget extent = iota
	onServers
	onSite
)

const (
	shortWhile = 3 * time.Second
	aWhile     = 20 * time.Second
	longWhile  = 50 * time.Second // longer than agents wait for a cluster that is down
	// longSilence is longer than gossip needs to declare a member failed, and than any grace period after that.
	longSilence = 90 * time.Second
)

func events() []event {
	anyAgent := []target{firstServer, lastServer, clientAgent}
	aServer := []target{firstServer, lastServer}
	first := []target{firstServer}
	three := layout.hasThreeServers
	return []event{
		{name: "restart", targets: anyAgent, happen: restart, onlyRestarts: true},
		{name: "empty-disk", targets: anyAgent, happen: reinstall, emptiesDisk: true},
		{name: "empty-disks", targets: first, fits: three, extent: onServers, happen: reinstallInTurn, emptiesDisk: true},
		{name: "restored-disk", targets: first, fits: layout.growsFromOne, extent: onSite, happen: restoreDisk, needsBackup: true},
		{name: "restored-disk-alone", targets: first, extent: onSite, happen: restoreDiskAlone, needsBackup: true, meetsLimit: true},
		{name: "new-address", targets: anyAgent, happen: changeAddress},
		{name: "leave", targets: anyAgent, happen: leaveAndReturn},
		{name: "overlap", targets: aServer, happen: replaceWithOverlap((*machine).stop)},
		{name: "overlap-leave", targets: first, happen: replaceWithOverlap(func(m *machine) { m.leave() })},
		{name: "overlap-cut", targets: first, extent: onSite, happen: replaceWithOverlap(leaveAfter(cutOff))},
		{name: "overlap-pause", targets: first, extent: onSite, happen: replaceWithOverlap(leaveAfter(pause(longSilence)))},
		{name: "recreate", targets: first, fits: layout.findsNewServers, extent: onServers, happen: recreateServers},
		{name: "visitor", targets: first, happen: visit},
		{name: "pause", targets: anyAgent, happen: pause(aWhile)},
		{name: "long-pause", targets: anyAgent, happen: pause(longSilence)},
		{name: "cut", targets: anyAgent, happen: cutOff},
		{name: "lookups", targets: anyAgent, fits: layout.usesDNS, happen: reinstallWithoutDNS},
		{name: "power", targets: anyAgent, extent: onSite, happen: powerFailure(func(*machine) {}), onlyRestarts: true},
		{name: "power-empty", targets: first, fits: three, extent: onSite, happen: powerFailure((*machine).wipe), emptiesDisk: true},
		{name: "recovery", targets: aServer, fits: layout.keepsData, extent: onServers, happen: recoverByTheBook},
		{name: "recovery-of-two", targets: first, fits: three, extent: onServers, happen: recoverTheOthers},
		{name: "recovery-twice", targets: first, fits: three, extent: onServers, happen: recoverTwice, splits: true},
		{name: "peers-file", targets: aServer, fits: three, happen: restartWithPeersFile},
		{name: "recovery-of-one", targets: aServer, fits: three, happen: recoverBesideMajority, splits: true},
		{name: "rehearsal", targets: first, fits: layout.keepsData, happen: rehearse},
		{name: "lost-server", targets: aServer, fits: three, extent: onServers, happen: lostServersReturn(1), splits: true},
		{name: "lost-servers", targets: aServer, fits: three, extent: onServers, happen: lostServersReturn(2), splits: true},
		{name: "foreign-server", targets: anyAgent, happen: foreignServer},
		{name: "foreign-client", targets: first, happen: foreignClient},
		{name: "move", targets: []target{lastServer, clientAgent}, happen: moveAway},
	}
}

func eventNamed(name string) event {
	all := events()
	return all[slices.IndexFunc(all, func(e event) bool { return e.name == name })]
}

// perform lets an event happen as soon as no other one works on its machines.
func (s *site) perform(e event, t target) {
	for {
		m := s.machineOf(t)
		needed := []*machine{m}
		switch e.extent {
		case onServers:
			needed = slices.Clone(s.servers)
		case onSite:
			needed = slices.Concat(s.servers, s.clients)
		}
		if slices.ContainsFunc(needed, func(m *machine) bool { return m.busy }) {
			time.Sleep(time.Second)
			continue
		}
		for _, m := range needed {
			m.busy = true
		}
		s.logf("event %s, at %s", e.name, m.name)
		e.happen(s, m)
		for _, m := range needed {
			m.busy = false
		}
		return
	}
}

func (s *site) machineOf(t target) *machine {
	switch t {
	case firstServer:
		return s.servers[0]
	case lastServer:
		return s.servers[len(s.servers)-1]
	}
	return s.clients[0]
}

// addAnother sets up a machine whose name begins with a prefix.
func (s *site) addAnother(prefix string, c settings) *machine {
	return s.add(fmt.Sprint(prefix, len(s.machines)+1), c)
}

func without(machines []*machine, m *machine) []*machine {
	return slices.DeleteFunc(slices.Clone(machines), func(other *machine) bool { return other == m })
}

func restart(_ *site, m *machine) {
	m.kill()
	time.Sleep(shortWhile)
	m.start()
}

func reinstall(s *site, m *machine) {
	m.kill()
	m.wipe()
	time.Sleep(shortWhile)
	m.start()
	s.introduce(m)
}

// reinstallInTurn does not wait until a server has its data again.
func reinstallInTurn(s *site, _ *machine) {
	for _, m := range s.servers {
		reinstall(s, m)
	}
}

func changeAddress(_ *site, m *machine) {
	m.kill()
	m.readdress()
	time.Sleep(shortWhile)
	m.start()
}

func leaveAndReturn(s *site, m *machine) {
	if m.leave() {
		time.Sleep(shortWhile)
		m.start()
		s.introduce(m)
	}
}

// replaceWithOverlap starts the successor of a server, with the same role, before it retires that server.
func replaceWithOverlap(retire func(*machine)) func(*site, *machine) {
	return func(s *site, old *machine) {
		successor := s.addAnother("s", old.settings)
		successor.busy = true
		s.servers = slices.Insert(s.servers, slices.Index(s.servers, old)+1, successor)
		successor.settings.RetryJoin = s.retryJoin()
		successor.start()
		s.introduce(successor)
		time.Sleep(aWhile)
		if c := s.serving(successor); c != nil && c.founder == successor {
			// Only one of the two clusters is left in the end, so this is the time to see whether they mix.
			s.result.Violations = append(s.result.Violations, s.sharedGossip(c)...)
		}
		retire(old)
		old.losePower()
		s.servers = without(s.servers, old)
		s.updateDNS()
		s.await(time.Minute, func() bool { return s.serving(successor) != nil }) // as a rolling update does
		successor.busy = false
	}
}

// visit is a developer who runs agent -dev -join for a while.
func visit(s *site, m *machine) {
	visitor := s.addAnother("visitor", settings{Server: true, dev: true, RetryJoin: []string{m.address()}})
	visitor.start()
	time.Sleep(aWhile)
	visitor.losePower()
}

func pause(d time.Duration) func(*site, *machine) {
	return func(s *site, m *machine) {
		m.silentUntil = s.world.Now() + d
		resume := m.node.Pause()
		time.Sleep(d)
		resume()
	}
}

// cutOff separates a machine from the others of the layout. The observer and other clusters still reach it.
func cutOff(s *site, m *machine) {
	separates := func(a, b string) bool { return a == m.name && s.owns(s.find(b, "")) }
	heal := s.world.Net().Add(simnet.Block("cut", func(p *simnet.Packet) bool {
		return separates(p.From, p.To) || separates(p.To, p.From)
	}))
	m.silentUntil = s.world.Now() + longSilence
	m.cutUntil = m.silentUntil
	time.Sleep(longSilence)
	heal()
	s.logf("%s is no longer cut off", m.name)
	time.Sleep(aWhile) // the operator's next step needs the connections again
}

// leaveAfter retires a server that has first been silent. Its successor must not have taken it for lost.
func leaveAfter(silence func(*site, *machine)) func(*machine) {
	return func(m *machine) {
		silence(m.site, m)
		time.Sleep(aWhile)
		m.leave()
	}
}

// recreateServers replaces all servers at once by empty ones at new addresses, as a scheduler does with containers
// that have no volumes.
func recreateServers(s *site, _ *machine) {
	for _, m := range s.servers {
		m.kill()
		m.wipe()
		m.readdress()
	}
	time.Sleep(shortWhile)
	for _, m := range s.servers {
		m.start()
		time.Sleep(time.Second)
	}
}

func reinstallWithoutDNS(s *site, m *machine) {
	s.failingLookups++
	reinstall(s, m)
	time.Sleep(aWhile)
	s.failingLookups--
	s.updateDNS()
}

// powerFailure lets its target return first, then the client agents, and much later the other servers.
func powerFailure(damage func(*machine)) func(*site, *machine) {
	return func(s *site, first *machine) {
		for _, m := range slices.Concat(s.servers, s.clients) {
			m.losePower()
		}
		damage(first)
		time.Sleep(shortWhile)
		first.start()
		for _, m := range without(s.clients, first) {
			time.Sleep(time.Second)
			m.start()
		}
		time.Sleep(longWhile)
		for _, m := range without(s.servers, first) {
			time.Sleep(time.Second)
			m.start()
		}
	}
}

// startForeignCluster starts the only server of another cluster.
func (s *site) startForeignCluster() *machine {
	server := s.addAnother("foreign", settings{Server: true, Expect: 1})
	server.start()
	s.await(time.Minute, func() bool { return s.serving(server) != nil })
	return server
}

// takeAddress gives the address of a machine to a stopped one. Both start again.
func takeAddress(heir, m *machine) {
	m.kill()
	heir.node.SetAddrs([]netip.Addr{m.readdress()})
	m.start()
	time.Sleep(shortWhile)
	heir.start()
}

func foreignServer(s *site, m *machine) {
	stranger := s.startForeignCluster()
	stranger.stop()
	takeAddress(stranger, m)
}

func foreignClient(s *site, m *machine) {
	server := s.startForeignCluster()
	stranger := s.addAnother("foreign", settings{RetryJoin: []string{server.address()}})
	stranger.moving = true // the site must not take it
	takeAddress(stranger, m)
}

// moveAway moves an agent to another cluster as the runbook says. The agent has rejoin_after_leave.
func moveAway(s *site, m *machine) {
	server := s.startForeignCluster()
	if len(s.clients) == 1 || !m.leave() {
		return
	}
	if m.settings.Server {
		m.removeRaftData()
	}
	s.servers = without(s.servers, m)
	s.clients = without(s.clients, m)
	m.settings.Rejoin = true
	m.settings.RetryJoin = []string{server.address()}
	m.moving = true
	m.start()
	m.heard = beat{}
}
