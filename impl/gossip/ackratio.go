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
	ackPeriod   = time.Minute
	minAckRatio = .5
	// lowAckPeriods is the number of consecutive periods below minAckRatio before the warning. One is not enough,
	// since probes of crashed members also go unacknowledged until those are declared failed.
	lowAckPeriods = 2
)

// watchAckRatio warns if so few probes are acknowledged that healthy members may be declared failed.
// interval is the configured time between probes. The ack ratio is the number of acks per interval.
func (p *Pool) watchAckRatio(ctx context.Context, interval time.Duration) {
	ticker := time.NewTicker(ackPeriod)
	defer ticker.Stop()
	lowPeriods := 0
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		ratio := float64(p.acked.Swap(0)) * float64(interval) / float64(ackPeriod)
		if ratio >= minAckRatio || p.alone() {
			lowPeriods = 0
			continue
		}
		if lowPeriods++; lowPeriods == lowAckPeriods {
			p.log.Warn("few gossip probes are acknowledged in time, so healthy members may be declared failed: "+
				"look for packet loss, an overloaded machine or very high latency", "acknowledged", ratio)
		}
	}
}

// alone reports whether fewer than two members, counting this one, are alive.
func (p *Pool) alone() bool {
	alive := 0
	for _, m := range p.serf.Members() {
		if m.Status == serf.StatusAlive {
			alive++
		}
	}
	return alive < 2
}
