package detrt

import (
	_ "embed"
	"time"

	"tribune/sim/detrt/overlay"
)

//go:embed runtime_script.go.txt
var runtimeScript string

// A Decision is a departure from the plain order of a run with a Pace. In that order a goroutine runs until it waits,
// and the next one is the one that has been runnable for the longest time; those that were preempted come last.
//
// A decision names its moment by the history of one goroutine. So it usually keeps its meaning if others are removed.
type Decision struct {
	Lineage uint64 `json:"g"`          // identifies the goroutine by its ancestors
	Point   uint32 `json:"p"`          // the number of its scheduling points so far
	Stop    uint32 `json:"s,omitzero"` // 0 at that point; otherwise it numbers the ends of its turns since then

	Delay time.Duration `json:"d,omitzero"` // at a point, the goroutine stops for this time; if it is 0, it is preempted
	Next  uint64        `json:"n,omitzero"` // at the end of a turn, the goroutine with this Lineage runs
}

// Preempts reports whether d stops a goroutine, rather than choosing the next one.
func (d Decision) Preempts() bool { return d.Stop == 0 }

// A Source is a kind of random choice. With a Pace, each goroutine has its own stream for each.
type Source int

// The sources.
const (
	Selects Source = iota // among the ready cases
	Hashes                // the order of maps, and other seeds of the runtime
	Numbers               // math/rand and crypto/rand
	Timing                // the duration of computation
)

// A Variation changes the random choices of one source.
type Variation struct {
	Source   Source
	Salt     uint64  // 0 changes nothing
	From, To uintptr // if not 0, only choices with a Step.PC in this range change
}

// StepKind classifies a Step.
type StepKind int

// The kinds of steps.
const (
	Does      StepKind = iota // begins an operation
	Waits                     // blocks
	Stops                     // is stopped by a Decision; Value is its Delay
	Overtakes                 // is chosen by a Decision; Value is the ID of the goroutine that would have run
	Draws                     // makes a random choice; Value is its Source
	Marks                     // calls EndRecording, or panics
)

// A Step is something that a goroutine did.
type Step struct {
	Kind      StepKind
	Goroutine Goroutine
	Site      Site
	PC        uintptr // identifies Site
	Object    uintptr // the address of the lock, channel or variable, if there is one
	Value     int64
	At        time.Duration
	Work      uint64 // see Work
}

// scripts has the patches that record a run, and keep its sources of random choices apart.
var scripts = []overlay.Patch{{
	Name: "runtime-script",
	Why:  "the functions behind Record and Follow",
	File: "runtime/tribune_script.go",
	New:  runtimeScript,
}, {
	Name: "script-wait",
	Why:  "a recording shows where goroutines wait",
	File: "runtime/proc.go",
	Old:  "	if reason != waitReasonSleep {\n",
	New:  "	simLogStep(simWaits, 0, 0)\n	if reason != waitReasonSleep {\n",
}, {
	Name: "script-numbers",
	Why:  "a Variation would not tell random numbers from the order of maps",
	File: "math/rand/rand.go",
	Old:  " runtime.rand\n",
	New:  " runtime.simRandomNumber\n",
}, {
	Name: "script-numbers-v2",
	Why:  "see script-numbers",
	File: "math/rand/v2/rand.go",
	Old:  " runtime.rand\n",
	New:  " runtime.simRandomNumber\n",
}}
