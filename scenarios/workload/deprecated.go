package workload

// Deprecated: Use [Meaning].
func Promise(name string) string { return Meaning(name) }

// Deprecated: Use [audit.Start].
const AuditsBegin = AuditStart
