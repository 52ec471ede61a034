package harness

import (
	"math/rand/v2"
	"slices"
	"time"

	"tribune/sim/nemesis"
)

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

// drawBurstKinds returns one of the system's burstKinds, or two in a third of the cases. More would leave few operations that succeed.
func (s System) drawBurstKinds(r *rand.Rand) (kinds []string) {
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

// forBursts returns the faults of a case with bursts.
func (g faultGenerator) forBursts(r *rand.Rand, c Case, kinds []string) (faults []nemesis.Fault) {
	for _, kind := range kinds {
		faults = append(faults, g.ofBurstKind(r, c, kind)...)
	}
	faults = g.effective(faults)
	if g.system.topology().EffectsOf(faults...).Any(nemesis.FailsDisk) { // the damage may show only at the next start
		inLastBurst := g.lastBurst() + time.Millisecond
		faults = append(faults, g.restartTogether(inLastBurst, []string{"power", "kill", "restart"})...)
	}
	return faults
}

func (g faultGenerator) lastBurst() time.Duration { return g.end - burstPeriod }

// ofBurstKind returns the faults for one of burstKinds.
func (g faultGenerator) ofBurstKind(r *rand.Rand, c Case, kind string) []nemesis.Fault {
	const seriesOneIn = 3
	mayAimAtFiles := g.bounds.includes(FileCrashes) && g.bounds.FileCrashes[1] == 0 // bounds count each crash
	switch {
	case kind == nemesis.DiskError && g.system.mayFailAnyCall():
		return g.failedCalls(r, c)
	case !isCrash(nemesis.Fault{Kind: kind}) || !mayAimAtFiles:
		return g.inBursts(r, c, kind)
	case r.IntN(seriesOneIn) == 0:
		return g.crashesAtCalls(r, c)
	}
	crash := g.inBursts(r, c, kind)[0] // the system has that kind
	return append([]nemesis.Fault{crash}, g.secondCrashes(r, crash)...)
}

// inBursts returns a fault that begins in a burst, again and again. It is brief, or ends in a later burst. If the system lacks
// its kind, there is none.
func (g faultGenerator) inBursts(r *rand.Rand, c Case, kind string) []nemesis.Fault {
	const (
		longestBrief = 300 * time.Millisecond // leaves a restart the time to serve the next burst
		syncsAtMost  = 4                      // of an operation that the fault should be able to hit anywhere
		errorRate    = 0.2                    // several calls of each burst fail
	)
	f, ok := g.periodic(r, kind)
	if !ok {
		return nil
	}
	firstOperations := 2*time.Millisecond + syncsAtMost*c.Sync.Duration
	f.At.Duration = g.system.firstBurst()
	f.Jitter.Duration = nemesis.LogUniform(r, time.Millisecond, firstOperations).Round(time.Microsecond)
	f.For.Duration = nemesis.LogUniform(r, time.Millisecond, longestBrief).Round(time.Millisecond)
	f.Every.Duration = burstPeriod
	if spansBursts(r, kind) {
		longest := max(g.lastBurst()-f.At.Duration, burstPeriod)
		f.For.Duration = nemesis.LogUniform(r, burstPeriod, longest).Round(burstPeriod)
		f.Every.Duration += f.For.Duration
	}
	if kind == nemesis.DiskError {
		f.Rate = errorRate
		if operations := g.system.Faults.DiskOperations; len(operations) > 0 {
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
func (g faultGenerator) crashesAtCalls(r *rand.Rand, c Case) []nemesis.Fault {
	series := withTriggersFrom(g.crashSeries(r), g.system.firstBurst())
	if r.IntN(2) == 0 {
		for i := range series {
			series[i].After.Duration = (c.Write.Duration / 2).Round(time.Microsecond)
		}
	}
	return series
}

// secondCrashes returns, for each injection of a periodic crash, a power failure at one of the next process's first changes of
// a file. That hits a recovery, or else follows the reads of what the first crash has left unsynced.
func (g faultGenerator) secondCrashes(r *rand.Rand, first nemesis.Fault) (faults []nemesis.Fault) {
	mix := &g.system.Faults // of this copy of g
	mix.Kinds = slices.DeleteFunc(slices.Clone(mix.Kinds), func(kind string) bool { return kind != "power" })
	mix.Triggers = slices.DeleteFunc(slices.Clone(mix.Triggers), func(t nemesis.Trigger) bool {
		return !slices.Contains([]string{"write", "sync", "truncate"}, t.Disk.Op)
	})
	for at := first.At.Duration; at < g.end; at += first.Every.Duration {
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
func (g faultGenerator) failedCalls(r *rand.Rand, c Case) []nemesis.Fault {
	// A high rate fails the first call of a sequence, such as a compaction. Only a low one lets it get to the last.
	const lowestPercent = 15
	f, _ := g.periodic(r, nemesis.DiskError) // the system has that kind
	f.Every, f.Jitter = nemesis.Duration{}, nemesis.Duration{}
	f.At.Duration = g.system.firstBurst()
	f.For.Duration = g.lastBurst() - f.At.Duration
	f.Operation = nemesis.DiskAny
	f.Rate = float64(logUniform(r, lowestPercent, 100)) / 100
	faults := []nemesis.Fault{f}
	switch r.IntN(4) {
	case 0: // restarts, so that the errors meet the recovery
		return append(faults, g.inBursts(r, c, pick(r, "kill", "power"))...)
	case 1, 2: // an ignored error loses data only until the next write repairs them
		return append(faults, g.powerAfterErrors(r)...)
	}
	return faults // only the last restart, so that the program gets far
}

// powerAfterErrors returns a power failure soon after each of the first failed calls, if the system's faults allow one.
func (g faultGenerator) powerAfterErrors(r *rand.Rand) []nemesis.Fault {
	const (
		trigger  = "disk-failure"
		times    = 4
		soonest  = 10 * time.Millisecond  // the program must first act on its wrong belief
		latest   = 500 * time.Millisecond // before the next burst
		downtime = 10 * time.Millisecond
	)
	hasTrigger := slices.ContainsFunc(g.system.Faults.Triggers, func(t nemesis.Trigger) bool { return t.Name == trigger })
	f, ok := g.periodic(r, "power")
	if !ok || !hasTrigger {
		return nil
	}
	f.Every, f.Jitter = nemesis.Duration{}, nemesis.Duration{}
	f.At.Duration = g.system.firstBurst()
	f.On, f.Times = trigger, times
	f.After.Duration = nemesis.LogUniform(r, soonest, latest).Round(time.Millisecond)
	f.For.Duration = downtime
	g.targetTrigger(&f)
	return []nemesis.Fault{f}
}
