package look

// Deprecated: Use [Snapshot].
type Seen = Snapshot

// Deprecated: Use [Query].
type Question = Query
