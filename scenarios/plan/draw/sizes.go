package draw

import (
	"math"
	"time"

	"tribune/scenarios/spec"
	"tribune/sim"
)

// withSmallSizes gives two of three storms sizes that a small run reaches, so that it rotates the log's segments,
// splits messages, exhausts buffers and evicts from caches. Each size is small in half of those storms.
//
// Stepwise runs and audits predict each response, so they keep the defaults. So does a storm that has sizes of its own, or
// large values.
func withSmallSizes(s spec.Scenario, seed uint64) spec.Scenario {
	r := sim.Stream(seed, "draw sizes")
	if keepsSizes(s) || r.IntN(3) == 0 {
		return s
	}
	// small returns low, doubled up to the given number of times, or else zero for the default.
	small := func(low, doublings int) int { return r.IntN(2) * low << r.IntN(doublings+1) }
	z := &s.Agent.Sizes
	z.SegmentMB = float64(small(4, 3)) / 1000
	z.LogCache = small(256, 5)
	z.Requests = small(16<<10, 2)
	z.Responses = small(32<<10, 2)
	z.Cache = small(16<<10, 2) // a result counts as over 16 KiB
	z.ACLCache = small(1<<10, 3)
	z.DeltaCache = small(2<<10, 3)
	z.DeltaMinItems = small(1, 0)

	// The other sizes bound what one round of replication carries. If that were less than the clients write meanwhile,
	// a correct cluster would fall behind. So they are small only on a fast network, and grow with the time of a sync.
	if s.Network != (spec.Network{Model: "lan"}) {
		return s
	}
	const shortRound = 4 * time.Millisecond
	slowness := max(1, int(math.Ceil(float64(s.Disk.Sync.Duration+s.Disk.Write.Duration)/float64(shortRound))))
	z.MessageEntries = min(slowness*small(4, 2), 64)
	z.Message = slowness * small(512, 2)
	z.RestoreChunk = slowness * small(4<<10, 2)
	z.Backlog = slowness * small(16<<10, 2) // a command counts as over 4 KiB
	return s
}

// keepsSizes reports whether a storm must keep the sizes of its buffers and values. Small buffers and large values never
// meet, since a correct cluster would then refuse writes or fall behind.
func keepsSizes(s spec.Scenario) bool {
	hasOwn := s.Config != nil || s.Agent.Sizes != (spec.AgentSizes{}) || s.Workload.ValueSize > 0
	return isExact(s) || hasOwn
}

// isExact reports whether a storm's checks expect exact responses and times, so that it must keep the agents' settings.
func isExact(s spec.Scenario) bool { return s.IsStepwise() || len(s.Workload.Audits) > 0 }

// withLargeValues gives half of the storms that have the default sizes values larger than a packet. Small values often pass
// a link that drops large packets, so replication seldom hangs on it.
//
// A variation keeps its values, since its checks were written for them. So does an upgrade storm: releases up to 0.9.0 can
// refuse all writes after transfers of the leadership over such a link.
func withLargeValues(s spec.Scenario, seed uint64) spec.Scenario {
	const packet = 1500 // bytes
	r := sim.Stream(seed, "draw value size")
	if keepsSizes(s) || s.Focus == spec.FocusVariation || s.Upgrades() || r.IntN(2) == 0 {
		return s
	}
	if s.Network.Bandwidth == 0 { // a narrow network would be too narrow for checks.progress
		s.Workload.ValueSize = packet + r.IntN(packet)
	}
	return s
}
