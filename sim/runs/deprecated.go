package runs

// Deprecated: Use [Spec].
type Order = Spec

// Deprecated: Use [ExitError].
type Death = ExitError
