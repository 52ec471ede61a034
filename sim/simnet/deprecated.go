package simnet

// Deprecated: Use [Decide].
type Judge = Decide

// Deprecated: Use [Endpoint.SetResetOnClose].
func (e *Endpoint) Abrupt(on bool) { e.SetResetOnClose(on) }
