package nemesis

import (
	"math/rand/v2"
	"time"

	"tribune/sim/shrink"
)

// Deprecated: Use [Injection].
type Strike = Injection

// Deprecated: Use [FaultRecord].
type Struck = FaultRecord

// Deprecated: Use [Topology].
type Cast = Topology

// Deprecated: Use [Hit].
type Passage = Hit

// Deprecated: Use [Trigger].
type Point = Trigger

// Deprecated: Use [Triggers].
func Points() []Trigger { return Triggers() }

// Deprecated: Use [Topology.AllTriggers].
func (c Topology) AllPoints() []Trigger { return c.AllTriggers() }

// Deprecated: Use [Topology.SelectableTriggers].
func (c Topology) NotablePoints() []string { return c.SelectableTriggers() }

// Deprecated: Use [Topology.SelectableTriggers].
func (c Topology) NotableTriggers() []string { return c.SelectableTriggers() }

// Deprecated: Use [Topology.GenerateInjections].
func (c Topology) DrawBranched(faults []Fault, seed uint64, duration time.Duration, branches []Branch) []Injection {
	return c.GenerateInjections(faults, seed, duration, branches)
}

// Deprecated: Use [Topology.CheckTriggers].
func (c Topology) CheckPoints() error { return c.CheckTriggers() }

// Deprecated: Use [Nemesis.Inject].
func (n *Nemesis) Strike(s Injection) { n.Inject(s) }

// Deprecated: Use [Nemesis.Arm].
func (n *Nemesis) Aim(injections []Injection) { n.Arm(injections) }

// Deprecated: Use [Recorder].
type Register = Recorder

// Deprecated: Use [NewRecorder].
func NewRegister(c Topology, limit int) *Recorder { return NewRecorder(c, limit) }

// Deprecated: Use [Recorder.Hits].
func (r *Recorder) Passages() []Hit { return r.Hits() }

// Deprecated: Use [DefaultMix].
func Stormy() Mix { return DefaultMix() }

// Deprecated: Use [RandomN].
func Some(r *rand.Rand, n int, end time.Duration, m Mix) []Fault { return RandomN(r, n, end, m) }

// Deprecated: Use [Simpler].
func Plainer(faults []Fault) []shrink.Candidate[[]Fault] { return Simpler(faults) }

// Deprecated: Use [FaultRecord.Description].
func (s FaultRecord) Words() string { return s.Description() }

// Deprecated: Use [Reseeded].
func Rerolled(branches []Branch, at time.Duration, seed uint64) []Branch {
	return Reseeded(branches, at, seed)
}
