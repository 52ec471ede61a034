package cluster

import (
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"strings"
	"time"

	"tribune/scenarios/internal/invariant"
	"tribune/sim/trace"
)

// The leader compares the servers' data by itself, and logs what it finds. An operator then empties a disk, so each such
// alarm must be one that the simulator's own comparison (replicas.go) confirms.

// alarmLine matches an alarm. It names either one server that differs, or all servers of a dispute.
var alarmLine = regexp.MustCompile(`holds different data.* (server|servers)=(\S+) (.*)`)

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
