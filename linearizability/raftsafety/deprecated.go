package raftsafety

// Deprecated: Use [Reporter].
type Court = Reporter

// Deprecated: Use [Monitor].
type Watch = Monitor

// See is the former name of [Monitor.Observe].
//
// Deprecated: Use [Monitor.Observe].
func (m *Monitor) See(all []Observation) (elected []Observation) { return m.Observe(all) }
