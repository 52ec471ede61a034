package workload

// Deprecated: Use [Meaning].
func Promise(name string) string { return Meaning(name) }

// Deprecated: Use [AuditStart].
const AuditsBegin = AuditStart
