package search

import "tribune/scenarios/verdict"

// Deprecated: Use [Describe].
func Story(r verdict.Result) string { return Describe(r) }
