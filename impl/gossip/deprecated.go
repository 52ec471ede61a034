package gossip

import (
	"time"

	"github.com/hashicorp/serf/serf"

	"tribune/impl/api"
)

// Deprecated: Use [ServerOf].
func ServerAddress(m api.Member, datacenter string) (address string, ok bool) {
	s, ok := ServerOf(m, datacenter)
	return s.Address, ok
}

// RecentServers returns the gossip addresses of the servers of this agent's cluster that are alive, or have failed within
// the given time.
//
// Deprecated: Use [Pool.Servers].
func (p *Pool) RecentServers(within time.Duration) []string {
	var found []string
	for _, m := range p.members() {
		recent := m.Status == serf.StatusAlive || m.Status == serf.StatusFailed && p.admission.moves.failedWithin(m.Name, within)
		if m.Tags[tagRole] == roleServer && recent {
			found = append(found, address(m))
		}
	}
	return found
}

// SetWaiting does nothing.
//
// Deprecated: An agent without a cluster admits any cluster that calls it.
func (p *Pool) SetWaiting(waiting bool) {}
