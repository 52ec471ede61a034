package audit

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"time"

	"tribune/scenarios/spec"
	"tribune/scenarios/workload/steps"
	"tribune/sim"
)

var compactionAudit = Audit{
	Name: "compaction", MaxDuration: 90 * time.Second, run: auditCompaction,
	Needs: Requirement{
		"three servers or more, and `raft_snapshot_threshold` and `raft_trailing_logs` of 20 to 100",
		func(s spec.Scenario) bool {
			threshold, trailing := s.Agent.SnapshotThreshold, s.Agent.TrailingLogs
			return needsServers.Met(s) && min(threshold, trailing) >= 20 && max(threshold, trailing) <= 100
		},
	},
	Checks: "every server takes snapshots, keeps two of them and compacts its log except for the trailing entries; " +
		"a follower that restarts has all keys",
}

func auditCompaction(a *auditor) {
	const (
		snapshotLimit = 11 * time.Second // raft checks its threshold after one to two intervals of 5 s
		retained      = 2
	)
	settings, servers := a.Plan.Scenario.Agent, a.Plan.ServerNames()
	// logRange returns the first and last index of a server's log, or zeros if the server is down.
	logRange := func(name string) (first, last uint64) {
		if agent := a.Cluster.Agent(name); agent != nil {
			s := agent.Server().Raft().Status()
			return s.First, s.Last
		}
		return 0, 0
	}
	var keys []string
	for round := range retained + 1 {
		_, before := logRange(a.Cluster.Leader())
		for i := range settings.SnapshotThreshold + settings.TrailingLogs + 1 {
			keys = append(keys, fmt.Sprintf("audit/%d/%03d", round, i))
			a.put("s1", "/v1/kv/"+keys[len(keys)-1], "1")
			a.sleep(20 * time.Millisecond)
		}
		a.within(snapshotLimit, "every server has compacted its log", func() bool {
			return !slices.ContainsFunc(servers, func(name string) bool {
				first, _ := logRange(name)
				return first <= before
			})
		})
		for _, name := range servers {
			if first, last := logRange(name); last+1-first < uint64(settings.TrailingLogs) {
				a.failf("%s has the entries %d to %d, want at least %d entries",
					name, first, last, settings.TrailingLogs)
			}
		}
	}
	for _, name := range servers {
		a.within(time.Second, name+" has exactly two snapshots", func() bool {
			files, err := a.World.Node(name).Disk().ReadDir("/data/raft/snapshots")
			return err == nil && len(files) == retained
		})
	}
	follower := servers[slices.IndexFunc(servers, func(name string) bool { return name != a.Cluster.Leader() })]
	a.restart(follower, (*sim.Node).Crash)
	a.sleep(5 * time.Second) // a server that has just restarted may forward stale reads to the leader
	listed := fetch[[]string](a, follower, "/v1/kv/audit/?keys&stale")
	if !slices.Equal(listed, keys) {
		a.failf("%s lists %d keys after a restart, which are not the %d that were written", follower, len(listed), len(keys))
	}
}

var connectionsAudit = Audit{
	Name: "connections", MaxDuration: 20 * time.Second, run: auditConnections,
	Checks: "the server port accepts 100 connections from one address at a time, and closes those that stay " +
		"silent for 5 s",
}

func auditConnections(a *auditor) {
	const limit, handshakeTimeout = 100, 5 * time.Second
	a.node.Do(func() {
		for range 2 { // closed connections must not count
			var conns []net.Conn
			for range limit + 1 {
				c, err := a.node.Host().Network().Dial(context.Background(), "tcp", fmt.Sprint("s1:", steps.ServerPort))
				if err != nil {
					a.failf("connect to the server port: %v", err)
					break
				}
				conns = append(conns, c)
				time.Sleep(2 * time.Millisecond) // so that they arrive in order
			}
			time.Sleep(time.Second)
			a.equal("open connections beyond the limit", countOpen(conns[min(limit, len(conns)):]), 0)
			time.Sleep(handshakeTimeout - 2*time.Second)
			a.equal("open connections before the handshake timeout", countOpen(conns), limit)
			time.Sleep(2 * time.Second)
			a.equal("open connections after the handshake timeout", countOpen(conns), 0)
			for _, c := range conns {
				_ = c.Close() // nothing was written
			}
		}
	})
}

// countOpen counts the connections that their peer has not closed.
func countOpen(conns []net.Conn) (n int) {
	for _, c := range conns {
		_ = c.SetReadDeadline(time.Now().Add(time.Microsecond)) // fails only if c is closed; Read then fails too
		if _, err := c.Read(make([]byte, 1)); errors.Is(err, os.ErrDeadlineExceeded) {
			n++
		}
	}
	return n
}
