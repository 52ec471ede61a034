package dns

// Deprecated: Use [QueryResult].
type Executed = QueryResult
