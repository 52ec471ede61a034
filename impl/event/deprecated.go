package event

// Deprecated: Use [QueueSize].
const Queue = QueueSize
