package sim

// Right reports whether the clock runs at the rate of true time.
//
// Deprecated: Use [Clock.HasDrift], which reports the opposite.
func (c Clock) Right() bool { return !c.HasDrift() }

// Deprecated: Use [World.OutOfBand].
func (w *World) Aside(f func()) { w.OutOfBand(f) }

// Deprecated: Use [World.DeliveredBytes].
func (w *World) Carried() uint64 { return w.DeliveredBytes() }

// Deprecated: Use [World.WaitIdle].
func (w *World) Rest() { w.WaitIdle() }
