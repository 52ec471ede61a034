// Package fsm is the replicated state machine: a table maps command types to the functions that apply
// them to the store; the package also writes and reads snapshots. raft applies committed commands
// through it, in the same order on every server, so results must depend on the commands alone.
//
// A command is a byte with its type, followed by its request in msgpack. A command of an unknown type
// stops the server, since its state would otherwise diverge from the other servers', unless the
// type has the flag IgnoreUnknown. Inside a Guarded command an unknown type is refused instead, so a new
// type must not be guarded before all servers know it. TxnType, RestoreType and GuardedType are not in
// the table: ApplyBatch handles them itself.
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
	"tribune/impl/authority"
	"tribune/impl/autopilot"
	"tribune/impl/internal/acl"
	"tribune/impl/internal/aclstate"
	"tribune/impl/internal/since"
	"tribune/impl/pack"
	"tribune/impl/store"
)

// Type is the type of a command. The numbers are part of the log's format.
type Type byte

// The commands.
const (
	RegisterType     Type = 0  // api.RegisterRequest; returns nil or error
	DeregisterType   Type = 1  // api.DeregisterRequest; returns nil or error
	KVSType          Type = 2  // api.KVApplyRequest; returns bool or error
	SessionType      Type = 3  // api.SessionApplyRequest; returns nil or error
	QueryType        Type = 5  // api.QueryApplyRequest; returns nil or error
	TombstoneType    Type = 6  // ReapRequest; returns nil or error
	CoordinateType   Type = 7  // api.CoordinateBatch; returns nil or error
	TxnType          Type = 8  // api.TxnRequest; returns api.TxnResponse or error
	CriticalTimeType Type = 64 // api.CriticalTimeRequest; returns nil or error
	AuthorityType    Type = 65 // api.CAInstallRequest; returns nil or error
	AutopilotType    Type = 66 // api.AutopilotApplyRequest; returns bool or error

	ACLType          Type = 70 // api.ACLApplyRequest; returns api.ACLApplyResponse or error
	ACLBootstrapType Type = 71 // aclstate.Bootstrap; returns api.ACLApplyResponse or error
	ACLBatchType     Type = 72 // aclstate.Batch; returns nil or error
	GuardedType      Type = 73 // Guarded, a command with its ACL token; returns its response or an error

	RestoreType Type = 80 // restore.Command; returns nil or error
)

// IgnoreUnknown, set as a flag in a type, lets servers skip the command if they do not know the type.
const IgnoreUnknown Type = 128

// ReapRequest removes the tombstones and lock-delay records at or below an index.
type ReapRequest struct {
	UpTo uint64
}

// applyFunc applies one command in a transaction and returns the result.
type applyFunc func(f *FSM, tx *store.Txn, index uint64, body []byte) any

// FSM is the replicated state machine. It implements raft.BatchingFSM.
type FSM struct {
	store        *store.Store
	handle       *codec.MsgpackHandle
	coders       *pack.Codec // pooled encoders and decoders for handle
	applyFuncs   map[Type]applyFunc
	log          *slog.Logger
	setLockDelay func(key string, delay time.Duration)
	delayChanges []delayChange // lock-delay changes of commands not yet committed to the store
	appendedAt   time.Time     // when the leader appended those commands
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
// at the end of a session, with the session's lock-delay, and with zero for each successful lock of a key.
// A restore calls it for the lock-delays that it starts or restarts. Their expiry is not part of the
// replicated state: each server measures them by its own clock.
func New(log *slog.Logger, setLockDelay func(key string, delay time.Duration)) (*FSM, error) {
	s, err := newStore()
	if err != nil {
		return nil, err
	}
	h := newHandle()
	return &FSM{
		store: s, handle: h, coders: pack.New(h),
		applyFuncs: map[Type]applyFunc{
			RegisterType: register, DeregisterType: deregister, KVSType: applyKVS, SessionType: applySession,
			TombstoneType:  reapTombstones,
			CoordinateType: applyCoordinates, QueryType: applyQuery, CriticalTimeType: applyCriticalTimes,
			AuthorityType: applyAuthority, AutopilotType: applyAutopilot,
			ACLType: aclApplyFunc(aclstate.Apply), ACLBootstrapType: aclApplyFunc(aclstate.ApplyBootstrap),
			ACLBatchType: applyACLBatch,
		},
		log: log, setLockDelay: setLockDelay,
	}, nil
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
	body, err := f.coders.Encode(request)
	if err != nil {
		return nil, fmt.Errorf("encode a command of type %d: %w", t, err)
	}
	return slices.Insert(body, 0, byte(t)), nil
}

func (f *FSM) decode(body []byte, request any) error {
	return f.coders.Decode(body, request)
}

func applyAuthority(f *FSM, tx *store.Txn, index uint64, body []byte) any {
	var r api.CAInstallRequest
	if err := f.decode(body, &r); err != nil {
		return fmt.Errorf("decode a root certificate: %w", err)
	}
	if err := authority.Install(tx, index, r); err != nil {
		return err
	}
	return nil
}

func applyAutopilot(f *FSM, tx *store.Txn, index uint64, body []byte) any {
	var r api.AutopilotApplyRequest
	if err := f.decode(body, &r); err != nil {
		return fmt.Errorf("decode an autopilot configuration: %w", err)
	}
	changed, err := autopilot.Apply(tx, index, r)
	if err != nil {
		return err
	}
	return changed
}

// Apply implements raft.FSM.
func (f *FSM) Apply(l *raft.Log) any { return f.ApplyBatch([]*raft.Log{l})[0] }

// ApplyBatch applies committed entries. Consecutive entries that were appended in the same second share a store
// transaction, except that each TxnType or RestoreType command gets its own: the former can fail half-way, and
// the latter can replace the store's tables.
func (f *FSM) ApplyBatch(logs []*raft.Log) []any {
	responses := make([]any, len(logs))
	tx := f.store.Write()
	for i, l := range logs {
		if i > 0 && l.AppendedAt.Unix() != f.appendedAt.Unix() { // a replayed batch can span hours
			f.commit(tx)
			tx = f.store.Write()
		}
		f.appendedAt = l.AppendedAt
		var permissions *acl.Authorizer
		if l.Type == raft.LogCommand && len(l.Data) > 0 && Type(l.Data[0]) == GuardedType {
			l = new(*l) // copy the entry, which belongs to raft, before changing it
			if l.Data, permissions, responses[i] = f.unguard(tx, l.Data[1:]); l.Data == nil {
				continue
			}
		}
		switch {
		case l.Type != raft.LogCommand:
		case len(l.Data) > 0 && Type(l.Data[0])&^IgnoreUnknown == TxnType:
			f.commit(tx)
			responses[i] = f.applyTxn(f.StateIndex(l.Index), l.Data[1:])
			tx = f.store.Write()
		case len(l.Data) > 0 && Type(l.Data[0]) == RestoreType:
			f.commit(tx)
			responses[i] = f.applyRestore(l.Index, l.Data[1:])
			tx = f.store.Write()
		default:
			responses[i] = f.apply(tx, l)
		}
		if permissions != nil {
			responses[i] = filterResponse(permissions, responses[i])
		}
	}
	f.commit(tx)
	return responses
}

// commit passes delayChanges to setLockDelay and then commits tx, so that a client that sees a free lock
// is also subject to its lock-delay.
func (f *FSM) commit(tx *store.Txn) {
	for _, c := range f.delayChanges {
		f.setLockDelay(c.key, c.delay)
	}
	f.delayChanges = nil
	if err := since.Record(tx, f.appendedAt); err != nil {
		f.log.Error("could not record the times of changes", "error", err)
	}
	tx.Commit()
}

func (f *FSM) apply(tx *store.Txn, l *raft.Log) any {
	if len(l.Data) == 0 {
		return fmt.Errorf("raft entry %d holds no command", l.Index)
	}
	t := Type(l.Data[0])
	apply := f.applyFuncs[t&^IgnoreUnknown]
	switch {
	case apply != nil:
		return apply(f, tx, f.StateIndex(l.Index), l.Data[1:])
	case t&IgnoreUnknown != 0:
		f.log.Warn("skipping a command of an unknown type, written by a newer version", "type", t&^IgnoreUnknown,
			"index", l.Index)
		return nil
	}
	panic(fmt.Sprintf("raft entry %d holds a command of unknown type %d, written by a newer version: this server "+
		"must be upgraded", l.Index, t))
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
