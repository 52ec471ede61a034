//go:build !tribune_sim

package detrt

// SetVariables does nothing without the overlay.
func SetVariables(Variables) {}

// Own does nothing without the overlay.
func Own(program int) {}

// Init does nothing without the overlay.
func Init(program int) {}

// Aloof does nothing without the overlay.
func Aloof() {}
