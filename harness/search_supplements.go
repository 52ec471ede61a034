package harness

import (
	"time"

	"tribune/harness/internal/hazard"
	"tribune/sim"
	"tribune/sim/explore"
)

// Some bugs need faults that the ordinary cases hardly ever have, so further cases with a plan follow those. They come in addition,
// and stay out of the corpus: in place of ordinary cases, they would lose other bugs.

var _ explore.Supplementer[Case] = subject{}

// A supplement is a kind of further case. It follows the case first, and then one in every period.
type supplement struct {
	first, period uint64
	// plan completes a case without faults, or reports false. turn counts the periods from 0.
	plan func(c Case, turn int) (_ Case, ok bool)
}

func (s subject) supplements() []supplement {
	return []supplement{
		{plainCases + 1, 1, func(c Case, _ int) (Case, bool) { return s.withBursts(c) }},
		{11, 25, s.withMissingName},
		{12, 10, s.withSlowConsumers},
		{17, 20, s.withManyOutages},
		{18, 20, s.withCuts},
		{19, 20, s.withFailedSyncs},
	}
}

// Supplements implements explore.Supplementer.
func (s subject) Supplements(number uint64) (cases []Case) {
	for _, kind := range s.supplements() {
		if number < kind.first || (number-kind.first)%kind.period != 0 {
			continue
		}
		c := s.withoutFaults(number)
		if !s.faults(c).AllowsPlans() {
			return nil
		}
		if c, ok := kind.plan(c, int((number-kind.first)/kind.period)); ok {
			cases = append(cases, c)
		}
	}
	return cases
}

func (s subject) withMissingName(c Case, turn int) (_ Case, ok bool) {
	if s.bounds.includes(MissingNames) {
		c.Faults = s.faults(c).MissingName(sim.Stream(c.Seed, "missing name"), turn)
	}
	return c, len(c.Faults) > 0
}

func (s subject) withSlowConsumers(c Case, _ int) (_ Case, ok bool) {
	if !s.system.loads.acknowledges || !s.bounds.includes(SlowConsumers) {
		return c, false
	}
	c.SlowConsumers = true
	c.Faults = s.faults(c).Restarts(sim.Stream(c.Seed, "slow consumers"))
	return c, true
}

// withManyOutages plans a case in which one node has many outages. If the program is cheap while idle, a long rest and a last
// outage follow, from which it must recover in the usual time. Without that rest, a correct backoff may still be long.
func (s subject) withManyOutages(c Case, turn int) (_ Case, ok bool) {
	if !s.loads.allows(ManyOutages) || !s.faults(c).HasManyOutages(turn) {
		return c, false
	}
	affordable := time.Duration(s.loads.stretch()) * s.system.Duration
	rests := affordable >= hazard.ManyOutagesWithRest
	c.ManyOutages = true
	c.Faults, c.Duration.Duration = s.faults(c).ManyOutages(turn, rests)
	c.Stretch = max(int(c.Duration.Duration/defaultDuration), 2) // it must count as a costly case
	s.loads.speedUp(&c, ManyOutages)
	return c, true
}

func (s subject) withCuts(c Case, _ int) (_ Case, ok bool) {
	if !s.loads.allows(Bursts) || !s.bounds.includes(CutStreams) {
		return c, false
	}
	const bursts = 4
	c.Bursts, c.Duration.Duration = mediumBurst, s.system.firstBurst()+bursts*hazard.BurstPeriod
	c.Faults = s.faults(c).Cuts(sim.Stream(c.Seed, "cuts"), s.system.firstBurst())
	return c, len(c.Faults) > 0
}

func (s subject) withFailedSyncs(c Case, _ int) (_ Case, ok bool) {
	if !s.loads.allows(Bursts) {
		return c, false
	}
	const bursts = 5
	c.Bursts, c.Duration.Duration = smallBurst, s.system.firstBurst()+bursts*hazard.BurstPeriod
	c.Faults = s.faults(c).FailedSyncs(sim.Stream(c.Seed, "failed syncs"), s.system.firstBurst())
	if s.loads.allows(LargeValues) { // the next write to a sector would save it after all
		const twoSectors = 1 << 10
		c.Size = min(twoSectors, s.system.loads.maxValueSize)
	}
	return c, len(c.Faults) > 0
}
