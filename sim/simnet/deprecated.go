package simnet

// Deprecated: Use [Decide].
type Judge = Decide

// Deprecated: Use [Endpoint.SetResetOnClose].
func (e *Endpoint) Abrupt(on bool) {
	o := e.options
	o.ResetOnClose, o.Abrupt = false, on
	e.SetOptions(o)
}
