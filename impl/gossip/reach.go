package gossip

import (
	"context"
	"time"

	"github.com/hashicorp/serf/serf"
)

// With its LAN defaults, memberlist probes one member per second and expects the response within half a second.
// With a packet loss of 30 %, only half of the probes are acknowledged in time, and the failure detector
// begins to have false positives (`simctl evaluate detection`).
const (
	reachPeriod = time.Minute
	minAckRatio = .5
	// reachPeriods is the number of bad periods in a row before the warning. One is not enough, since
	// probes of crashed members also go unacknowledged until those are declared failed.
	reachPeriods = 2
)

// watchReach warns if so few probes are acknowledged that healthy members may be declared failed.
// interval is the time between two probes.
func (p *Pool) watchReach(ctx context.Context, interval time.Duration) {
	ticker := time.NewTicker(reachPeriod)
	defer ticker.Stop()
	bad := 0
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		share := float64(p.acked.Swap(0)) * float64(interval) / float64(reachPeriod)
		if share >= minAckRatio || p.alone() {
			bad = 0
			continue
		}
		if bad++; bad == reachPeriods {
			p.log.Warn("few gossip probes are acknowledged in time, so healthy members may be declared failed: "+
				"look for packet loss, an overloaded machine or very high latency", "acknowledged", share)
		}
	}
}

// alone reports whether there is no other live member to probe.
func (p *Pool) alone() bool {
	alive := 0
	for _, m := range p.serf.Members() {
		if m.Status == serf.StatusAlive {
			alive++
		}
	}
	return alive < 2
}
