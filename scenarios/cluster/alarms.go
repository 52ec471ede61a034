package cluster

import (
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"tribune/scenarios/spec/invariant"
	"tribune/sim/trace"
)

// The leader compares the servers' data by itself, and logs what it finds. An operator then empties a disk, so each such
// alarm must be one that the simulator's own comparison (replicas.go) confirms.

// alarmLine matches an alarm. It names either one server that differs, or all servers of a dispute.
var alarmLine = regexp.MustCompile(`holds different data.* (server|servers)=(\S+) (.*)`)

// roundLine matches the line that a leader logs after each round of comparisons.
var roundLine = regexp.MustCompile(`^DEBUG compared the servers' data.* servers=(\d+) skipped=(\d+)`)

// An alarm is a leader's report that a server holds different data.
type alarm struct {
	at         time.Duration
	leader     string   // its machine
	nodes      []string // the node names that it has reported
	isDisputed bool
	details    string // the index and the tables
}

// watchAlarms makes the monitor note the alarms.
func (m *Monitor) watchAlarms() {
	m.cluster.World.Observe(slog.LevelError, func(e trace.Event) {
		if e.Kind == trace.Log && strings.HasPrefix(e.Text, slog.LevelError.String()) {
			m.noteAlarm(e)
		}
	})
}

// watchRounds makes the monitor note when each round ends, if the scenario asks for frequent ones. The absence of an alarm
// means nothing without them.
func (m *Monitor) watchRounds() {
	if m.cluster.Plan.Scenario.Agent.VerifyInterval.Duration == 0 {
		return // observing debug lines has a cost
	}
	m.cluster.World.Observe(slog.LevelDebug, func(e trace.Event) {
		if e.Kind == trace.Log && comparesServers(e.Text) {
			m.comparisons = append(m.comparisons, e.At)
		}
	})
}

// Comparisons returns how often a leader has compared the data of two or more servers before the given time.
func (m *Monitor) Comparisons(before time.Duration) int {
	n, _ := slices.BinarySearch(m.comparisons, before)
	return n
}

// comparesServers reports whether a line of a log tells of a round in which at least two servers took part.
func comparesServers(line string) bool {
	match := roundLine.FindStringSubmatch(line)
	if match == nil {
		return false
	}
	servers, _ := strconv.Atoi(match[1]) // both consist of digits
	skipped, _ := strconv.Atoi(match[2])
	return servers-skipped >= 2
}

// noteAlarm notes a line of a log if it is an alarm, and no repetition of an earlier one.
func (m *Monitor) noteAlarm(e trace.Event) {
	match := alarmLine.FindStringSubmatch(e.Text)
	if match == nil {
		return
	}
	a := alarm{at: e.At, leader: e.Node, nodes: strings.Split(match[2], ","), isDisputed: match[1] == "servers", details: match[3]}
	if !slices.ContainsFunc(m.alarms, func(earlier alarm) bool { return slices.Equal(earlier.nodes, a.nodes) }) {
		m.alarms = append(m.alarms, a)
	}
}

// checkAlarms checks the alarms at the end of a run, since either comparison may be the first to find a difference.
func (m *Monitor) checkAlarms() {
	c := m.cluster
	for _, a := range m.alarms {
		group := slices.IndexFunc(m.replicas, func(r *replicas) bool { return slices.Contains(r.servers, a.leader) })
		if group < 0 {
			continue // the foreign cluster is not compared
		}
		differing := m.replicas[group].differing
		isNamed := func(server string) bool { return slices.Contains(a.nodes, c.NodeName(server)) }
		reported := fmt.Sprintf("%s has reported at %.3f s that %s holds different data (%s)",
			a.leader, a.at.Seconds(), strings.Join(a.nodes, " or "), a.details)
		switch {
		case len(differing) == 0:
			invariant.NoFalseAlarm.Violate(c.World, "%s, but the simulator has found no difference", reported)
		case !a.isDisputed && slices.ContainsFunc(differing, isNamed):
			invariant.NoServerReported.Violate(c.World, "%s, which the simulator confirms", reported)
		}
	}
}
