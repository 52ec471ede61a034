package testbed

import (
	"time"

	"tribune/sim"
	"tribune/sim/detrt"
)

// isPlain reports whether a seed runs goroutines as the Go runtime usually does on an idle machine.
func isPlain(seed uint64) bool { return seed%8 == 1 }

// schedule returns the schedule of a run.
func schedule(s Spec) sim.Schedule {
	if isPlain(s.Seed) {
		return sim.ScheduleOf(s.Seed)
	}
	return sim.ScheduleOf(s.Seed).WithRandomPoints(sim.Stream(s.Seed, "points"))
}

// withLateness lets timers compete under half of the seeds, and goroutines be late under most.
func withLateness(p detrt.Pace, s Spec) detrt.Pace {
	if isPlain(s.Seed) {
		return p
	}
	rng := sim.Stream(s.Seed, "lateness")
	p.Timers = rng.IntN(2) == 0
	p.LateBudget = 2 * time.Millisecond
	switch mode := rng.IntN(5); {
	case mode == 0 && sim.ScheduleOf(s.Seed).Kind != "shuffle": // which would otherwise be plain too
	case mode <= 2: // a few long delays
		if s.Stress && rng.IntN(2) == 0 {
			p.LateBudget, p.LateStart = 50*time.Millisecond, true
		}
		p.LateEvery, p.MaxLate = 2<<rng.IntN(4), p.LateBudget
	default: // many short ones, which last until late in a test
		p.LateEvery, p.MaxLate = 4<<rng.IntN(3), 200*time.Microsecond
	}
	return p
}

// nameHash returns the order of directories. As on Linux, two listings of the same entries agree.
func nameHash(s Spec) func(name string) uint64 {
	if s.Steer.SortDirectories {
		return nil
	}
	return func(name string) uint64 { return sim.Stream(s.Seed, name).Uint64() }
}

// Steering records the choices of a seed, or overrides them.
type Steering struct {
	Decisions, Steps bool // fill in these fields of the Result

	Scripted  bool // the scheduler takes the decisions of Script, and no others
	Script    []detrt.Decision
	Variation detrt.Variation
	NoPauses  bool   // despite Spec.Stress
	PauseAt   uint64 // see detrt.PauseAt

	SortDirectories bool // they list their entries by name
}

// The limits of a recording.
const (
	MaxDecisions = 1 << 19
	maxSteps     = 1 << 21
)

func (s Steering) apply() {
	if s.Scripted {
		detrt.Follow(s.Script)
	}
	if s.Steps {
		detrt.Record(MaxDecisions, maxSteps)
	} else if s.Decisions {
		detrt.Record(MaxDecisions, 0)
	}
	detrt.Vary(s.Variation)
	detrt.PauseAt(s.PauseAt)
}

// recorded returns what s asks for. Of a long run it keeps the steps near the last decisions and near the end, and one
// random choice of each place.
func (s Steering) recorded() (decisions []detrt.Decision, kept []detrt.Step) {
	const near, lastDecisions = 2000, 10
	decisions, steps := detrt.Recorded()
	if !s.Decisions {
		decisions = nil
	}
	var anchors []uint64
	var end uint64
	for step := range steps {
		if end = step.Work; step.Kind == detrt.Stops || step.Kind == detrt.Overtakes {
			anchors = append(anchors, step.Work)
		}
	}
	anchors = append(anchors[max(len(anchors)-lastDecisions, 0):], end)
	drawn := map[[2]int64]bool{}
	for step := range steps {
		for anchors[0]+near < step.Work {
			anchors = anchors[1:]
		}
		keep := step.Work+near >= anchors[0]
		if choice := [2]int64{int64(step.PC), step.Value}; step.Kind == detrt.Draws {
			keep, drawn[choice] = !drawn[choice], true
		}
		if keep {
			kept = append(kept, step)
		}
	}
	return decisions, kept
}
