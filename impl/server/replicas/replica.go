package replicas

import (
	"context"
	"errors"
	"sync"
	"time"

	"tribune/impl/api"
	"tribune/impl/consensus"
	"tribune/impl/fsm"
	"tribune/impl/store"
)

const (
	// recordTime is how long a server records without a request for its digest.
	recordTime = 5 * time.Second
	// catchUpTimeout is how long a server waits to reach the index of a round.
	catchUpTimeout = 2 * time.Second
	// holdTime is how long a server keeps the KV entries that it has hashed, for Rows.
	holdTime = 15 * time.Second
)

// A Replica is a server that takes part in rounds.
type Replica interface {
	// Begin begins a round, and ends the previous one.
	Begin(context.Context, BeginRequest) (Beginning, error)
	// Digest returns the hashes of the state at an index. It works once in a round.
	Digest(context.Context, DigestRequest) (Digest, error)
	// Remember keeps the findings of a round, and returns them.
	Remember(context.Context, RememberRequest) (Findings, error)
	// Rows lists the KV entries behind that digest which a token may read, from the start of a chunk. It returns as many as a
	// chunk has, or all that remain.
	Rows(context.Context, RowsRequest) ([]Row, error)
}

// BeginRequest is the request of Replica.Begin.
type BeginRequest struct {
	Round uint64 // random; the other requests repeat it
	ID    string // raft ID of the recipient
}

// Beginning is the response of Replica.Begin.
type Beginning struct {
	Index    uint64 // of the last applied entry
	Findings Findings
}

// DigestRequest is the request of Replica.Digest.
type DigestRequest struct{ Round, Index uint64 }

// RememberRequest is the request of Replica.Remember.
type RememberRequest struct {
	Round    uint64
	Findings Findings
}

// RowsRequest is the request of Replica.Rows.
type RowsRequest struct {
	Round uint64
	Chunk int
	api.QueryOptions
}

// Local is this server's side of the rounds. It has the methods of a Replica, but leaves the token of Rows to its caller.
type Local struct {
	raft   func() *consensus.Node
	store  *store.Store
	rounds pacer // a job lasts from Begin to the end of Digest
	lists  pacer // of Rows

	mu       sync.Mutex
	round    *round // the latest; nil before the first
	findings Findings
}

// round is what a server keeps between two requests. Local.mu guards its fields.
type round struct {
	id        uint64
	recording *consensus.Recording[*store.Txn] // nil once it is closed, or Digest has taken it
	done      func()                           // ends the pacer's job; called by whoever closes the recording
	entries   []*api.DirEntry                  // of the state that was hashed
	isHashed  bool                             // entries is valid
	expiry    *time.Timer                      // calls release
}

// release frees all that a round holds, unless Digest is working on it.
func (r *round) release() {
	r.expiry.Stop()
	r.entries = nil
	r.isHashed = false
	if r.recording != nil {
		r.recording.Close()
		r.recording = nil
		r.done()
	}
}

var errNoRound = errors.New("it has given up this comparison")

// NewLocal returns the Local of a server, whose current raft node applies its entries to state.
func NewLocal(raft func() *consensus.Node, state *store.Store) *Local {
	return &Local{raft: raft, store: state, rounds: newPacer(restAfterRound), lists: newPacer(restAfterRows)}
}

// Begin is described at Replica.
func (l *Local) Begin(ctx context.Context, req BeginRequest) (Beginning, error) {
	if req.ID != l.raft().ID() {
		return Beginning{}, errors.New("another server has its address")
	}
	if err := ctx.Err(); err != nil {
		return Beginning{}, err // a request that has waited, as during a pause, must not end a later round
	}
	l.EndRound() // its leader may be gone
	done, err := l.rounds.admit(ctx)
	if err != nil {
		return Beginning{}, err
	}
	recording, err := consensus.Record(l.raft(), l.store.Read)
	if err != nil {
		done()
		return Beginning{}, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	r := &round{id: req.Round, recording: recording, done: done}
	r.expiry = time.AfterFunc(recordTime, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		r.release()
	})
	if l.round != nil {
		l.round.release() // its Digest has ended during the wait
	}
	l.round = r
	return Beginning{Index: recording.First(), Findings: l.findings}, nil
}

// EndRound frees what the latest round holds.
func (l *Local) EndRound() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.round != nil {
		l.round.release()
	}
}

// isLatest reports whether the latest round has the given ID. The caller holds mu.
func (l *Local) isLatest(id uint64) bool { return l.round != nil && l.round.id == id }

// Digest is described at Replica.
func (l *Local) Digest(ctx context.Context, req DigestRequest) (Digest, error) {
	r, recording := l.takeRecording(req.Round)
	if recording == nil {
		return Digest{}, errNoRound
	}
	defer r.done()
	catchUp, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	view, err := recording.At(catchUp, req.Index)
	recording.Close()
	if err != nil {
		return Digest{}, err
	}
	state, err := fsm.Export(view)
	if err != nil {
		return Digest{}, err
	}
	digest, err := digestOf(ctx, *state)
	if err != nil {
		return Digest{}, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	r.entries = state.KV.Entries
	r.isHashed = true
	r.expiry.Reset(holdTime)
	return digest, nil
}

// takeRecording hands the recording of a round to the caller, who must close it. It returns nil if there is none.
func (l *Local) takeRecording(id uint64) (*round, *consensus.Recording[*store.Txn]) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.isLatest(id) {
		return nil, nil
	}
	recording := l.round.recording
	l.round.recording = nil
	return l.round, recording
}

// Remember is described at Replica.
func (l *Local) Remember(_ context.Context, req RememberRequest) (Findings, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.isLatest(req.Round) {
		return Findings{}, errNoRound
	}
	l.findings = req.Findings
	return l.findings, nil
}

// Findings returns what this server has last been asked to remember.
func (l *Local) Findings() Findings {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.findings
}

// Rows is described at Replica. mayRead reports whether the request's token may read a key.
func (l *Local) Rows(ctx context.Context, req RowsRequest, mayRead func(key string) bool) ([]Row, error) {
	done, err := l.lists.admit(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	entries, found := l.hashedEntries(req.Round)
	if !found {
		return nil, errNoRound
	}
	return rowsOf(entries, req.Chunk, mayRead), nil
}

// hashedEntries returns the KV entries that a round has hashed, if they are still held.
func (l *Local) hashedEntries(id uint64) (entries []*api.DirEntry, found bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.isLatest(id) {
		return nil, false
	}
	return l.round.entries, l.round.isHashed
}
