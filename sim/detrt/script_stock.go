//go:build !tribune_sim

package detrt

import (
	"iter"
	"math/rand/v2"
)

// Follow does nothing without the overlay.
func Follow(script []Decision) {}

// Vary does nothing without the overlay.
func Vary(v Variation) {}

// Record does nothing without the overlay.
func Record(decisions, steps int) {}

// EndRecording does nothing without the overlay.
func EndRecording() {}

// Recorded returns an empty recording without the overlay.
func Recorded() ([]Decision, iter.Seq[Step]) { return nil, func(func(Step) bool) {} }

// Uint64 returns a number that no seed repeats without the overlay.
func (s Source) Uint64() uint64 { return rand.Uint64() }

// Work is always zero without the overlay.
func Work() uint64 { return 0 }

// PauseAt does nothing without the overlay.
func PauseAt(work uint64) {}
