//go:build tribune_sim

package detrt

import (
	"cmp"
	"iter"
	"slices"
	"time"
	_ "unsafe" // for go:linkname
)

// simStep is the type of the runtime. Its simDecision is Decision.
type simStep struct {
	kind   StepKind
	goid   uint64
	origin uintptr
	site   simSite
	object uintptr
	value  int64
	now    time.Duration
	work   uint64
}

//go:linkname simFollow runtime.simFollow
func simFollow(script []Decision)

//go:linkname simVary runtime.simVary
func simVary(source Source, salt uint64, from, to uintptr)

//go:linkname simRecord runtime.simRecord
func simRecord(decisions, steps int)

//go:linkname simEndRecording runtime.simEndRecording
func simEndRecording()

//go:linkname simRecorded runtime.simRecorded
func simRecorded() ([]Decision, []simStep)

//go:linkname simDrawOwn runtime.simDrawOwn
func simDrawOwn(source Source) uint64

//go:linkname simWork runtime.simWork
func simWork() uint64

//go:linkname simPauseAt runtime.simPauseAt
func simPauseAt(work uint64)

// Follow makes a run with a Pace take these decisions, and no others. All those of a recording repeat its run. Call it
// before Run.
func Follow(script []Decision) {
	simFollow(slices.SortedFunc(slices.Values(script), func(a, b Decision) int {
		return cmp.Or(cmp.Compare(a.Lineage, b.Lineage), cmp.Compare(a.Point, b.Point), cmp.Compare(a.Stop, b.Stop))
	}))
}

// Vary applies a variation to a run with a Pace.
func Vary(v Variation) { simVary(v.Source, v.Salt, v.From, v.To) }

// Record records the first decisions and steps of a run with a Pace, up to the given numbers. Call it before Run.
func Record(decisions, steps int) { simRecord(decisions, steps) }

// EndRecording ends the recording, if there is one. So does the panic of a node.
func EndRecording() { simEndRecording() }

// Recorded returns the recording.
func Recorded() ([]Decision, iter.Seq[Step]) {
	decisions, steps := simRecorded()
	sites := map[simSite]Site{}
	resolve := func(s simSite) Site {
		if _, known := sites[s]; !known {
			sites[s] = s.resolve()
		}
		return sites[s]
	}
	return decisions, func(yield func(Step) bool) {
		for _, s := range steps {
			g := Goroutine{s.goid, resolve(simSite{pc: s.origin})}
			if !yield(Step{s.kind, g, resolve(s.site), s.site.pc, s.object, s.value, s.now, s.work}) {
				return
			}
		}
	}
}

// Uint64 draws from the running goroutine's stream. It implements the Source of package math/rand/v2.
func (s Source) Uint64() uint64 { return simDrawOwn(s) }

// Work returns the number of scheduling points and turns of a run with a Pace.
func Work() uint64 { return simWork() }

// PauseAt pauses all nodes for good, at the end of the turn in which Work reaches a number. 0: never.
func PauseAt(work uint64) { simPauseAt(work) }
