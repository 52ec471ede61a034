// Package testrt has the patches of the Go runtime that only the binaries of simctl test get. They apply after those of
// sim/detrt, and also extend the files that these add. So they neither slow other simulations down nor change their runs.
package testrt

import (
	"slices"

	"tribune/sim/detrt/overlay"
)

// Patches returns the patches, in order.
func Patches() []overlay.Patch { return slices.Concat(bubbles, orders, process) }

// after returns a patch that inserts lines after a text that ends a line.
func after(name, why, file, text, lines string) overlay.Patch {
	return overlay.Patch{Name: name, Why: why, File: file, Old: text + "\n", New: text + "\n" + lines + "\n"}
}
