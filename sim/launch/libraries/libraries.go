// Package libraries holds patches to third-party libraries that speed up simulations with many nodes. Unless
// the world has a Board, the patches do not change the libraries' behavior; `make libraries` tests that. They add one
// file to each library, with helpers that call into this module.
//
// Agents gossip through hashicorp/serf and hashicorp/memberlist. While a large pool starts, every agent
// receives messages about every other one many times, and handling them takes most of the processor time.
package libraries

import (
	"slices"

	"tribune/sim/detrt/overlay"
)

// Faster returns the patches. They belong together: use all of them or none.
func Faster() []overlay.Patch { return slices.Concat(memberlist, serf) }
