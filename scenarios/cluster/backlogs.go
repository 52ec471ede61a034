package cluster

import (
	"net/netip"
	"strings"

	"tribune/scenarios/cluster/liveness"
	"tribune/scenarios/spec/faults"
)

// A backlog follows how one server catches up.
type backlog struct {
	*liveness.Backlog
	streams map[netip.AddrPort]uint64 // the bytes that each stream from another server had delivered at the last sample
}

// isCatchingUp reports whether a running server, whose log ends at the index end, is fetching a backlog.
func (m *Monitor) isCatchingUp(server string, end uint64) bool {
	c := m.cluster
	b := m.views.backlogs[server]
	if b == nil {
		b = &backlog{Backlog: liveness.NewBacklog(c.Plan.Scenario.Agent.Sizes, m.largestSnapshot)}
		m.views.backlogs[server] = b
	}
	if now := c.World.Now(); b.IsDue(now) {
		// A leader dials its followers, so responses to the requests that this server forwards are on other streams.
		streams := c.World.Node(server).Stack().Received(faults.Ports()["server"], m.servers)
		link := m.views.tolerance.LinkTo(server, m.servers, c.World.Net().Impairments())
		b.Add(liveness.Sample{At: now, End: end, Goal: m.goal(), Received: growth(b.streams, streams), Link: link})
		b.streams = streams
	}
	return b.Shrinks()
}

// growth returns the bytes that streams have delivered between two samples.
func growth(before, after map[netip.AddrPort]uint64) (sum uint64) {
	for from, total := range after {
		if before[from] <= total { // or else a new stream has the address of an old one
			total -= before[from]
		}
		sum += total
	}
	return sum
}

// goal returns the index that the followers must reach.
func (m *Monitor) goal() uint64 {
	c := m.cluster
	index := m.commits.By(c.World.Now())
	for _, name := range m.servers {
		if a := c.processes[name]; a != nil && !c.World.Node(name).Paused() {
			if s := a.Raft().Status(); s.Leader {
				index = max(index, s.End)
			}
		}
	}
	return index
}

// largestSnapshot returns the size of the largest raft snapshot on the servers' disks.
func (m *Monitor) largestSnapshot() (bytes uint64) {
	for _, name := range m.servers {
		for _, file := range m.cluster.World.Node(name).Disk().Inventory() {
			if strings.HasSuffix(file.Path, ".snap") {
				bytes = max(bytes, uint64(file.Size))
			}
		}
	}
	return bytes
}
