package api

// Deprecated: Use [CriticalTime].
type Spell = CriticalTime

// Deprecated: Use [CriticalTimeNote].
type SpellNote = CriticalTimeNote

// Deprecated: Use [CriticalTimeRequest].
type SpellRequest = CriticalTimeRequest
