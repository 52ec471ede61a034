package format

import "tribune/scenarios/spec"

// Deprecated: Use [ValidFaults].
func Fitting(s spec.Scenario, faults []spec.Fault) []spec.Fault { return ValidFaults(s, faults) }
