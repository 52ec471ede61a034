package trace

import "time"

// Kind is the kind of an event.
type Kind uint8

// The kinds of events.
const (
	KindNone Kind = iota
	NetSend       // never recorded: packets appear only as NetDeliver or NetDrop
	NetDeliver
	NetDrop
	NetOpen  // a stream was established; recorded at the listening end only
	NetClose // a stream was closed locally: gracefully, unless Text is "abrupt"
	NetReset // a reset ended a stream (Text is "lost"), or a reset was sent (Text is "sent")
	DiskWrite
	DiskSync
	DiskMeta // a name or a length changed, as by create, rename or truncate
	DiskFail // an injected error, or a full disk
	Fault    // a fault began or ended, or the run branched
	Life     // node lifecycle: start, stop, signal, exit, panic, kill, pause, resume, power failure, unsynced data lost
	Log      // a log line of the node
	Op       // a client's operation was invoked or returned, or another step of the workload
	Check    // an invariant was violated

	// Recorded traces hold the numbers of the kinds, so new ones go here.

	NetShortRead // a read from Peer returned only Size bytes, since a TCP segment was split
)

// Event is an event in the world.
type Event struct {
	At   time.Duration // virtual time since the beginning of the world, without any node's clock skew
	Node string        // empty: the world itself
	Kind Kind
	Peer string // the other node or the file, depending on Kind
	Size int64  // bytes, if the kind has a size
	Sum  uint64 // hash of the payload, if there is one
	Text string // further details
	// After is the time that a delivered packet was in transit.
	After time.Duration
}

// Recorder receives events in order.
type Recorder interface {
	Record(Event)
}
