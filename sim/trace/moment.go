package trace

import "time"

// A Moment lists the states that a run first reached at, or shortly before, the time At.
type Moment struct {
	At       time.Duration
	Features []string `json:",omitempty"` // a subset of the run's features; see explore.Outcome
	// Blocks identifies basic blocks by their coverage counters. A block has the same number in all runs.
	Blocks []uint32 `json:",omitempty"`
}
