package mutants

// Deprecated: Use [GeneratedResult].
type Generated = GeneratedResult
