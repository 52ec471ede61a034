package runner

// Deprecated: Use [ExitError].
type Death = ExitError
