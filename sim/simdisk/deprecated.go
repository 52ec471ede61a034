package simdisk

// Deprecated: Use [View.CollectIfLowOnSpace].
func (v View) CollectIfShort() { v.CollectIfLowOnSpace() }
