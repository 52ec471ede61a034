package fsm

import (
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"

	"tribune/impl/api"
	"tribune/impl/base/pack"
	"tribune/impl/fsm/kvpack"
	"tribune/impl/fsm/since"
	"tribune/impl/store"
	"tribune/impl/store/feature"
)

// FSM is the replicated state machine. It implements raft.BatchingFSM.
type FSM struct {
	store        *store.Store
	handle       *codec.MsgpackHandle
	coders       *pack.Codec // pooled encoders and decoders for handle
	commands     map[Type]command
	log          *slog.Logger
	setLockDelay func(key string, delay time.Duration)
	delayChanges []delayChange // lock-delay changes of commands not yet committed to the store
	appendedAt   time.Time     // when the leader appended those commands
	unknown      error         // set by the first command that this release cannot apply
	offset       atomic.Uint64 // copy of restore.Record.Offset
}

// endLockDelay ends the lock-delay of a newly locked key. A server that replays old commands restarts delays
// that expired long ago; a later lock of the key proves that its delay is over.
func (f *FSM) endLockDelay(key string) {
	f.delayChanges = append(f.delayChanges, delayChange{key: key})
}

// delayChange starts the lock-delay of a key whose session has ended, or, with a zero delay, ends that of a
// newly locked key.
type delayChange struct {
	key   string
	delay time.Duration
}

var _ raft.BatchingFSM = (*FSM)(nil)

// New returns a state machine with an empty store. It calls setLockDelay for each key that loses its lock
// at the end of a session with a lock-delay, with that delay, and with zero for each successful lock of a key.
// A restore calls it for the lock-delays that it starts or restarts. Their expiry is not part of the
// replicated state: each server measures them by its own clock.
func New(log *slog.Logger, setLockDelay func(key string, delay time.Duration)) (*FSM, error) {
	s, err := newStore()
	if err != nil {
		return nil, err
	}
	h := newHandle()
	return &FSM{store: s, handle: h, coders: pack.New(h), commands: commands(), log: log, setLockDelay: setLockDelay}, nil
}

// newHandle returns the settings for the msgpack form of commands and snapshots. Map keys are
// sorted, so that equal states have equal snapshots.
func newHandle() *codec.MsgpackHandle {
	h := &codec.MsgpackHandle{WriteExt: true}
	h.Canonical = true
	return h
}

// Store returns the store that holds the state.
func (f *FSM) Store() *store.Store { return f.store }

// Encode encodes a request as a command of type t.
func (f *FSM) Encode(t Type, request any) ([]byte, error) {
	if r, ok := request.(*api.KVApplyRequest); ok && r != nil {
		const overhead = 160 // usually enough for the other fields
		command := append(make([]byte, 0, overhead+len(r.Entry.Key)+len(r.Entry.Value)), byte(t))
		return kvpack.AppendWrite(command, r), nil
	}
	body, err := f.coders.Encode(request)
	if err != nil {
		return nil, fmt.Errorf("encode a command of type %d: %w", t, err)
	}
	return slices.Insert(body, 0, byte(t)), nil
}

func (f *FSM) decode(body []byte, request any) error {
	if kvpack.Decode(body, request) > 0 {
		return nil
	}
	return f.coders.Decode(body, request)
}

// Apply implements raft.FSM.
func (f *FSM) Apply(l *raft.Log) any { return f.ApplyBatch([]*raft.Log{l})[0] }

// batch holds the store transaction that consecutive commands share.
type batch struct{ tx *store.Txn }

// ApplyBatch is like TryApplyBatch, but panics in place of an error.
func (f *FSM) ApplyBatch(logs []*raft.Log) []any {
	responses, err := f.TryApplyBatch(logs)
	if err != nil {
		panic(err.Error())
	}
	return responses
}

// TryApplyBatch applies committed entries. Consecutive entries that were appended in the same second share a store
// transaction, except for the commands that need one of their own. At a command of an unknown type it returns an
// error, and applies nothing from then on.
func (f *FSM) TryApplyBatch(logs []*raft.Log) ([]any, error) {
	responses := make([]any, len(logs))
	b := &batch{f.store.Write()}
	for i, l := range logs {
		if f.unknown != nil {
			break
		}
		if i > 0 && l.AppendedAt.Unix() != f.appendedAt.Unix() { // a replayed batch can span hours
			f.commit(b.tx)
			b.tx = f.store.Write()
		}
		f.appendedAt = l.AppendedAt
		f.store.SetLegacy(!feature.WriteRules.Enabled(b.tx))
		if l.Type == raft.LogCommand {
			responses[i] = f.apply(b, l)
			f.recordTimes(b.tx) // now, because the next entry may reverse a change
		}
	}
	f.commit(b.tx)
	return responses, f.unknown
}

// commit passes delayChanges to setLockDelay and then commits tx, so that a client that sees a free lock
// is also subject to its lock-delay.
func (f *FSM) commit(tx *store.Txn) {
	for _, c := range f.delayChanges {
		f.setLockDelay(c.key, c.delay)
	}
	f.delayChanges = nil
	f.recordTimes(tx)
	tx.Commit()
}

func (f *FSM) recordTimes(tx *store.Txn) {
	if err := since.Record(tx, f.appendedAt); err != nil {
		f.log.Error("could not record the times of changes", "error", err)
	}
}

func (f *FSM) apply(b *batch, l *raft.Log) any {
	if len(l.Data) == 0 {
		return fmt.Errorf("raft entry %d holds no command", l.Index)
	}
	t, body := Type(l.Data[0]), l.Data[1:]
	if t&^IgnoreUnknown == GuardedType {
		return f.applyGuarded(b, l.Index, body)
	}
	c, known := f.lookUp(t, l.Index)
	if !known {
		return nil
	}
	return f.run(b, c, l.Index, body)
}

// lookUp returns the command of a type. If the type is unknown, it sets f.unknown, unless the command may be skipped.
func (f *FSM) lookUp(t Type, raftIndex uint64) (c command, known bool) {
	if c, known = f.commands[t&^IgnoreUnknown]; known {
		return c, true
	}
	if t&IgnoreUnknown == 0 {
		f.unknown = fmt.Errorf("raft entry %d holds a command of unknown type %d, written by a newer version: this server "+
			"must be upgraded", raftIndex, t)
		return c, false
	}
	f.log.Warn("skipping a command of an unknown type, written by a newer version", "type", t&^IgnoreUnknown,
		"index", raftIndex)
	return c, false
}

// run applies a command in the transaction of b, or between that and the next one.
func (f *FSM) run(b *batch, c command, raftIndex uint64, body []byte) any {
	if !c.ownTxn {
		return c.apply(f, b.tx, f.StateIndex(raftIndex), body)
	}
	f.commit(b.tx)
	response := c.apply(f, nil, f.StateIndex(raftIndex), body)
	b.tx = f.store.Write()
	return response
}

// Snapshot captures the state; raft writes it while further commands are applied.
func (f *FSM) Snapshot() (raft.FSMSnapshot, error) {
	return &snapshot{tx: f.store.Read(), handle: f.handle}, nil
}

// Restore replaces the state with a snapshot.
func (f *FSM) Restore(from io.ReadCloser) error {
	err := f.store.Restore(func(tx *store.Txn) error { return f.load(tx, from) })
	if cerr := from.Close(); err == nil {
		err = cerr
	}
	if err != nil {
		return fmt.Errorf("restore a snapshot: %w", err)
	}
	return nil
}
