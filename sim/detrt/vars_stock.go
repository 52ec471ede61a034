//go:build !tribune_sim

package detrt

// SetVariables does nothing without the overlay.
func SetVariables(Variables) {}

// InitProcess does nothing without the overlay.
func InitProcess(program int) {}

// Init does nothing without the overlay.
func Init(program int) {}

// NoVariables does nothing without the overlay.
func NoVariables() {}
