// Package checker finds the anomalies in the histories of clients. It has a file for each check, which takes only plain values.
// Package harness chooses the checks of a run, in check.go, and names their anomalies for users, in check_kinds.go.
//
// # Plain histories
//
// [LostWrites], [Eventual], [DroppedWrites], [Durable], [NeverFound] and the comparison of [Responses] need only the operations.
//
// # Stores with revisions, logs, queues and locks
//
// [Store], [Log], [Queue] and [Lock] also need the details of each operation; see [Run].
//
// These systems number their own events: a store gives each write a revision, and a log gives each message an offset.
// Both are called positions here. Since the responses state the order, the checkers need not search for one. They
// collect what each response says about a position, and report the responses that contradict each other or real time.
//
// All written values must differ, so that a value identifies its write. A history is in the order in which its
// operations returned. An operation with an unknown outcome may take effect at any time after its call, or never.
//
// # Interactive transactions
//
// [Transactions] passes their details to package isolation.
package checker

import (
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"tribune/linearizability"
	"tribune/linearizability/isolation"
)

// The kinds of operations, besides get, put, cas and delete.
const (
	Transact    linearizability.Kind = "txn"
	ReadOnlyTxn linearizability.Kind = "read-only txn"
	Compact     linearizability.Kind = "compact"
	Watch       linearizability.Kind = "watch"
	Append      linearizability.Kind = "append"
	Subscribe   linearizability.Kind = "subscribe"
	Enqueue     linearizability.Kind = "enqueue"
	Dequeue     linearizability.Kind = "dequeue"
	Acquire     linearizability.Kind = "acquire"
	Renew       linearizability.Kind = "renew"
	Release     linearizability.Kind = "release"
)

// Op is an operation of a history, with its details.
type Op struct {
	linearizability.Op
	Detail
}

// Detail is the part of an operation that a linearizability.Op has only as text.
type Detail struct {
	// Position is the number in the response: the store's revision (0: not reported), the offset of an appended
	// message (negative: not reported), or a fencing token.
	Position int64     `json:",omitempty"`
	Txn      *Txn      `json:",omitempty"` // for a read or write of a store
	Delivery *Delivery `json:",omitempty"` // for a watch or a subscription
	Revision int64     `json:",omitempty"` // that a compaction requests
	// Compacted says that the request was refused, since the system has discarded the positions that it needs.
	Compacted bool `json:",omitempty"`
	// Complete marks the end of a final read: the delivery of a write that began after the clients were done, or the
	// dequeue that left the queue empty.
	Complete bool `json:",omitempty"`
	// Idle marks a dequeue that waited in vain, after all nodes had found the queue empty. It has removed nothing.
	Idle bool `json:",omitempty"`

	// For an interactive transaction; see isolation.Txn. Session is 0 if the client could not connect.
	Steps   []isolation.Step `json:",omitempty"`
	Session int              `json:",omitempty"`
	Settled time.Duration    `json:",omitempty"`
}

// A Run is what the checkers know about a run.
type Run struct {
	History []Op
	// Accepts reports whether an anomaly is a known problem, which must hide only its own consequences. It may be nil.
	Accepts func(linearizability.Anomaly) bool
	// Faults are the periods in which a fault, or the recovery from it, may have affected the system.
	Faults []Period
	Pauses []Pause
	Clocks Clocks
	// Settle is the time for which a queue was empty at the end of its final read.
	Settle time.Duration
}

// A Period is an interval of a run's time.
type Period struct{ From, Until time.Duration }

func (p Period) overlaps(from, until time.Duration) bool { return p.From <= until && from <= p.Until }

// A Pause is a period in which the process of a client was stopped.
type Pause struct {
	Client int
	Period
}

// disturbed reports whether a fault may have affected the system between two times.
func (r Run) disturbed(from, until time.Duration) bool {
	return slices.ContainsFunc(r.Faults, func(p Period) bool { return p.overlaps(from, until) })
}

// String describes the operation for the text of an anomaly.
func (o *Op) String() string {
	request := strings.TrimSpace(fmt.Sprintf("%s %s", o.Kind, o.Key))
	if o.Value != "" {
		request += "=" + o.Value
	}
	if o.Mode != "" {
		request += " (" + o.Mode + ")"
	}
	return fmt.Sprintf("client %d's %s on %s at %.3f s", o.Client, request, o.ServedBy, o.Call.Seconds())
}

func (o *Op) succeeded() bool { return o.Outcome == linearizability.OK }

// Result is the result of a check.
type Result struct {
	Anomalies []linearizability.Anomaly // the most serious first
	Weakened  string                    // says which part of the check could not be done; "" if none
	// Contradictory says that a store has shown data that fits no single history, for example on replicas that have diverged.
	Contradictory bool
}

// A mark is a number that an operation has established by its return.
type mark struct {
	number int64
	op     *Op
}

// highWater holds the highest mark over time.
type highWater []mark

// raise adds a mark. The operations must be added in the order in which they returned.
func (h *highWater) raise(number int64, o *Op) {
	if n := len(*h); n == 0 || number > (*h)[n-1].number {
		*h = append(*h, mark{number, o})
	}
}

// before returns the highest mark of the operations that returned before t, and whether there is one.
func (h highWater) before(t time.Duration) (mark, bool) {
	i := sort.Search(len(h), func(i int) bool { return h[i].op.Return >= t })
	if i == 0 {
		return mark{}, false
	}
	return h[i-1], true
}

// FailedWrite means that a client saw the value of a write that had been refused.
const FailedWrite linearizability.AnomalyKind = "failed write that took effect"

// checkOrigin reports whether a value that reader saw can stem from writer, which is nil if no client wrote that
// value to the key. If it cannot, checkOrigin adds an anomaly.
func (f *findings) checkOrigin(key, value string, reader, writer *Op) bool {
	switch {
	case writer == nil || writer.Call > reader.Return:
		f.add(linearizability.NeverWritten, key, []*Op{reader}, "%v got %s=%s, which no client had written", reader, key, value)
	case writer.Outcome == linearizability.Failed:
		f.add(FailedWrite, key, []*Op{reader, writer}, "%v got %s=%s, but %v failed with: %s",
			reader, key, value, writer, writer.Error)
	default:
		return true
	}
	return false
}

// keyValue identifies a write.
type keyValue struct{ key, value string }

// pointers returns a pointer to each operation of a history.
func pointers(history []Op) []*Op {
	ops := make([]*Op, len(history))
	for i := range history {
		ops[i] = &history[i]
	}
	return ops
}
