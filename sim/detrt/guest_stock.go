//go:build !tribune_sim

package detrt

// Host does nothing without the overlay.
func Host(host func(main func())) {}

// Notice does nothing without the overlay.
func Notice(f func(function string)) {}

// SetPace does nothing without the overlay.
func SetPace(p Pace) {}
