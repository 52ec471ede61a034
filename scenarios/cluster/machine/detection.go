package machine

import (
	"math"
	"time"

	"tribune/scenarios/spec"
)

// The timing of the services' health checks.
const (
	checkInterval = 2 * time.Second // unless the section applications has another
	// checkTimeout leaves time for two lost packets in a row, which happens on a WAN.
	checkTimeout = 4 * time.Second
	// syncTime is the time allowed for the result of a check to reach the leader's catalog.
	syncTime = time.Second
	// outputInterval is the mean delay before agents push a check's new output: short enough for the output to reach
	// the catalog soon after the faults end.
	outputInterval = 5 * time.Second
	// Detection is the longest time until the catalog shows that a service is down, if no fault interferes.
	Detection = checkInterval + checkTimeout + syncTime
)

// DetectionIn is Detection for the interval of checks in a scenario.
func DetectionIn(s spec.Scenario) time.Duration {
	return Detection - checkInterval + s.ApplicationsOrDefaults().CheckInterval.Duration
}

// Detection is DetectionIn for the scenario of the run.
func (s *Set) Detection() time.Duration { return DetectionIn(s.cluster.Plan.Scenario) }

// SuspicionBound returns the time allowed from the death of one of n members until the catalog shows it as dead
// (memberlist's LAN settings: one probe per second, round-robin).
func SuspicionBound(n int) time.Duration {
	maxProbeDelay := time.Duration(2*n) * ProbeInterval // if it is probed first in one round and last in the next
	return maxProbeDelay + MaxSuspicion(n)
}

// ProbeInterval is the interval at which a member probes another one.
const ProbeInterval = time.Second

// MaxSuspicion returns the time allowed from a suspicion in a cluster of n members until the catalog shows the
// suspected member as dead: the maximum suspicion timeout, plus a margin of 2 s (memberlist's LAN settings:
// SuspicionMult 4 and SuspicionMaxTimeoutMult 6; Lifeguard, Dadgar et al. 2018, section IV).
func MaxSuspicion(n int) time.Duration {
	const mult, maxTimeoutMult = 4, 6
	return time.Duration(maxTimeoutMult*mult*math.Max(1, math.Log10(float64(n)))*float64(ProbeInterval)) + 2*time.Second
}
