package cluster

// A laneCount sums the calls that the servers have received on lanes, over their restarts. It shows whether a run was busy
// enough to test them.
type laneCount struct {
	total int64
	last  map[string]int64 // by server: its count at the last poll
}

func (m *Monitor) countLaneCalls() {
	if m.lanes.last == nil {
		m.lanes.last = map[string]int64{}
	}
	for _, group := range m.groups() {
		for _, name := range group.servers {
			var count int64 // 0 while the server is down, or of an earlier release
			if a := m.cluster.agents[name]; a != nil && a.Server() != nil {
				count = a.Server().LaneCalls()
			}
			m.lanes.total += max(count-m.lanes.last[name], 0)
			m.lanes.last[name] = count
		}
	}
}
