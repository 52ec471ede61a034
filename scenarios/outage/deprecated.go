package outage

// Deprecated: Use [Injection].
type Strike = Injection
