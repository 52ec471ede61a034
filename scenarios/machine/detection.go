package machine

import (
	"math"
	"time"
)

// Times of the health checks of services.
const (
	checkInterval = 2 * time.Second
	// checkTimeout leaves time for two lost packets in a row, as a wide area network loses them.
	checkTimeout = 4 * time.Second
	// syncTime is the time until the result of a check is in the leader's catalog.
	syncTime = time.Second
	// outputLag is the interval at which agents push the output of checks: so short that the
	// catalog has that, too, once the faults have ended.
	outputLag = 5 * time.Second
	// Detection is the longest time until the catalog shows that a service is down.
	Detection = checkInterval + checkTimeout + syncTime
)

// SuspicionBound returns the longest time from the death of one of n members until gossip sees it as dead
// (memberlist's LAN settings: a probe a second, each member in turn), and the catalog does.
func SuspicionBound(n int) time.Duration {
	turn := time.Duration(2*n) * ProbeEvery // until it is probed, in the worst order
	return turn + SuspicionAtMost(n)
}

// ProbeEvery is the interval at which a member probes another one.
const ProbeEvery = time.Second

// SuspicionAtMost returns the longest time from a suspicion in a cluster of n members until the catalog
// shows the suspected member as dead (memberlist's LAN settings: suspicion mult 4, at most 6 times
// the least; Lifeguard, Dadgar et al. 2018, section IV).
func SuspicionAtMost(n int) time.Duration {
	const mult, limit = 4, 6
	return time.Duration(limit*mult*math.Max(1, math.Log10(float64(n)))*float64(ProbeEvery)) + 2*time.Second
}
