package deployments

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

// An outcome is a promise to which all cells are held. table_test.go checks a further one, which compares releases.
type outcome string

const (
	noHarm     outcome = "a cluster that works is not harmed"
	noLockout  outcome = "nobody is locked out"
	keepsData  outcome = "no data are lost or mixed"
	takesPlace outcome = "the event takes place"

	reportsDifferences outcome = "exactly the servers with other data are reported"
)

// A result is what has become of a cell.
type result struct {
	Violations []string
	// Flaws say why the cell has not ended well, although the outcomes may allow that.
	Flaws []string
	// AwaitsRecovery is set if the majority is lost, but an operator can still recover the data.
	AwaitsRecovery bool
	Log            []string
}

// isBetterThan reports whether r is a better ending than another.
func (r result) isBetterThan(other result) bool {
	onlyLostData := []string{lostData}
	switch {
	case len(r.Violations) > 0, len(other.Flaws) == 0:
		return false
	case slices.Equal(r.Flaws, onlyLostData):
		// An empty cluster that serves all agents is the best ending only if no data are left to recover.
		return !other.AwaitsRecovery && !slices.Equal(other.Flaws, onlyLostData)
	}
	return len(r.Flaws) == 0
}

func (o outcome) violation(format string, args ...any) string {
	return fmt.Sprintf("want that %s, but %s", o, fmt.Sprintf(format, args...))
}

func (s *site) violate(o outcome, format string, args ...any) {
	text := o.violation(format, args...)
	s.logf("VIOLATION: %s", text)
	s.result.Violations = append(s.result.Violations, text)
}

// checkHappened checks that an event has taken place. Only in a pair may the other event prevent it.
func (s *site) checkHappened(only step) {
	isAffected := func(m *machine) bool { return m.silentUntil > 0 || m.node.Starts() > 1 || !m.node.Running() }
	if !slices.ContainsFunc(s.machines, isAffected) {
		s.violate(takesPlace, "%s has affected no agent", only.Event)
	}
	for _, r := range s.recoveries {
		if !s.await(settleTime, func() bool { return r.result != nil }) {
			s.violate(takesPlace, "a recovery of %v has elected no leader", r.of)
		}
	}
}

// checkReturn checks that a working cluster takes back a voter that has lost its disk, wherever that server's retry_join leads.
func (s *site) checkReturn(m *machine) {
	isSettled := func() bool {
		isCalled := s.works(m.callers) && slices.Contains(m.callers.voters, m)
		return !isCalled || !m.node.Running() || s.serving(m) != nil
	}
	if !s.await(settleTime, isSettled) {
		s.violate(noLockout, "%s has not returned to %v, which calls it at its address", m.name, m.callers)
	}
}

// checkRuns checks that an agent has not ended by itself. One with data from before a recovery may.
func (s *site) checkRuns(m *machine) {
	if m.wanted && !m.node.Running() && s.successorOf(m.log) == nil {
		s.violate(noHarm, "%s has ended: %v", m.name, m.node.Err())
	}
}

// isDisturbed reports whether one of the servers has been ended or silent shortly before a time, or since.
func isDisturbed(servers []*machine, t time.Duration) bool {
	return slices.ContainsFunc(servers, func(m *machine) bool {
		if m == nil || !m.wanted {
			return true
		}
		last := max(m.stopped, m.silentUntil)
		return last > 0 && max(last, m.started) > t-time.Minute
	})
}

// lacksVoter is isDisturbed for the voters of a cluster, apart from except, which may be nil.
func (s *site) lacksVoter(c *cluster, except *machine, t time.Duration) bool {
	others := func() []*machine {
		if except == nil { // without would drop the voters that have no machine
			return c.voters
		}
		return without(c.voters, except)
	}
	if isDisturbed(others(), t) {
		return true
	}
	if c.leader != nil {
		s.readVoters(c, c.leader, aWhile) // a server may have got its vote after the last beat
	}
	return isDisturbed(others(), t)
}

// checkOutage checks that a cluster has had a reason for the beats that are missing.
func (s *site) checkOutage(c *cluster) {
	if c.serial == 0 || isDisturbed([]*machine{c.leader}, c.lastBeat) {
		return
	}
	if !s.lacksVoter(c, nil, c.lastBeat) {
		s.violate(noHarm, "%v has accepted no write for %v", c, s.world.Now()-c.lastBeat)
	}
}

// checkFailedQuery checks that a blocking query has had a reason to fail. A pause of its own agent is none.
func (s *site) checkFailedQuery(m *machine, r response) {
	c := m.heard.cluster
	restarts := !m.wanted || s.world.Now()-m.started < aWhile
	if c == nil || restarts || m.wasJustCutOff() {
		return
	}
	wasDown := m != c.leader && s.world.Now()-c.since < aWhile
	if !wasDown && !s.lacksVoter(c, m, s.world.Now()) {
		s.violate(noHarm, "a blocking query at %s has failed: %s", m.name, r.body)
	}
}

// successorOf returns the latest cluster by which the operator has replaced c in a recovery, or nil.
func (s *site) successorOf(c *cluster) *cluster {
	if c == nil {
		return nil
	}
	for _, later := range slices.Backward(s.clusters[c.number:]) {
		if later.recovery != nil && later.recovery.replaces && later.origin() == c.origin() {
			return later
		}
	}
	return nil
}

// origin returns the cluster from which c stems through any number of recoveries.
func (c *cluster) origin() *cluster {
	if c.recovery == nil {
		return c
	}
	return c.recovery.of.origin()
}

// checkChange checks that an agent may go from one cluster to another.
func (s *site) checkChange(m *machine, from, to *cluster) {
	if m.moving && s.leadsToCluster(m, to) {
		m.moving = false
		return
	}
	if m.settings.Server || from == nil {
		return
	}
	if m.left && len(m.settings.RetryJoin) == 0 {
		return // it goes where the operator's next join leads
	}
	if len(from.voters) == 1 && from.leader.leftAt > m.lastHeard {
		return // its only server has left it
	}
	leadsOnTo := func(former *cluster) bool {
		// With -dev a server has new data after each start, but to its agents it is still their cluster.
		hasRestarted := to.founder.settings.dev && former.founder == to.founder
		// If the agent has left a cluster for an unrelated one, any recovery ends that outage, even beside servers that run.
		isRevived := !s.works(former) && to.origin() == former.origin() && from.origin() != former.origin()
		isReplaced := hasRestarted || isRevived || s.successorOf(former) == to
		return former == to || former != from && isReplaced
	}
	returns := slices.ContainsFunc(m.past, leadsOnTo) && s.successorOf(to) != from
	earliestMove := s.world.Now() - 2*beatInterval
	if m.silentUntil > m.lastHeard && s.successorOf(from) == to {
		// The agent may have found the operator's recovery just before it fell silent, while the lost servers were down.
		earliestMove = min(earliestMove, m.lastHeard)
	}
	if s.workedSince(from, earliestMove) && !returns && !s.meetsLimitOfSecondCluster(m, from, to) {
		s.violate(noHarm, "%s has gone from %v to %v", m.name, from, to)
	}
	if strings.HasPrefix(to.founder.name, "spare") {
		s.violate(keepsData, "%s has followed a rehearsal", m.name)
	}
}

// meetsLimitOfSecondCluster reports whether a client agent is cut off from its cluster, while its own addresses lead to
// another. It cannot tell that from servers that have been recreated, so it moves.
// See "Keeping clusters apart" in docs/agent/cluster.md.
func (s *site) meetsLimitOfSecondCluster(m *machine, own, second *cluster) bool {
	if !m.wasJustCutOff() && !own.leader.wasJustCutOff() {
		return false
	}
	isSeed := slices.Contains(m.settings.RetryJoin, m.address())           // any cluster that contacts it counts
	shareGossip := own.founder.settings.dev && second.founder.settings.dev // so the same addresses lead to both
	return isSeed || shareGossip || s.leadsToCluster(m, second)
}

func (s *site) leadsToCluster(m *machine, c *cluster) bool {
	return slices.ContainsFunc(s.leadsTo(m), func(other *machine) bool { return other.heard.cluster == c })
}

// workedSince reports whether a cluster has worked from t until now. A recent beat does not show that by itself: the only
// server may have lost its disk since.
func (s *site) workedSince(c *cluster, t time.Duration) bool {
	return s.works(c) && c.since <= t && s.serverWithLog(c) != nil
}

// checkFounding checks that a server may create an empty cluster. With -dev it stays out of a cluster that keeps data.
func (s *site) checkFounding(m *machine) {
	if len(m.settings.RetryJoin) == 0 || m.settings.dev {
		return
	}
	const patience = 10 * time.Second // with a silent address; see "Choosing a cluster" in docs/reference/agent.md
	for _, other := range s.leadsTo(m) {
		if other.silentUntil > m.started+patience {
			continue
		}
		c := s.serving(other)
		if s.workedSince(c, m.started) && other.firstHeard < m.started && !other.busy {
			s.violate(keepsData, "%s has created a cluster, although its retry_join leads to %v", m.name, c)
			return
		}
	}
}

// unmet returns the outcomes that must hold in the end, and do not hold now.
func (s *site) unmet() (all []string) {
	for _, c := range s.clusters {
		switch {
		case s.works(c):
			all = append(all, s.compareVoters(c)...)
			all = append(all, s.sharedGossip(c)...)
		case s.successorOf(c) == nil && s.hasMajority(c):
			all = append(all, noHarm.violation("%v has a majority, and no leader", c))
		}
	}
	for _, m := range s.machines {
		if !m.node.Running() {
			continue
		}
		if fault := s.serviceFault(m); fault != "" {
			all = append(all, noLockout.violation("%s %s", m.name, fault))
		}
	}
	return all
}

// runsWithLog reports whether a machine, which may be nil, runs as a member of a cluster with that cluster's log.
func (m *machine) runsWithLog(c *cluster) bool {
	return m != nil && m.wanted && m.log == c && m.recovery == nil && !m.left
}

// serverWithLog returns a server that runs with the log of a cluster, or nil.
func (s *site) serverWithLog(c *cluster) *machine {
	for _, m := range s.machines {
		if m.runsWithLog(c) {
			return m
		}
	}
	return nil
}

// awaitsRecovery reports whether the only cluster so far has lost its majority, while a server still has its log.
func (s *site) awaitsRecovery() bool {
	if len(s.clusters) > 1 {
		return false
	}
	only := s.clusters[0]
	return s.serverWithLog(only) != nil && !s.hasMajority(only)
}

// hasMajority reports whether most voters of a cluster run with its log.
func (s *site) hasMajority(c *cluster) bool {
	witness := c.leader
	if witness != nil && witness.log == nil { // it has lost its disk
		witness = s.serverWithLog(c)
	}
	if witness != nil && witness.log == c && witness.recovery == nil {
		s.readVoters(c, witness, aWhile) // the group may have changed after the last beat
	}
	intact := 0
	for _, m := range c.voters {
		if m.runsWithLog(c) {
			intact++
		}
	}
	return intact > len(c.voters)/2
}

// compareVoters checks that the leader has all acknowledged keys, and that those who vote in its group have the same.
func (s *site) compareVoters(c *cluster) (all []string) {
	s.readVoters(c, c.leader, aWhile)
	want := s.keysAt(c.leader)
	if i := slices.IndexFunc(c.keys, func(key string) bool { return !slices.Contains(want, key) }); i >= 0 {
		all = append(all, keepsData.violation("%v has lost the key %s", c, c.keys[i]))
	}
	for _, m := range s.votersWithOtherKeys(c, want) {
		all = append(all, keepsData.violation("the voter %s has the keys %v, and its leader %v", m.name, s.keysAt(m), want))
	}
	return all
}

// votersWithOtherKeys returns the voters that a cluster serves, and whose own keys are not the given ones.
func (s *site) votersWithOtherKeys(c *cluster, keys []string) (found []*machine) {
	for _, m := range c.voters {
		if m != nil && s.serving(m) == c && !slices.Equal(s.keysAt(m), keys) {
			found = append(found, m)
		}
	}
	return found
}

// keysAt returns the keys of the beats that a server has itself.
func (s *site) keysAt(m *machine) (keys []string) {
	s.get(m, "/v1/kv/kept/?keys&stale").decode(&keys)
	return keys
}

// sharedGossip checks that no leader of another working cluster is alive in a cluster's gossip. If one is, the client
// agents alternate between the data of both, even if they happen to agree in the end.
func (s *site) sharedGossip(c *cluster) (all []string) {
	for _, other := range s.clusters {
		if !s.works(other) || other.leader == c.leader {
			continue
		}
		if c.leader.settings.dev && other.leader.settings.dev {
			continue // such agents accept each other whatever their IDs
		}
		var members []member
		s.get(c.leader, "/v1/agent/members").decode(&members)
		if !slices.Contains(members, member{c.leader.name, c.leader.address(), alive}) {
			return []string{noHarm.violation("the leader of %v is missing from its own members: %v", c, members)}
		}
		if slices.Contains(members, member{other.leader.name, other.leader.address(), alive}) {
			all = append(all, keepsData.violation("%v has the leader of %v in its gossip", c, other))
		}
	}
	return all
}

// serviceFault says what is wrong with the service that a running agent gets, or returns "".
func (s *site) serviceFault(m *machine) string {
	c := s.serving(m)
	if c == nil {
		return s.lockout(m)
	}
	isListed := strings.Contains(s.get(m, "/v1/health/service/web?passing").body, `"`+m.name+`"`)
	mustVote := m.settings.Server && s.hasThreeServers() && !m.settings.Bootstrap
	switch {
	case m.moving:
		return fmt.Sprintf("has not left %v", c)
	case !m.settings.Server && s.works(s.successorOf(c)) && m.sawRecovery:
		return fmt.Sprintf("has not followed the recovery of %v", c)
	case !isListed:
		return fmt.Sprintf("has no passing service in %v", c)
	case mustVote && !slices.Contains(c.voters, m):
		return fmt.Sprintf("has no vote in %v", c)
	}
	return ""
}

// lockout says why an agent that no cluster serves should be served, or returns "".
func (s *site) lockout(m *machine) string {
	own := m.heard.cluster
	var named *cluster
	for _, other := range s.leadsTo(m) {
		if c := s.serving(other); c != nil {
			named = c
		}
	}
	noLogs := !slices.ContainsFunc(s.servers, func(m *machine) bool { return m.log != nil })
	hasOtherLog := m.recovery != nil || m.log != nil && m.log != named
	if m.settings.Server && m.log == nil && m.refused { // it may have got a log too briefly for a beat
		var group []string
		hasOtherLog = s.get(m, "/v1/status/peers").decode(&group) && len(group) > 0
	}
	switch {
	case s.works(own) && named == nil && own.hasMovedAwayFrom(m):
		return "" // neither has an address of the other
	case s.works(own) && !m.left && m.recovery == nil:
		return fmt.Sprintf("is no longer served by its %v", own)
	case slices.Contains(s.servers, m) && !s.hasThreeServers() && !s.asksForRecovery(m):
		return "is the only server, and does not lead"
	case slices.Contains(s.servers, m) && noLogs && s.canForm():
		return "and the other new servers form no cluster"
	case named != nil && hasOtherLog && !m.refused:
		return fmt.Sprintf("stays out of %v without a word in its log", named)
	case hasOtherLog:
		return "" // only an operator may discard a server's data
	case named != nil && m.settings.Server && m.refused && s.gossipsWithOtherLog(m, named):
		return "" // the cluster must refuse a pool with that server; see "Choosing a cluster" in docs/reference/agent.md
	case named != nil:
		return fmt.Sprintf("is not served by %v, to which its addresses lead", named)
	case s.works(s.successorOf(own)) && !m.left:
		return fmt.Sprintf("has not followed the recovery of %v", own)
	}
	return ""
}

// A member is an entry of /v1/agent/members.
type member struct {
	Name, Addr string
	Status     int
}

const alive = 1

// gossipsWithOtherLog reports whether the members of m include a running server whose log is not that of c.
func (s *site) gossipsWithOtherLog(m *machine, c *cluster) bool {
	var members []member
	s.get(m, "/v1/agent/members").decode(&members)
	return slices.ContainsFunc(s.servers, func(other *machine) bool {
		hasOtherLog := other.node.Running() && other.log != nil && other.log != c
		return hasOtherLog && slices.Contains(members, member{other.name, other.address(), alive})
	})
}

// hasMovedAwayFrom reports whether the only server of a working cluster has left, which makes it forget its members, and
// has got a new address, both since it last served m.
func (c *cluster) hasMovedAwayFrom(m *machine) bool {
	hasLeft := len(c.voters) == 1 && c.leader.leftAt > m.lastHeard
	return hasLeft && c.leader.readdressedAt > m.lastHeard
}

// asksForRecovery reports whether a server has data but no majority, and its error names the operator's command. Only the
// operator knows that the other servers are lost, and not silent.
func (s *site) asksForRecovery(m *machine) bool {
	if m.log == nil || s.hasMajority(m.log) {
		return false
	}
	return strings.Contains(s.request(m, http.MethodGet, "/v1/kv/beat", "", aWhile).body, "tribune recover")
}

// canForm reports whether three empty servers have all that they need to create a cluster.
func (s *site) canForm() bool {
	isLost := func(m *machine) bool { return len(s.leadsTo(m)) == 0 }
	founds := s.servers[0].settings.Bootstrap || s.servers[0].settings.Expect == len(s.servers)
	return founds && !slices.ContainsFunc(s.servers[1:], isLost)
}

const lostData = "the data are lost"

// flaws says why the site is not well: then one cluster serves all its agents, with the data from before the events.
func (s *site) flaws() (all []string) {
	c := s.serving(s.clients[0])
	for _, m := range slices.Concat(s.servers, s.clients) {
		switch own := s.serving(m); {
		case own == nil:
			all = append(all, m.name+" is not served")
		case own != c:
			all = append(all, fmt.Sprintf("%s is in another cluster than %s", m.name, s.clients[0].name))
		}
	}
	if c != nil && c.origin() != s.clusters[0] {
		all = append(all, lostData)
	}
	return all
}
