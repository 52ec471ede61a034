package deployments

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"tribune/sim"
)

// backUpAlone copies the disk of the first server once it has data. No other server may have started yet.
func (s *site) backUpAlone(first *machine) {
	if !s.await(settleTime, func() bool { return s.serving(first) != nil }) {
		s.violate(takesPlace, "%s does not lead alone", first.name)
		return
	}
	s.logf("%s is backed up", first.name)
	first.backup = s.world.AddNode(sim.NodeConfig{Name: "backup", Addrs: []netip.Addr{s.unusedAddress()}})
	first.backup.CloneDisk(first.node)
}

// restoreDisk sets a server back to the time when it was the only voter. It must catch up, and not elect itself.
//
// That is promised only while the others have a leader, and it gets a sign of them at once.
// See "Replacing a server" in docs/agent/cluster.md.
func restoreDisk(s *site, m *machine) {
	time.Sleep(aWhile) // until the observer has seen the effects of an earlier event
	if m.backup == nil || !s.await(time.Minute, s.hasGrown) {
		return
	}
	if s.leadsToCluster(m, s.clusters[0]) {
		m.losePower() // the leader's dials back off, so gossip tends to be the first sign of the others
	} else {
		m.kill() // the leader's call is the only sign
	}
	time.Sleep(aWhile)
	s.logf("%s is set back to its backup", m.name)
	m.node.CloneDisk(m.backup)
	m.start()
	time.Sleep(aWhile)
}

// hasGrown reports whether the first cluster has three voters, and serves them all.
func (s *site) hasGrown() bool {
	c := s.clusters[0]
	isAbsent := func(m *machine) bool { return m == nil || s.serving(m) != c }
	return len(c.voters) == 3 && !slices.ContainsFunc(c.voters, isAbsent)
}

// restartsOnlyServer reports whether nothing happens but that the only server returns with its data and its address.
func (s *site) restartsOnlyServer(steps []step) bool {
	if s.Formation != oneServer || len(steps) != 1 {
		return false
	}
	return steps[0].Target == firstServer && eventNamed(steps[0].Event).onlyRestarts
}

// bindSession gives a machine a healthy service, and a session that ends if the service's check is ever critical.
func (s *site) bindSession(m *machine) {
	const (
		service = `{"Name": "db", "Check": {"TCP": "127.0.0.1:8500", "Interval": "1m", "Status": "passing"}}`
		session = `{"Name": "bound", "ServiceChecks": [{"ID": "service:db"}]}`
	)
	if !s.put(m, "/v1/agent/service/register", service) || !s.put(m, "/v1/session/create", session) {
		s.violate(takesPlace, "%s has refused a service or its session", m.name)
	}
}

// checkBoundSession checks that the service and the session of bindSession have lasted.
func (s *site) checkBoundSession(m *machine) {
	if r := s.get(m, "/v1/health/service/db?passing"); !strings.Contains(r.body, `"service:db"`) {
		s.violate(noHarm, "the healthy service of %s does not pass: the instances are %s", m.name, r.body)
	}
	if r := s.get(m, "/v1/session/list"); !strings.Contains(r.body, `"bound"`) {
		s.violate(noHarm, "the session of a healthy service of %s has ended: the sessions are %s", m.name, r.body)
	}
}
