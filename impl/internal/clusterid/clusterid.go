// Package clusterid defines the identity of a cluster: the servers and client agents of one datacenter.
//
// A leader commits the ID once, and it never changes: a restore and a recovery keep it. Raft, RPC and gossip
// verify it, so that a reused address or a mistaken join does not mix two clusters. It guards against accidents, and is
// no secret.
package clusterid

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"
)

// An ID identifies a cluster. Its upper 42 bits are the Unix time of its creation in milliseconds, and the rest is random.
type ID uint64

// None is the ID of an agent that does not know its cluster, or whose cluster has no identity yet.
const None ID = 0

const randomBits = 22

// New returns the ID for a cluster that is created at the given time.
func New(now time.Time) ID {
	return ID(now.UnixMilli())<<randomBits | (1 + rand.N(ID(1<<randomBits-1)))
}

// Parse is the reverse of String. It returns None for any other text.
func Parse(text string) ID {
	n, err := strconv.ParseUint(text, 16, 64)
	if err != nil {
		return None
	}
	return ID(n)
}

// String returns 16 hexadecimal digits, or "" for None.
func (id ID) String() string {
	if id == None {
		return ""
	}
	return fmt.Sprintf("%016x", uint64(id))
}

// Created returns the time at which the ID was created, by the clock of the server that did so.
func (id ID) Created() time.Time { return time.UnixMilli(int64(id >> randomBits)) }

// Conflicts reports whether both IDs are known and differ.
func (id ID) Conflicts(other ID) bool { return id != None && other != None && id != other }

// A MismatchError is the refusal of an agent of another cluster.
type MismatchError struct {
	Agent     string // such as "the server at 10.0.0.1:8300"
	Got, Want ID
}

func (e *MismatchError) Error() string {
	return fmt.Sprintf("%s belongs to cluster %v, not to cluster %v: check the address, and force-leave a member that no "+
		"longer has it. To move an agent to another cluster, run 'tribune leave' there, and delete serf/cluster.json "+
		"(client agent) or raft (server; it loses its data) in its data_dir", e.Agent, e.Got, e.Want)
}
