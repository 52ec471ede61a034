package draw

import "tribune/scenarios/spec"

// Deprecated: Use [Sensitive].
func Delicate(s spec.Scenario) bool { return Sensitive(s) }
