package first

// Look calls Analyze.
//
// Deprecated: Use [Analyze].
func Look(dir string) (Program, error) { return Analyze(dir) }
