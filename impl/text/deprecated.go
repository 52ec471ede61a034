package text

// IsMarked is the former name of HasBOM.
//
// Deprecated: Use [HasBOM].
func IsMarked(b []byte) bool { return HasBOM(b) }
