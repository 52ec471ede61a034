package machine

import "time"

// Deprecated: Use [MaxSuspicion].
func SuspicionAtMost(n int) time.Duration { return MaxSuspicion(n) }

// Deprecated: Use [Machine.Healthy].
func (m *Machine) Well(now, since time.Duration) bool { return m.Healthy(now, since) }

// Deprecated: Use [ProbeInterval].
const ProbeEvery = ProbeInterval
