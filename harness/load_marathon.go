package harness

import (
	"math/rand/v2"
	"time"
)

// Some code waits for a count and a timer at once, and its result is used only much later. hashicorp/raft takes a snapshot
// after 8,192 entries and up to four minutes without a restart. It sends one only to a node that has missed 10,240 entries,
// and clients see that node's data only once it leads. Random faults meet none of this, so a marathon has a fixed plan:
//
//  1. One node goes away, and a burst of writes begins.
//  2. Minutes pass, with few operations. Every timer finds its count exceeded.
//  3. The node returns. The others are cut off in turn, so that it takes over with what it has received.
//  4. Each node restarts, and then all together, so that they go on with what they have saved.

const (
	marathonEvery    = 50 // two in a default search
	marathonWrites   = 12_000
	marathonKeys     = 200
	marathonPauses   = 600 // the ordinary operations of each client
	shortestMarathon = 9 * time.Minute
)

// isMarathon reports whether the case with the given number is a marathon.
func (p *loadPlan) isMarathon(number uint64) bool {
	if number%marathonEvery != marathonEvery/2 || !p.allows(Marathons) || !p.allows(LongRuns) {
		return false
	}
	// Without old keys, the next writes would repair whatever a node has lost.
	lacksOldKeys := p.system.loads.old == oldKeys && !p.allows(OldData)
	return !lacksOldKeys && p.faults(Case{}).AllowsPlans()
}

// makeMarathon turns a case with the faults of Generator.ForLoad into a marathon.
func (p *loadPlan) makeMarathon(r *rand.Rand, c *Case, number uint64) {
	s, turn := p.system, int(number/marathonEvery)
	end := max(time.Duration(p.stretch())*s.Duration, shortestMarathon)
	c.Duration.Duration = end
	c.Stretch = int(end / marathonPauses / s.Every)
	if p.allows(ManyWrites) {
		c.Writes = marathonWrites
	}
	switch {
	case s.loads.old != oldKeys:
		c.Once = p.oldData(r, *c)
	case s.Consistency.converges(): // half of them come after the outage has begun to matter
		c.Once = s.oldDataAtMost(2 * maxComparedKeys)
	default:
		c.Once = s.oldDataAtMost(marathonKeys)
	}

	// A single node has no outage, so every second marathon keeps the crashes, which then hit the rare code itself.
	keepsCrashes := len(s.Nodes) == 1 && turn%2 == 1
	if !keepsCrashes {
		c.Faults = nil
	}
	c.Faults = append(c.Faults, p.faults(*c).Marathon(r, turn, burstBegin)...)
}
