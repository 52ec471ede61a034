package nemesis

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

// Deprecated: Use [Topology.NotableTriggers].
func (c Topology) NotablePoints() []string { return c.NotableTriggers() }

// Deprecated: Use [Topology.CheckTriggers].
func (c Topology) CheckPoints() error { return c.CheckTriggers() }

// Deprecated: Use [Nemesis.Inject].
func (n *Nemesis) Strike(s Injection) { n.Inject(s) }

// Deprecated: Use [Nemesis.Arm].
func (n *Nemesis) Aim(injections []Injection) { n.Arm(injections) }

// Deprecated: Use [Register.Hits].
func (r *Register) Passages() []Hit { return r.Hits() }
