package outage

// Deprecated: Use [Injection].
type Strike = Injection

// Deprecated: Use [AttributionWindow].
const After = AttributionWindow
