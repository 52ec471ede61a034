package deployments

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/internal/testenv"
	"tribune/sim/simnet"
)

// checkReports checks that each leader's comparison of the servers names the voters that have other keys than it has, as
// after two histories have merged. If there are none, it must name no server.
func (s *site) checkReports() {
	for _, c := range s.clusters {
		var fault string
		isRight := func() bool { // a beat can fall between two reads of the keys
			fault = s.reportFault(c)
			return fault == ""
		}
		if !s.await(aWhile, isRight) {
			s.violate(reportsDifferences, "%s", fault)
		}
	}
}

// reportFault says what is wrong with the comparison of a cluster's servers, or returns "".
func (s *site) reportFault(c *cluster) string {
	if !s.works(c) {
		return ""
	}
	var report struct {
		Servers []struct{ Node, Status string }
	}
	response := s.request(c.leader, http.MethodGet, "/v1/operator/raft/verify", "", aWhile)
	response.decode(&report) // a failure names nobody
	var named []string
	for _, server := range report.Servers {
		if server.Status == "differs" || server.Status == "disputed" {
			named = append(named, server.Node)
		}
	}
	merged := s.votersWithOtherKeys(c, s.keysAt(c.leader))
	if len(merged) == 0 && len(named) > 0 {
		return fmt.Sprintf("all voters of %v have the same keys, and its leader reports %s", c, response.body)
	}
	for _, m := range merged {
		// If the leader is the one with the other history, the voters that differ from it are right.
		if !slices.Contains(named, m.name) && !slices.Contains(named, c.leader.name) {
			return fmt.Sprintf("%s has other keys than its leader, which reports %s", m.name, response.body)
		}
	}
	if len(merged) > 0 {
		s.logf("%s %v", reportedMerge, named)
	}
	return ""
}

// reportedMerge begins the line of the log which says that a comparison has found merged histories.
const reportedMerge = "the histories have merged, and the leader reports"

// restoreDiskAlone is like restoreDisk, but the server leads alone before it returns. That is a limit of the agent; see
// docs/agent/cluster.md. If both sides have elected their leader in the same term, their histories merge.
func restoreDiskAlone(s *site, m *machine) {
	if !s.await(time.Minute, s.hasGrown) {
		return
	}
	s.request(m, http.MethodPost, "/v1/operator/raft/transfer-leader", "", aWhile)
	time.Sleep(aWhile) // the new leader continues from the entries of its term that the server gets meanwhile
	m.kill()
	heal := s.world.Net().Add(simnet.Block("cut", func(p *simnet.Packet) bool {
		return p.From == m.name && s.owns(s.find(p.To, "")) || p.To == m.name && s.owns(s.find(p.From, ""))
	}))
	m.node.CloneDisk(m.backup)
	m.start()
	s.await(settleTime, func() bool { return s.put(m, "/v1/kv/kept/own", "") })
	const ownWrites = 300 // so that its log reaches the entries of the others' new term
	for i := range ownWrites {
		s.put(m, fmt.Sprint("/v1/kv/kept/own-", i), "")
	}
	time.Sleep(aWhile) // until it has stored its commit index
	m.kill()
	heal()
	time.Sleep(aWhile)
	m.start()
	time.Sleep(aWhile)
}

// TestLongMergedHistoriesAreReported provokes what restored-disk avoids. The data are then mixed, but not in silence.
func TestLongMergedHistoriesAreReported(t *testing.T) {
	testenv.Long(t)
	const seeds = 8 // with some, the terms differ, and the server stops
	c := cell{Layout: layout{firstBootstraps, joinAll}, Steps: []step{{Event: "restored-disk-alone", Target: firstServer}}}
	var r result
	for c.Seed = 1; c.Seed <= seeds; c.Seed++ {
		r = release{}.run(t, c)
		if slices.ContainsFunc(r.Violations, func(v string) bool { return strings.Contains(v, string(reportsDifferences)) }) {
			break
		}
		if slices.ContainsFunc(r.Log, func(line string) bool { return strings.HasSuffix(line, reportedMerge+" [s1]") }) {
			t.Logf("the histories merge with seed %d", c.Seed)
			return
		}
	}
	t.Errorf("%s has the violations %q, want merged histories and a report of s1 alone:\n%s", c.name(), r.Violations, strings.Join(r.Log, "\n"))
}
