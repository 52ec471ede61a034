package detrt

// GoVersions is the oldest supported major release of Go.
//
// Deprecated: Use [Patches], which returns an error for an unsupported release.
const GoVersions = "go1.26"

// Deprecated: Use [NoVariables].
func Aloof() { NoVariables() }

// Deprecated: Use [OutOfBand].
func Aside(f func()) { OutOfBand(f) }

// Deprecated: Use [InitProcess].
func Own(program int) { InitProcess(program) }

// Deprecated: Use [TurnStats].
func Taken() Turns { return TurnStats() }

// Deprecated: Use [Call.Buffer].
func (c Call) Room(arg int, n uintptr) []byte { return c.Buffer(arg, n) }

// Deprecated: The runtime releases a timer when it is stopped, so DropStoppedTimers does nothing.
func DropStoppedTimers() {}
