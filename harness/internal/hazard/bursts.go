package hazard

import (
	"math/rand/v2"
	"slices"
	"time"

	"tribune/sim/nemesis"
)

// BurstPeriod is the time from one burst to the next. Most timeouts are whole seconds, so what begins in one burst
// also expires in another.
const BurstPeriod = time.Second

// Bursts describes a case whose clients work in bursts, as far as its faults depend on it.
type Bursts struct {
	Kinds       []string      // of its faults; see System.DrawBurstKinds
	First       time.Duration // the time of the first burst
	Sync, Write time.Duration // the median times of these operations on a file
}

// A burstKind is a kind of fault whose effect depends on the operation that it meets.
type burstKind struct {
	name   string
	weight int // its share of the cases
}

// burstKinds returns the kinds of faults for bursts. An error of the disk and a reset weigh most, since they can hit the most places.
func burstKinds() []burstKind {
	return []burstKind{
		{"kill", 2}, {"power", 2}, {"restart", 1}, {"pause", 2}, {"partition", 2}, {"reset", 3},
		{nemesis.DiskError, 4}, {"disk-full", 1}, {"disk-stall", 1},
	}
}

// DrawBurstKinds returns one of the system's burstKinds, or two in a third of the cases. More would leave few operations that succeed.
func (s System) DrawBurstKinds(r *rand.Rand) (kinds []string) {
	for _, kind := range burstKinds() {
		cutsNothing := kind.name == "partition" && len(s.Nodes) == 1
		if slices.Contains(s.Faults.Kinds, kind.name) && !cutsNothing {
			kinds = append(kinds, slices.Repeat([]string{kind.name}, kind.weight)...)
		}
	}
	r.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
	count := min(pick(r, 1, 1, 2), len(kinds))
	return slices.Compact(kinds[:count])
}

// ForBursts returns the faults of a case with bursts.
func (g Generator) ForBursts(r *rand.Rand, b Bursts) (faults []nemesis.Fault) {
	for _, kind := range b.Kinds {
		faults = append(faults, g.ofBurstKind(r, b, kind)...)
	}
	faults = g.Effective(faults)
	if g.System.Topology.EffectsOf(faults...).Any(nemesis.FailsDisk) { // the damage may show only at the next start
		inLastBurst := g.lastBurst() + time.Millisecond
		faults = append(faults, g.restartTogether(inLastBurst, []string{"power", "kill", "restart"})...)
	}
	return faults
}

func (g Generator) lastBurst() time.Duration { return g.End - BurstPeriod }

// ofBurstKind returns the faults for one of burstKinds.
func (g Generator) ofBurstKind(r *rand.Rand, b Bursts, kind string) []nemesis.Fault {
	const seriesOneIn = 3
	mayAimAtFiles := g.Bounds.includes(FileCrashes) && g.Bounds.most(FileCrashes) == 0 // bounds count each crash
	switch {
	case kind == nemesis.DiskError && g.System.mayFailAnyCall():
		return g.failedCalls(r, b)
	case !IsCrash(nemesis.Fault{Kind: kind}) || !mayAimAtFiles:
		return g.inBursts(r, b, kind)
	case r.IntN(seriesOneIn) == 0:
		return g.crashesAtCalls(r, b)
	}
	crash := g.inBursts(r, b, kind)[0] // the system has that kind
	return append([]nemesis.Fault{crash}, g.secondCrashes(r, crash)...)
}

// inBursts returns a fault that begins in a burst, again and again. It is brief, or ends in a later burst. If the system lacks
// its kind, there is none.
func (g Generator) inBursts(r *rand.Rand, b Bursts, kind string) []nemesis.Fault {
	const (
		longestBrief = 300 * time.Millisecond // leaves a restart the time to serve the next burst
		syncsAtMost  = 4                      // of an operation that the fault should be able to hit anywhere
		errorRate    = 0.2                    // several calls of each burst fail
	)
	f, ok := g.periodic(r, kind)
	if !ok {
		return nil
	}
	firstOperations := 2*time.Millisecond + syncsAtMost*b.Sync
	f.At.Duration = b.First
	f.Jitter.Duration = nemesis.LogUniform(r, time.Millisecond, firstOperations).Round(time.Microsecond)
	f.For.Duration = nemesis.LogUniform(r, time.Millisecond, longestBrief).Round(time.Millisecond)
	f.Every.Duration = BurstPeriod
	if spansBursts(r, kind) {
		longest := max(g.lastBurst()-f.At.Duration, BurstPeriod)
		f.For.Duration = nemesis.LogUniform(r, BurstPeriod, longest).Round(BurstPeriod)
		f.Every.Duration += f.For.Duration
	}
	if kind == nemesis.DiskError {
		f.Rate = errorRate
		if operations := g.System.Faults.DiskOperations; len(operations) > 0 {
			f.Operation = pick(r, operations...)
		}
	}
	return []nemesis.Fault{f}
}

// spansBursts draws whether a fault lasts until a later burst.
func spansBursts(r *rand.Rand, kind string) bool {
	switch kind {
	case "reset": // it takes no time
		return false
	case "pause", "partition", "disk-stall": // these matter most once something expires: four in five last that long
		return r.IntN(5) > 0
	}
	return r.IntN(4) == 0
}

// crashesAtCalls returns a series of crashes at operations on files. In half of the series they fall into the operations,
// and so tear writes.
func (g Generator) crashesAtCalls(r *rand.Rand, b Bursts) []nemesis.Fault {
	series := WithTriggersFrom(g.crashSeries(r), b.First)
	if r.IntN(2) == 0 {
		for i := range series {
			series[i].After.Duration = (b.Write / 2).Round(time.Microsecond)
		}
	}
	return series
}

// secondCrashes returns, for each injection of a periodic crash, a power failure at one of the next process's first changes of
// a file. That hits a recovery, or else follows the reads of what the first crash has left unsynced.
func (g Generator) secondCrashes(r *rand.Rand, first nemesis.Fault) (faults []nemesis.Fault) {
	mix := &g.System.Faults // of this copy of g
	mix.Kinds = slices.DeleteFunc(slices.Clone(mix.Kinds), func(kind string) bool { return kind != "power" })
	mix.Triggers = slices.DeleteFunc(slices.Clone(mix.Triggers), func(t nemesis.Trigger) bool {
		return !slices.Contains([]string{"write", "sync", "truncate"}, t.Disk.Op)
	})
	for at := first.At.Duration; at < g.End; at += first.Every.Duration {
		f, ok := g.fileCrash(r)
		if !ok {
			return nil
		}
		f.At.Duration = at + first.Jitter.Duration // by then the first crash has come
		f.For = first.Jitter
		f.Nth, f.Times = 1, 1
		faults = append(faults, f)
	}
	return faults
}

// mayFailAnyCall reports whether Faults.DiskOperations spares no operation on purpose.
func (s System) mayFailAnyCall() bool {
	listed := s.Faults.DiskOperations
	isSpared := func(operation string) bool { return !slices.Contains(listed, operation) }
	return len(listed) == 0 || !slices.ContainsFunc(nemesis.DiskOperations(), isSpared)
}

// failedCalls returns a disk-error of single calls until the last burst, and the crashes that bring out its damage.
func (g Generator) failedCalls(r *rand.Rand, b Bursts) []nemesis.Fault {
	// A high rate fails the first call of a sequence, such as a compaction. Only a low one lets it get to the last.
	const lowestPercent = 15
	f, _ := g.once(r, nemesis.DiskError) // the system has that kind
	f.At.Duration = b.First
	f.For.Duration = g.lastBurst() - f.At.Duration
	f.Operation = nemesis.DiskAny
	percent := nemesis.LogUniform(r, lowestPercent, 100) // a whole number, although its type is that of a time
	f.Rate = float64(percent) / 100
	faults := []nemesis.Fault{f}
	switch r.IntN(4) {
	case 0: // restarts, so that the errors meet the recovery
		return append(faults, g.inBursts(r, b, pick(r, "kill", "power"))...)
	case 1, 2: // an ignored error loses data only until the next write repairs them
		return append(faults, g.powerAfterErrors(r, b)...)
	}
	return faults // only the last restart, so that the program gets far
}

// powerAfterErrors returns a power failure soon after each of the first failed calls, if the system's faults allow one.
func (g Generator) powerAfterErrors(r *rand.Rand, b Bursts) []nemesis.Fault {
	const (
		trigger  = "disk-failure"
		times    = 4
		soonest  = 10 * time.Millisecond  // the program must first act on its wrong belief
		latest   = 500 * time.Millisecond // before the next burst
		downtime = 10 * time.Millisecond
	)
	f, ok := g.once(r, "power")
	if !ok || !g.System.hasTrigger(trigger) {
		return nil
	}
	f.At.Duration = b.First
	f.On, f.Times = trigger, times
	f.After.Duration = nemesis.LogUniform(r, soonest, latest).Round(time.Millisecond)
	f.For.Duration = downtime
	g.targetTrigger(&f)
	return []nemesis.Fault{f}
}
