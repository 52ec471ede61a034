package detrt

import (
	_ "embed"

	"tribune/sim/overlay"
)

//go:embed runtime_identity.go.txt
var runtimeIdentity string

// identities has the patches that keep the identities of objects. The patch identity-hash of each Go release uses them.
var identities = []overlay.Patch{{
	Name: "identity",
	Why:  "the functions that the other patches of identities call",
	File: "runtime/tribune_identity.go",
	New:  runtimeIdentity,
}, {
	Name: "identity-field",
	Why:  "a span has the identities of its objects",
	File: "runtime/mheap.go",
	Old:  "	pinnerBits *gcBits // bitmap for pinned objects; accessed atomically\n",
	New:  "	pinnerBits *gcBits // bitmap for pinned objects; accessed atomically\n	simIdentities *gcBits\n",
}, {
	Name: "identity-free",
	Why:  "live objects would lose their identities, and new objects get the identities of freed ones",
	File: "runtime/mgcsweep.go",
	Old:  "	if s.pinnerBits != nil {\n",
	New:  "	s.simSweep()\n	if s.pinnerBits != nil {\n",
}}
