package values

// Deprecated: Use [ErrWrongNode], which is the same value.
var ErrElsewhere = ErrWrongNode
