package raftsafety

// Deprecated: Use [Reporter].
type Court = Reporter

// Deprecated: Use [Monitor].
type Watch = Monitor
