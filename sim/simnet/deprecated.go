package simnet

// Deprecated: Use [Decide].
type Judge = Decide
