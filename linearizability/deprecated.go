package linearizability

// Picture is the former name of [Result.Visualization].
//
// Deprecated: Use [Result.Visualization].
func (r Result) Picture() string { return r.Visualization() }
