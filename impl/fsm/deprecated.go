package fsm

// Deprecated: Use [CriticalTimeType].
const SpellType = CriticalTimeType
