// Package state defines the state of an agent as the debugger shows it, and the queries that read it.
//
//   - state.go: the parts of the state.
//   - queries.go: querying an agent, in the run's process.
package state

import (
	"tribune/impl/api"
	"tribune/impl/consensus"
)

// The parts of an agent's state, with their types. A client agent has only PartMembers and PartLocal.
const (
	PartRaft     = "raft"     // Raft
	PartLog      = "log"      // Log
	PartMembers  = "members"  // []api.Member
	PartCatalog  = "catalog"  // Catalog
	PartSessions = "sessions" // []api.Session
	PartKV       = "kv"       // []api.DirEntry
	PartLocal    = "local"    // Local
)

// Raft is the raft state of a server.
type Raft struct {
	consensus.Status
	LeaderID, LeaderAddress string            // as known to this server
	Group                   []string          // addresses in its raft configuration
	Stats                   map[string]string // raft's own statistics
	Digest                  string            // SHA-256 of the replicated state, or the error of computing it
}

// Log is the tail of a server's raft log.
type Log struct {
	Entries []Entry // latest first
	Err     string  // why earlier entries could not be read
}

// Entry is an entry of the log.
type Entry struct {
	Index, Term uint64
	Text        string // a description
}

// Catalog is a server's copy of the catalog.
type Catalog struct {
	Nodes    []api.Node
	Services []Service
	Checks   []api.HealthCheck
}

// Service is an instance of a service.
type Service struct {
	Node string
	api.NodeService
}

// Local holds the agent's own registrations.
type Local struct {
	InSync   bool
	Services []api.AgentService
	Checks   []api.HealthCheck
}
