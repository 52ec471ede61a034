package harness

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
)

// Store is the [Workload] of a key/value store with revisions, such as etcd. Its functions adapt the store's client,
// whose connections have the type C. Connect, Get and Put are required; the harness generates only the operations
// that the other fields make possible.
//
// Each write that changes a key must get a revision of its own, which is higher than all earlier ones. The store has
// none of the [System]'s Keys at first, and only the clients change them.
//
// A function that returns a revision returns that of the whole store after the operation, or 0 if the store does not
// report it. After an error it is unknown whether the operation has taken effect, unless the error wraps
// [ErrNotApplied]. The functions must not retry a write that may have taken effect.
type Store[C any] struct {
	// Connect opens a connection to the node c.At, and to no other. The connection must outlive ctx. After an error
	// other than ErrCompacted, the harness closes it and opens another one.
	Connect func(ctx context.Context, c *Client) (C, error)
	// Close may be nil.
	Close func(conn C) error

	// Get returns the entries that exist. A key that does not exist is not an error.
	Get func(ctx context.Context, conn C, r Read) (entries []Entry, revision int64, err error)
	// Put sets the value of a key.
	Put func(ctx context.Context, conn C, key, value string) (revision int64, err error)
	// Delete removes a key, and reports whether it existed.
	Delete func(ctx context.Context, conn C, key string) (deleted bool, revision int64, err error)
	// CompareAndSwap sets the value of c.Key if the condition holds, and reports whether it did.
	CompareAndSwap func(ctx context.Context, conn C, c Condition, value string) (swapped bool, revision int64, err error)
	// Txn executes a transaction. Its steps include deletes only if Delete is set.
	Txn func(ctx context.Context, conn C, t Txn) (TxnResult, error)
	// Compact lets the store discard its history before a revision. If it is set, nothing else may compact the store.
	// Functions return ErrCompacted for a request that needs a compacted revision. That is a KindUnfoundedRefusal if no
	// compaction explains it. Without Compact it is one if the request names no past revision, or if the node later serves that
	// revision without a fault in between.
	Compact func(ctx context.Context, conn C, revision int64) error
	// Watch passes each response of a watch to deliver, one at a time, until the watch fails or ctx ends. deliver may
	// block. Watches have connections of their own, on which calls of Watch and RequestProgress overlap.
	Watch func(ctx context.Context, conn C, w Watch, deliver func(WatchResponse)) error
	// RequestProgress asks the store to report the progress of the connection's watches. It need not wait for that.
	RequestProgress func(ctx context.Context, conn C) error

	// Prefixes says that Get and Watch support the field Prefix.
	Prefixes bool
	// PastReads says that Get supports Read.Revision, and Txn supports Step.Revision.
	PastReads bool
	// LocalReads says that Get supports Read.Local. Unless System.Agree is set, the replicas must then agree on all keys.
	LocalReads bool
	// Coalesces allows a watch to skip a change that a later one of the same key has replaced, as a blocking query does.
	// An Event with Deleted then says only that the key is absent at its Revision, even if it never existed. The watch may
	// also skip the deletion of an entry that it has not delivered. It must still deliver no event from before its start.
	Coalesces bool
	// MaxValueSize is the size in bytes up to which a third of the cases pad their values; 0: only LargeValues pads them.
	MaxValueSize int
}

// ErrCompacted means that a [Store] no longer has the revision that was requested, or a [Log] the offset. It wraps [ErrNotApplied].
var ErrCompacted = fmt.Errorf("%w: the revision is compacted", ErrNotApplied)

// A Read is a request to read from a [Store]. It must be linearizable, unless Local is set.
type Read struct {
	Key      string
	Prefix   bool  // read all keys that begin with Key, which may be empty
	Revision int64 // read the state at this revision; 0: the latest state
	Local    bool  // read the node's own copy of the data, which may be behind
}

// An Entry is a key of a [Store], with its value.
type Entry struct {
	Key, Value string
	Revision   int64 // of the write that set the value
}

// A Condition holds if a key was last written at Revision or, if Revision is 0, does not exist.
type Condition struct {
	Key      string
	Revision int64
}

// A Txn is a transaction of a [Store]. It atomically executes the steps of Then if all conditions hold, and otherwise
// those of Else. No key occurs twice in Then, or twice in Else.
type Txn struct {
	If         []Condition
	Then, Else []Step
}

// A Step is a part of a [Txn].
type Step struct {
	Kind     linearizability.Kind // Get, Put or Delete
	Key      string
	Value    string // for a Put
	Revision int64  // for a Get, as in Read
}

// TxnResult is the result of a [Txn].
type TxnResult struct {
	Succeeded bool         // all conditions held
	Revision  int64        // of the store, after the transaction
	Steps     []StepResult // one for each step that was executed
}

// StepResult is the result of a [Step].
type StepResult struct {
	Entries []Entry // for a Get: the entry, if the key exists
	Deleted bool    // for a Delete: the key existed
}

// A Watch is a request for the changes of a [Store].
type Watch struct {
	Key    string
	Prefix bool // as in Read
	// Revision is the first revision of interest, which may be in the future; 0: the watch begins when the store gets it.
	Revision int64
}

// A WatchResponse has events, or reports progress, or both.
type WatchResponse struct {
	Events []Event
	// Progress, if not 0, says that the watch has now delivered all its events up to and including that revision.
	Progress int64
}

// An Event is a change of a key of a [Store].
type Event struct {
	Key, Value string
	Revision   int64
	Deleted    bool // the Value is then ignored
}

// Do implements [Workload]. It works only for the operations that the harness generates, and for the reads of
// System.Agree.
func (s Store[C]) Do(ctx context.Context, c *Client, o *linearizability.Op) error {
	return doStore(ctx, c, o)
}

func (s Store[C]) features() storeFeatures {
	return storeFeatures{deletes: s.Delete != nil, swaps: s.CompareAndSwap != nil, txns: s.Txn != nil,
		compactions: s.Compact != nil, watches: s.Watch != nil, progress: s.RequestProgress != nil,
		prefixes: s.Prefixes, pastReads: s.PastReads, localReads: s.LocalReads, coalesces: s.Coalesces,
		maxValueSize: s.MaxValueSize}
}

func (s Store[C]) configure(system *System) error {
	switch {
	case s.Connect == nil || s.Get == nil || s.Put == nil:
		return errors.New("a Store needs Connect, Get and Put")
	case s.RequestProgress != nil && s.Watch == nil:
		return errors.New("a Store with RequestProgress needs Watch")
	}
	return s.features().configure(system)
}

func (s Store[C]) connect(ctx context.Context, c *Client) (connection, func(), error) {
	return connectWith(ctx, c, s.Connect, s.Close)
}

func (s Store[C]) begin(r *run, rng *rand.Rand) generator {
	return newStoreGenerator(r, rng, s, s.features())
}

func (s Store[C]) check(run checker.Run) checker.Result {
	return checker.Store(run, checker.StoreRules{Coalesces: s.Coalesces, CompactsItself: s.Compact == nil})
}

// storeClient is a Store without its type parameter.
type storeClient interface {
	get(ctx context.Context, conn connection, r Read) ([]Entry, int64, error)
	// write executes a put, delete, cas or txn, which is given as a transaction.
	write(ctx context.Context, conn connection, kind linearizability.Kind, t Txn) (TxnResult, error)
	compact(ctx context.Context, conn connection, revision int64) error
	watch(ctx context.Context, conn connection, w Watch, deliver func(WatchResponse)) error
	requestProgress(ctx context.Context, conn connection) error
}

func (s Store[C]) get(ctx context.Context, conn connection, r Read) ([]Entry, int64, error) {
	return s.Get(ctx, as[C](conn), r)
}

func (s Store[C]) write(ctx context.Context, conn connection, kind linearizability.Kind, t Txn) (r TxnResult, err error) {
	r = TxnResult{Succeeded: true, Steps: make([]StepResult, 1)}
	switch c := as[C](conn); kind {
	case linearizability.Put:
		r.Revision, err = s.Put(ctx, c, t.Then[0].Key, t.Then[0].Value)
	case linearizability.Delete:
		r.Steps[0].Deleted, r.Revision, err = s.Delete(ctx, c, t.Then[0].Key)
	case linearizability.CAS:
		r.Succeeded, r.Revision, err = s.CompareAndSwap(ctx, c, t.If[0], t.Then[0].Value)
		if !r.Succeeded {
			r.Steps = nil
		}
	default:
		return s.Txn(ctx, c, t)
	}
	return r, err
}

func (s Store[C]) compact(ctx context.Context, conn connection, revision int64) error {
	return s.Compact(ctx, as[C](conn), revision)
}

func (s Store[C]) watch(ctx context.Context, conn connection, w Watch, deliver func(WatchResponse)) error {
	return s.Watch(ctx, as[C](conn), w, deliver)
}

func (s Store[C]) requestProgress(ctx context.Context, conn connection) error {
	return s.RequestProgress(ctx, as[C](conn))
}
