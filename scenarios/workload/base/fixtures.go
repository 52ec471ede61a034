package base

import (
	_ "embed"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"tribune/scenarios/workload/modellog"
)

const (
	// HTTPPort is the port of the agents' HTTP API.
	HTTPPort = 8500
	// EventsKept is the number of user events that an agent keeps.
	EventsKept = 256
	// ExternalPrefix begins the names of the nodes without an agent that clients register.
	ExternalPrefix = "ext"
)

// ConsulSnapshot was saved by Consul 1.7.3. Of its keys, one is deleted when its node fails, and one when
// a session with a TTL of 10s expires.
//
//go:embed consul.snap
var ConsulSnapshot []byte

// The content of ConsulSnapshot.
const (
	ConsulSnapshotIndex = modellog.ConsulSnapshotIndex
	ConsulKeyPrefix     = modellog.ConsulKeyPrefix // prefix of its keys
	ConsulKeyCount      = 3                        // number of those keys
)

// NodeOfCommand returns the node that a command of the catalog names, or "".
func NodeOfCommand(command []byte) string {
	var decoded struct{ Node string }
	if codec.NewDecoderBytes(command[1:], &codec.MsgpackHandle{}).Decode(&decoded) != nil {
		return ""
	}
	return decoded.Node
}
