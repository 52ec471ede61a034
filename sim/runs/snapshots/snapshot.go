// Package snapshots takes a snapshot of a stopped run: the processes, disks, sockets and goroutines of its nodes, and
// the state that their programs report.
//
//   - snapshot.go: the snapshot, which is plain data that the run's process sends to its parent.
//   - take.go: taking it, in the run's process, from an idle world.
package snapshots

import (
	"encoding/json"
	"time"

	"tribune/sim"
	"tribune/sim/simdisk"
	"tribune/sim/simnet"
)

// Stop is the moment at which to take a snapshot.
type Stop struct {
	Event uint64        // the number of a trace event, counted from 0
	After time.Duration // virtual time since that event
}

// Snapshot is the state of a run at one moment.
type Snapshot struct {
	At          time.Duration // virtual time since the start of the run, without any node's clock skew
	Events      uint64        // number of events recorded until then
	Fingerprint string        // fingerprint of those events
	Nodes       []Node        // sorted by name
	Goroutines  string        // a dump of all goroutines, in the format of runtime.Stack
}

// Node returns the node with the given name, or nil if there is none.
func (s Snapshot) Node(name string) *Node {
	for i := range s.Nodes {
		if s.Nodes[i].Name == name {
			return &s.Nodes[i]
		}
	}
	return nil
}

// Node is the state of a simulated machine.
type Node struct {
	Name    string
	Running bool // a process runs on it
	Paused  bool
	Starts  int    // number of processes that were started on it
	Err     string // error of the last process that ended; see sim.Node.Err
	Clock   sim.Clock
	Files   []simdisk.FileInfo
	Sockets []simnet.Socket
	// State holds the named parts of the program's state, such as "raft", as JSON; nil if none was queried.
	State map[string]json.RawMessage
	// Silent lists the parts whose query has not completed, because it waits for a lock, a goroutine or the disk.
	Silent []string
}

// Part decodes a part of a node's state. It returns nil if the node did not report the part, or if decoding fails.
func Part[T any](n *Node, part string) *T {
	text, reported := n.State[part]
	if !reported {
		return nil
	}
	v := new(T)
	if json.Unmarshal(text, v) != nil { // a different build may have encoded it differently
		return nil
	}
	return v
}
