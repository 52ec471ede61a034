//go:build !tribune_sim

package detrt

// Label returns "" without the overlay.
func Label() string { return "" }

// RevealMemStats does nothing without the overlay.
func RevealMemStats() {}

// Host does nothing without the overlay.
func Host(host func(main func())) {}

// Notice does nothing without the overlay.
func Notice(f func(function string)) {}

// OnBusy does nothing without the overlay.
func OnBusy(points uint64, f func(node string) (stop bool)) {}

// SetPace does nothing without the overlay.
func SetPace(p Pace) {}
