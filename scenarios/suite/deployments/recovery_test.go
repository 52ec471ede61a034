package deployments

import (
	"slices"
	"strings"
	"time"
)

// A recovery is a peers.json that the operator has given to servers.
type recovery struct {
	of     *cluster
	keys   []string // that all its servers have
	result *cluster // nil until one of the servers leads
	// replaces is set if the operator has stopped all servers first, so that the client agents must follow.
	replaces bool
}

type peersEntry struct {
	ID      string `json:"id"`
	Address string `json:"address"`
}

// writePeers gives a stopped server a peers.json with the current addresses of a group.
func (m *machine) writePeers(r *recovery, group ...*machine) {
	var entries []peersEntry
	for _, member := range group {
		id := member.node.Disk().Content("/data/node-id")
		entries = append(entries, peersEntry{strings.TrimSpace(string(id)), member.address() + ":8300"})
	}
	m.site.logf("%s gets a peers.json with %v", m.name, addressesOf(group))
	m.provideJSON("/data/raft/peers.json", entries)
	m.beginRecovery(r)
}

func (m *machine) beginRecovery(r *recovery) {
	if r.keys == nil || len(m.keys) < len(r.keys) {
		r.keys = m.keys
	}
	m.recovery = r
}

// haveOneLog reports whether all servers have the raft log of one cluster. After another event they may have nothing
// that can be recovered.
func haveOneLog(servers ...*machine) bool {
	return !slices.ContainsFunc(servers, func(m *machine) bool { return m.log == nil || m.log != servers[0].log })
}

// recoverWith stops all servers, and recovers the cluster on the survivors. It reports whether they have the data for that.
func (s *site) recoverWith(survivors ...*machine) bool {
	if !haveOneLog(survivors...) {
		return false
	}
	isKnown := slices.ContainsFunc(survivors, (*machine).hasKnownAddress)
	for _, m := range s.servers {
		m.losePower()
	}
	time.Sleep(shortWhile)
	r := &recovery{of: survivors[0].log, replaces: true}
	s.recoveries = append(s.recoveries, r)
	for _, m := range survivors {
		m.writePeers(r, survivors...)
		m.start()
	}
	time.Sleep(aWhile)
	for _, m := range s.clients {
		isNamed := slices.ContainsFunc(s.leadsTo(m), func(other *machine) bool { return slices.Contains(survivors, other) })
		canFind := isKnown || isNamed
		// The recovery of a cluster that a client agent has never had means nothing to that agent.
		isOwn := slices.ContainsFunc(m.past, func(c *cluster) bool { return c.origin() == r.of.origin() })
		m.sawRecovery = isOwn && canFind && !isDisturbed([]*machine{m}, s.world.Now())
	}
	return true
}

// hasKnownAddress reports whether gossip has had time to accept the machine's address. It refuses a new one until it has
// declared the former one failed.
func (m *machine) hasKnownAddress() bool {
	const detectionTime = 10 * time.Second
	return m.readdressedAt == 0 || m.site.world.Now()-m.readdressedAt > detectionTime
}

// returnEmpty starts a lost server as the runbook says.
func (s *site) returnEmpty(m *machine) {
	m.removeRaftData()
	m.settings.Bootstrap = false
	m.start()
	s.introduce(m)
}

func recoverByTheBook(s *site, survivor *machine) {
	if s.recoverWith(survivor) {
		for _, m := range without(s.servers, survivor) {
			s.returnEmpty(m)
		}
	}
}

// recoverTheOthers gives all survivors the same file, as Consul's documentation says.
func recoverTheOthers(s *site, lost *machine) {
	if s.recoverWith(without(s.servers, lost)...) {
		s.returnEmpty(lost)
	}
}

// recoverTwice recovers a server, loses it, and recovers another. Then the first returns with its data.
func recoverTwice(s *site, first *machine) {
	if !haveOneLog(s.servers...) {
		return
	}
	others := without(s.servers, first)
	s.recoverWith(first)
	s.recoverWith(others[0])
	time.Sleep(aWhile)
	first.start()
	for _, m := range others[1:] {
		s.returnEmpty(m)
	}
}

// lostServersReturn starts n lost servers with their old data after a recovery.
func lostServersReturn(n int) func(*site, *machine) {
	return func(s *site, survivor *machine) {
		if !s.recoverWith(survivor) {
			return
		}
		for i, m := range without(s.servers, survivor) {
			if i < n {
				m.start()
			} else {
				s.returnEmpty(m)
			}
		}
	}
}

// restartWithPeersFile is a start script that lists all servers.
func restartWithPeersFile(s *site, m *machine) {
	if haveOneLog(s.servers...) {
		m.stop()
		time.Sleep(shortWhile)
		m.writePeers(&recovery{of: m.log}, s.servers...)
		m.start()
	}
}

// recoverBesideMajority recovers one server although the others run.
func recoverBesideMajority(_ *site, m *machine) {
	if haveOneLog(m) {
		m.stop()
		m.run("recover", "-write", "/data")
		m.node.Wait()
		m.beginRecovery(&recovery{of: m.log})
		m.start()
	}
}

// rehearse recovers a copy of a server's disk on a spare machine without retry_join. The original is down for long.
func rehearse(s *site, original *machine) {
	if !haveOneLog(original) {
		return
	}
	original.stop()
	spare := s.addAnother("spare", settings{Server: true})
	spare.node.CloneDisk(original.node)
	spare.log = original.log
	spare.keys = original.keys
	spare.writePeers(&recovery{of: original.log}, spare)
	spare.start()
	time.Sleep(longWhile)
	original.start()
}
