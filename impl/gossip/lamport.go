package gossip

import (
	"fmt"
	"strconv"
)

// A lamportClock is one of serf's clocks, by its key in serf's statistics. serf shows them nowhere else.
type lamportClock string

const (
	memberClock lamportClock = "member_time" // of joins and leaves
	queryClock  lamportClock = "query_time"
)

// latestTime returns the latest Lamport time that serf has used or seen. Its clocks begin at 1, and hold the next time.
func (p *Pool) latestTime(clock lamportClock) (uint64, error) {
	next, err := strconv.ParseUint(p.serf.Stats()[string(clock)], 10, 64)
	if err != nil {
		return 0, fmt.Errorf("read serf's %s: %w", clock, err)
	}
	return next - 1, nil
}
