package debugger

// Deprecated: Use [MaxHits].
const Passages = MaxHits

// Deprecated: Use [ErrDiverged], which is the same value.
var ErrAnother = ErrDiverged
