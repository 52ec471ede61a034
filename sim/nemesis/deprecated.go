package nemesis

// Strike is an older name of [Injection].
type Strike = Injection

// Struck is an older name of [FaultRecord].
type Struck = FaultRecord

// Cast is an older name of [Topology].
type Cast = Topology

// Passage is an older name of [Hit].
type Passage = Hit

// Point is an older name of [Trigger].
type Point = Trigger

// Points is an older name of [Triggers].
func Points() []Trigger { return Triggers() }

// AllPoints is an older name of [Topology.AllTriggers].
func (c Topology) AllPoints() []Trigger { return c.AllTriggers() }

// NotablePoints is an older name of [Topology.NotableTriggers].
func (c Topology) NotablePoints() []string { return c.NotableTriggers() }

// CheckPoints is an older name of [Topology.CheckTriggers].
func (c Topology) CheckPoints() error { return c.CheckTriggers() }

// Strike is an older name of [Nemesis.Inject].
func (n *Nemesis) Strike(s Injection) { n.Inject(s) }

// Aim is an older name of [Nemesis.Arm].
func (n *Nemesis) Aim(injections []Injection) { n.Arm(injections) }

// Passages is an older name of [Register.Hits].
func (r *Register) Passages() []Hit { return r.Hits() }
