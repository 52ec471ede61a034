package lab

// Rest is an older name of [Lab.Quiesce].
//
// Deprecated: Use [Lab.Quiesce].
func (l *Lab) Rest() { l.Quiesce() }

// Mend ends a Cut.
//
// Deprecated: Use [Machine.Heal].
func (m *Machine) Mend() { m.Heal() }
