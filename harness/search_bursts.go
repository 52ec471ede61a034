package harness

import (
	"math/rand/v2"
	"slices"
	"time"

	"tribune/harness/internal/hazard"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// In an ordinary case, operations seldom overlap, and few faults meet one. So the cases of a search are followed by short ones,
// which spend their operations where they count. Once a second all clients perform some operations in a row (run_bursts.go), and
// one or two kinds of faults hit those milliseconds (package hazard).

const (
	// leastBursts is the number of bursts in the shortest case: one for a fault, and one that sees its effect.
	leastBursts = 2
	// maxShortening is the largest factor by which a case with bursts is shorter than an ordinary one. At twice that length, it
	// has about as many operations as that.
	maxShortening = 5

	// The values of Case.Bursts. Small bursts are cheap, and only large ones reach the code that runs seldom.
	smallBurst, mediumBurst, largeBurst = 4, 10, 25

	// maxExtraClients is added to the usual three clients at most. With more, the default check would often give up.
	maxExtraClients = 3
	// splitOneIn is the number of cases of which one has short reads. They lengthen each request, and such a bug shows at once.
	splitOneIn = 4
)

func (c Case) hasBursts() bool { return c.Bursts > 0 }

// firstBurst returns the time of the first burst, which is that of the earliest fault in an ordinary case.
func (s System) firstBurst() time.Duration { return nemesis.Earliest(s.Duration) }

// withBursts turns a case without faults into one with bursts.
func (s subject) withBursts(c Case) (_ Case, ok bool) {
	if !s.loads.allows(Bursts) {
		return c, false
	}
	number := c.Seed
	r := sim.Stream(number, "bursts")
	kinds := s.faults(c).System.DrawBurstKinds(r)
	c.Bursts, c.Duration.Duration = s.system.drawBurstLength(r, kinds)
	c.Split = r.IntN(splitOneIn) == 0 && s.bounds.includes(ShortReads)
	if extra := r.IntN(maxExtraClients + 1); s.loads.addsClients {
		c.Clients += extra
	}
	bursts := hazard.Bursts{Kinds: kinds, First: s.system.firstBurst(), Sync: c.Sync.Duration, Write: c.Write.Duration}
	c.Faults = s.faults(c).ForBursts(r, bursts)
	c.Once = min(s.loads.ordinaryOldData(number, c.Faults), firstKeys) // later keys would come after most faults

	// Only a value that spans sectors or pages can be torn.
	tearsWrites := s.system.topology().EffectsOf(c.Faults...).Any(nemesis.FailsDisk | nemesis.EndsProcess)
	if tearsWrites && r.IntN(2) == 0 && s.loads.allows(LargeValues) {
		const twoSectors, twoPages = 1 << 10, 8 << 10
		c.Size = min(pick(r, twoSectors, twoPages), s.system.loads.maxValueSize)
	}
	return c, true
}

// drawBurstLength returns Case.Bursts and the Duration, for a case with the given kinds of faults.
func (s System) drawBurstLength(r *rand.Rand, kinds []string) (operations int, duration time.Duration) {
	first := s.firstBurst()
	shortest := max(first+leastBursts*hazard.BurstPeriod, s.Duration/maxShortening)
	longest := max(shortest, 2*s.Duration/maxShortening)
	operations = pick(r, smallBurst, mediumBurst, largeBurst)
	duration = nemesis.LogUniform(r, shortest, longest)
	if slices.Contains(kinds, nemesis.DiskError) { // it must get as far as an ordinary case, to the calls that run seldom
		operations, duration = largeBurst, longest
	}
	return operations, first + (duration - first).Round(hazard.BurstPeriod)
}
