package nemesis

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"tribune/sim"
)

// Mix says which faults to generate, for [Random] and for the field Faults of a harness.System, which has its own defaults.
type Mix struct {
	Kinds   []string // such as "partition" or "power"
	Percent int      // probability of each kind, in percent
	Targets []string // targets to choose from; one that is listed twice is chosen twice as often
	Shapes  []string // partition shapes to choose from

	// Links is the percentage of link faults that affect a single link.
	Links int
	// DiskOperations are the values of Fault.Operation to choose from for a disk-error. If it is empty, syncs fail.
	DiskOperations []string

	// Triggered is the percentage of faults that wait for a trigger instead of a time.
	Triggered int
	// Triggers are the triggers to choose from. Only selectable ones are used; see [Topology.SelectableTriggers].
	Triggers []Trigger
	// Together is the percentage of the remaining faults that fire within 2 s after another one begins. In reality,
	// faults with a common cause, such as a broken switch, happen together.
	Together int
}

// DefaultMix returns the default mix, which has those of Kinds that any program should survive: not bit-rot,
// no-descriptors, or those with an effect in ChangesMachine. It also omits disk-read-only and reject, and its disks
// fail only syncs.
func DefaultMix() Mix {
	// New kinds go last: Random generates them in this order, so the faults before them stay the same.
	kinds := []string{
		"partition", "flap", "loss", "slow-link", "gray", "reset", "kill", "power", "restart", "pause",
		"clock-jump", "clock-drift", "disk-full", "disk-slow", "disk-stall", "disk-error",
		"throttle", "forget",
	}
	return Mix{Kinds: kinds, Percent: 35, Targets: []string{"random", "leader", "random", "majority"}, Shapes: Shapes()}
}

// earliestFault is the value of Earliest for all but short fault phases.
const earliestFault = 5 * time.Second

// Earliest returns the time before which no random fault begins, in a fault phase with the given end. Until then a cluster is still
// starting. And bbolt and goleveldb do not survive a crash in their first start, which would hide every other finding.
func Earliest(end time.Duration) time.Duration { return min(earliestFault, end/2) }

// Random generates faults: their kinds, their times before end and their strength. Leaving out some
// kinds in each run finds more bugs than using all of them (Groce et al., Swarm Testing, 2012). It
// generates all values for each kind, used or not, so that Mix.Percent only selects among the same faults.
func Random(r *rand.Rand, end time.Duration, m Mix) []Fault {
	var faults []Fault
	for _, kind := range m.Kinds {
		f := Fault{Kind: kind}
		included := r.IntN(100) < m.Percent
		f.At.Duration = Earliest(end) + time.Duration(r.Int64N(max(int64(end/3), 1)))
		f.Every.Duration = LogUniform(r, end/12, end/2)
		f.For.Duration = LogUniform(r, end/100, end/6)
		f.Jitter.Duration = f.Every.Duration / 4
		f.Target = m.Targets[r.IntN(len(m.Targets))]
		d := randomParams{strength: r.Float64(), shape: m.Shapes[r.IntN(len(m.Shapes))], backward: r.IntN(2) == 0}
		if known, _ := (Topology{}).kind(kind); known.randomize != nil {
			known.randomize(&f, d)
		}
		if m.Links > 0 {
			if single, oneWay := r.IntN(100) < m.Links, r.IntN(2) == 0; single {
				f.narrow(oneWay)
			}
		}
		f.maybeAddTrigger(m, r)
		if f.On == "" {
			f.maybeCorrelate(m, r)
		}
		if kind == DiskError && len(m.DiskOperations) > 0 {
			f.Operation = m.DiskOperations[r.IntN(len(m.DiskOperations))]
		}
		if included && f.At.Duration < end {
			faults = append(faults, f)
		}
	}
	return faults
}

// RandomN generates n faults of the mix, or none if it has no kinds. It ignores Mix.Percent.
func RandomN(r *rand.Rand, n int, end time.Duration, m Mix) []Fault {
	m.Percent = 100
	var all []Fault
	for range n {
		if len(all) < n {
			all = append(all, Random(r, end, m)...)
		}
	}
	r.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all[:min(n, len(all))]
}

// Within brings the number of faults into [lo, hi]: it adds faults from spare, while any are left, if there are too
// few, and removes random ones if there are too many. It may modify faults.
func Within(r *rand.Rand, faults, spare []Fault, lo, hi int) []Fault {
	for len(faults) < lo && len(spare) > 0 {
		faults = append(faults, spare[0])
		spare = spare[1:]
	}
	for len(faults) > hi && len(faults) > 0 {
		i := r.IntN(len(faults))
		faults = slices.Delete(faults, i, i+1)
	}
	return faults
}

// Clock generates the initial skew and drift of a node's clock: an offset of up to skew in either direction, and a rate
// between the two given rates, or 1 without them.
func Clock(seed uint64, node string, skew time.Duration, rates []float64) (offset time.Duration, rate float64) {
	r := sim.Stream(seed, "clock "+node)
	if skew > 0 {
		offset = time.Duration(r.Int64N(int64(2*skew))) - skew
	}
	rate = 1
	if len(rates) == 2 {
		rate = rates[0] + r.Float64()*(rates[1]-rates[0])
	}
	return offset, rate
}

func (m Mix) selectable() []Trigger {
	return slices.DeleteFunc(slices.Clone(m.Triggers), func(p Trigger) bool { return !p.selectable() })
}

// maybeCorrelate makes f fire within 2 s after another fault begins, with the probability Mix.Together.
func (f *Fault) maybeCorrelate(m Mix, r *rand.Rand) {
	if m.Together == 0 {
		return
	}
	nth := 1 + r.IntN(4)
	after := LogUniform(r, time.Millisecond, 2*time.Second)
	together := r.IntN(100) < m.Together
	if atOnce := r.IntN(2) == 0; atOnce {
		after = 0
	}
	if together {
		f.On = "fault-begins"
		f.Nth = nth
		f.Times = 1
		f.After.Duration = after.Round(time.Microsecond)
		f.Every.Duration = 0
		f.Jitter.Duration = 0
	}
}

// maybeAddTrigger gives f a trigger, with the probability Mix.Triggered, if the mix has a selectable one. The fault
// then fires at most three times, since its injections may follow each other closely.
func (f *Fault) maybeAddTrigger(m Mix, r *rand.Rand) {
	candidates := m.selectable()
	if len(candidates) == 0 {
		return
	}
	p := candidates[r.IntN(len(candidates))]
	triggered := r.IntN(100) < m.Triggered
	targetChoice := r.IntN(4)
	nth := 1 + r.IntN(3)
	times := 1 + r.IntN(3)
	after := LogUniform(r, time.Millisecond, time.Second)
	if atOnce := r.IntN(2) == 0; atOnce {
		after = 0
	}
	if !triggered {
		return
	}
	f.On = p.Name
	f.Nth = nth
	f.Times = times
	if (Topology{}).EffectsOf(*f).Any(ReplacesDisk) {
		f.Times = 1 // see onceOnOneNode
	}
	f.After.Duration = after.Round(time.Microsecond)
	f.Every.Duration = 0
	f.Jitter.Duration = 0
	switch {
	case f.Target == "" || targetChoice == 0:
	case targetChoice == 1 && p.HasPeer():
		f.Target = peer
	default:
		f.Target = here
	}
}

// Uniform returns a random number in [low, high]. If low is 0 and high is positive, it returns 0 half of the time.
func Uniform(r *rand.Rand, low, high int) int {
	if low == 0 && high > 0 {
		if r.IntN(2) == 0 {
			return 0
		}
		low = 1
	}
	return low + r.IntN(high-low+1)
}

// LogUniform returns a log-uniformly distributed duration between low and high: a value between 1 and
// 2 s is as likely as one between 2 and 4 s.
func LogUniform(r *rand.Rand, low, high time.Duration) time.Duration {
	return time.Duration(float64(low) * math.Pow(float64(high)/float64(low), r.Float64()))
}
