// Package look keeps an import path of release 0.1.0.
//
// Deprecated: Use [tribune/sim/look] and [tribune/scenarios/state].
package look

import (
	"tribune/scenarios/state"
	"tribune/sim/look"
)

// Deprecated: Use the types of [tribune/sim/look].
type (
	Node = look.Node
	Seen = look.Snapshot
	Stop = look.Stop
)

// Deprecated: Use the types of [tribune/scenarios/state].
type (
	Catalog = state.Catalog
	Entry   = state.Entry
	Local   = state.Local
	Log     = state.Log
	Raft    = state.Raft
	Service = state.Service
)
