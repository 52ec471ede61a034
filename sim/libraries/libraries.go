// Package libraries has patches of released libraries that make worlds with many nodes cheaper. The
// patches change no result of a library, which `make libraries` tests. They add a file to each library, which calls this
// module.
//
// Agents gossip through hashicorp/serf and hashicorp/memberlist. While a large pool starts, every agent
// receives messages about every other one dozens of times, and handling them takes most of the processor time.
package libraries

import (
	"slices"

	"tribune/sim/overlay"
)

// Faster returns the patches. They belong together: a build uses all of them or none.
func Faster() []overlay.Patch { return slices.Concat(memberlist, serf) }
