package report

// Deprecated: Use [Summary].
type Judged = Summary

// Deprecated: Use [Summarize].
func Judge(r Run, dir string, err error) Summary { return Summarize(r, dir, err) }

// Deprecated: Use [ErrOtherVersion].
var ErrAnother = ErrOtherVersion
