package harness

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"tribune/netmodel"
	"tribune/sim"
	"tribune/sim/detrt"
	"tribune/sim/nemesis"
)

// Surroundings is the name under which a [Case] embeds its [Environment].
type Surroundings = Environment

// Environment holds a case's workload rate and world settings. For a zero field, the System's setting or the
// default applies.
type Environment struct {
	Every    nemesis.Duration `yaml:"every"`    // mean pause before each operation of a client
	Network  string           `yaml:"network"`  // network model
	Sync     nemesis.Duration `yaml:"sync"`     // median time of an fsync
	Skew     nemesis.Duration `yaml:"skew"`     // maximum clock offset in either direction
	Schedule sim.Schedule     `yaml:"schedule"` // order in which goroutines run

	Write nemesis.Duration `yaml:"write"` // median time of a write to a file
	// Stagger is the longest random delay with which a node starts, at first and each time after. If it is zero in a case
	// that was neither loaded nor generated, several nodes start within a millisecond.
	Stagger nemesis.Duration `yaml:"stagger"`
	// Compute is the longest time that a goroutine takes from one lock, channel operation or system call to the next.
	// If Compute and Stall are zero, computation takes no time.
	Compute nemesis.Duration `yaml:"compute"`
	// Stall is the longest time for which a goroutine now and then stops at such a point, as if it had lost its processor.
	Stall nemesis.Duration `yaml:"stall"`

	// Bursts is the number of operations that each client performs in a row, once a second, from the time of the earliest
	// generated fault to the end of the fault phase. The other operations are then sparse, and System.Strict does not apply.
	Bursts int `yaml:"bursts" json:",omitzero"`
	// Split ends some of the TCP segments to the nodes at a random byte, so that reads are short.
	Split bool `yaml:"split" json:",omitzero"`
}

// maxCompute is the upper limit of Environment.Compute.
const maxCompute = time.Millisecond

// maxBursts is the upper limit of Environment.Bursts.
const maxBursts = 10_000

// withEnvironment returns the system with the Every, Network, Sync and Write of env applied.
func (s System) withEnvironment(env Environment) System {
	if env.Every.Duration > 0 {
		s.Every = env.Every.Duration
	}
	if env.Network != "" {
		s.Network = env.Network
	}
	if env.Sync.Duration > 0 {
		s.Disk.Sync = netmodel.LogNormal(env.Sync.Duration, 0.4)
	}
	if env.Write.Duration > 0 {
		s.Disk.Write = netmodel.LogNormal(env.Write.Duration, 0.4)
	}
	return s
}

// validate returns an error for an invalid environment.
func (e Environment) validate() error {
	var err error
	if e.Network != "" {
		_, err = netmodel.Named(e.Network)
	}
	var tooSlow error
	if e.Compute.Duration > maxCompute {
		tooSlow = fmt.Errorf("compute is %v, and must be at most %v", e.Compute, maxCompute)
	}
	return errors.Join(withPath("network", err), withPath("schedule", e.Schedule.Check()),
		withPath("write", notNegative("write", e.Write.Duration)),
		withPath("stagger", notNegative("stagger", e.Stagger.Duration)),
		withPath("compute", cmp.Or(notNegative("compute", e.Compute.Duration), tooSlow)),
		withPath("stall", notNegative("stall", e.Stall.Duration)),
		withPath("bursts", inRange("bursts", e.Bursts, 0, maxBursts)),
		withPath("every", notNegative("every", e.Every.Duration)),
		withPath("sync", notNegative("sync", e.Sync.Duration)),
		withPath("skew", notNegative("skew", e.Skew.Duration)))
}

// pace returns the speed of computation.
func (c Case) pace() detrt.Pace {
	if c.Compute.Duration == 0 && c.Stall.Duration == 0 {
		return detrt.Pace{}
	}
	r := sim.Stream(c.Seed, "pace")
	p := detrt.Pace{Seed: r.Uint64(), Step: max(c.Compute.Duration, time.Nanosecond), Timers: true}
	if stall := c.Stall.Duration; stall > 0 {
		// A short request needs frequent stalls to meet any. In a long one, frequent stalls all fall into its beginning.
		p.StallEvery, p.MaxStall = 32<<r.IntN(6), stall
		// Code that runs rarely, such as a compaction, gets stalls of its own.
		p.LateEvery, p.MaxLate, p.LateBudget = 4, stall, stall
	}
	return p
}

// clock returns the initial clock of a node.
func (c Case) clock(node string) sim.Clock {
	offset, _ := nemesis.Clock(c.Seed, node, c.Skew.Duration, nil)
	return sim.Clock{Skew: offset}
}
