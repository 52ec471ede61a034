package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
	"tribune/linearizability/isolation"
	"tribune/sim"
)

// Transactions is the [Workload] of a database with interactive transactions. C is the type of a connection, or of an embedded
// database, and T that of a transaction. Begin, Get, Put, Commit, Rollback, Isolation, and either Connect or Open are required.
// For a driver of database/sql, use [SQL].
//
// The database must be empty at first, and accept any key of lowercase letters and digits. The harness chooses the keys, so
// System.Keys and System.Agree must be empty. System.Clients defaults to four. The operations have the kinds "txn" and
// "read-only txn". Some of the latter stay open for up to five times System.Timeout, while the other clients commit.
//
// After an error in a step the harness calls Rollback, and counts the transaction as aborted. An error of Commit leaves the outcome
// unknown, unless it wraps [ErrAborted] or [ErrNotApplied]. Commit must end the transaction even if it fails.
type Transactions[C, T any] struct {
	// Connect opens a connection to the node c.At. After an error other than ErrAborted, the harness closes it.
	Connect func(ctx context.Context, c *Client) (C, error)
	// Open opens or creates an embedded database in a directory, which exists. The workload is then the program of the only node,
	// as a [Library] is, and its other functions run there. They are called concurrently, for different transactions.
	Open func(dir string) (C, error)
	// Close closes a connection, or an embedded database on SIGTERM. It may be nil.
	Close func(C) error

	// Begin begins a transaction. ctx lasts until the end of that transaction.
	Begin func(ctx context.Context, conn C, readOnly bool) (T, error)
	// Get returns "" for a key that does not exist.
	Get func(ctx context.Context, tx T, key string) (string, error)
	// Put creates or replaces a key.
	Put func(ctx context.Context, tx T, key, value string) error
	// Delete removes a key that the transaction has found. It may be nil.
	Delete func(ctx context.Context, tx T, key string) error
	// Scan returns the entries whose keys are at least from and less than to, in any order and without revisions. It may be nil.
	Scan func(ctx context.Context, tx T, from, to string) ([]Entry, error)
	// Commit is also called for a read-only transaction.
	Commit   func(ctx context.Context, tx T) error
	Rollback func(ctx context.Context, tx T) error

	// Isolation and Order are what the database promises.
	Isolation Isolation
	Order     Order
	// MaxValueSize is the size in bytes up to which a third of the cases pad their values; 0: only LargeValues pads them.
	MaxValueSize int
	// Env is added to the environment of the node, as KEY=VALUE. It needs Open.
	Env []string
}

// Isolation is what a database promises about transactions that overlap.
type Isolation = isolation.Level

const (
	// ReadCommitted transactions see only committed writes, and their writes do not interleave.
	ReadCommitted Isolation = isolation.ReadCommitted
	// SnapshotIsolation transactions read one state. Two that overlap do not both change a key, even without reading it.
	SnapshotIsolation Isolation = isolation.SnapshotIsolation
	// Serializable transactions seem to run one after the other. For repeatable read, choose it and accept KindPhantom.
	Serializable Isolation = isolation.Serializable
)

// Order says which earlier commits a transaction must see. With any of them, the reads of the final phase must see all commits;
// they first wait for System.Settle.
type Order = isolation.Order

const (
	// RealTime transactions see each commit that a client knew of when they began. It is the default.
	RealTime Order = isolation.RealTime
	// SessionOrder transactions see what earlier ones on their connection have read or written.
	SessionOrder Order = isolation.SessionOrder
	// AnyOrder transactions may see an old state.
	AnyOrder Order = isolation.AnyOrder
)

// ErrAborted means that the database has aborted a transaction, as it does after a conflict, and that the connection still works.
// It wraps [ErrNotApplied].
var ErrAborted = fmt.Errorf("%w: the transaction was aborted", ErrNotApplied)

// Do implements [Workload]. It works only for the operations that the harness generates.
func (w Transactions[C, T]) Do(ctx context.Context, c *Client, o *linearizability.Op) error {
	return c.session.do(ctx, o)
}

func (w Transactions[C, T]) configure(s *System) error {
	switch {
	case w.Begin == nil || w.Get == nil || w.Put == nil || w.Commit == nil || w.Rollback == nil:
		return errors.New("the workload Transactions needs Begin, Get, Put, Commit and Rollback")
	case (w.Connect == nil) == (w.Open == nil):
		return errors.New("the workload Transactions needs either Connect, for a server, or Open, for an embedded database")
	case w.Open == nil && len(w.Env) > 0:
		return errors.New("field Env needs Open: a server gets its environment from Main")
	case w.Isolation < ReadCommitted || w.Isolation > Serializable:
		return errors.New("set Isolation to what the database promises: ReadCommitted, SnapshotIsolation or Serializable")
	case w.Order < RealTime || w.Order > AnyOrder:
		return fmt.Errorf("field Order is %d: use RealTime, SessionOrder or AnyOrder", w.Order)
	case len(s.Keys) > 0:
		return errors.New("transactions choose their own keys: leave out Keys")
	case len(s.Agree) > 0:
		return errors.New("transactions have no read for Agree: leave out Agree")
	}
	if w.Open != nil {
		if err := s.embed(w.open, w.Env); err != nil {
			return err
		}
	}
	s.Clients = cmp.Or(s.Clients, 4) // a long fork needs two writers and two readers
	s.loads.carry(noOldData, cmp.Or(w.MaxValueSize, maxValueSize))
	return inRange("MaxValueSize", w.MaxValueSize, 0, maxValueSize)
}

// embed makes an embedded database the program of the only node.
func (s *System) embed(open func(dir string) (database, func() error, error), env []string) error {
	if s.Main != nil || s.Program != nil || len(s.Nodes) > 1 {
		return errors.New("an embedded database is the program of one node: leave out Nodes, Main and Program")
	}
	if len(s.Nodes) == 0 {
		s.Nodes = []string{"a"}
	}
	s.Main = func(string) sim.Main {
		return sim.Main{Func: func() { serveEmbedded(open) }, Name: "database", Dir: libraryDir, Env: env}
	}
	return nil
}

// open opens an embedded database, and returns the function that closes it.
func (w Transactions[C, T]) open(dir string) (database, func() error, error) {
	db, err := w.Open(dir)
	closeDB := func() error {
		if w.Close == nil {
			return nil
		}
		return w.Close(db)
	}
	return adaptedDatabase[C, T]{&w, db}, closeDB, err
}

func (w Transactions[C, T]) connect(ctx context.Context, c *Client) (connection, func(), error) {
	if w.Open != nil {
		return connectEmbedded(ctx, c)
	}
	conn, closeConn, err := connectWith(ctx, c, w.Connect, w.Close)
	return &txnSession{database: adaptedDatabase[C, T]{&w, as[C](conn)}}, closeConn, err
}

func (w Transactions[C, T]) begin(r *run, rng *rand.Rand) generator {
	return newTxnGenerator(r, rng, txnFeatures{
		canDelete: w.Delete != nil, canScan: w.Scan != nil, order: w.Order, maxValueSize: w.MaxValueSize,
	})
}

func (w Transactions[C, T]) check(run checker.Run) checker.Result {
	return checker.Transactions(run, isolation.Rules{Level: w.Isolation, Order: w.Order})
}

// A database is a connection or an embedded database, without the type parameters.
type database interface {
	begin(ctx context.Context, readOnly bool) (transaction, error)
}

// A transaction is an open transaction of a database. It ends with one call of commit or rollback.
type transaction interface {
	// do executes a step, and returns it with its response. The values are whole, and not only names.
	do(ctx context.Context, s isolation.Step) (isolation.Step, error)
	commit(ctx context.Context) error
	rollback(ctx context.Context) error
}

// adaptedDatabase and adaptedTxn call the user's functions.
type (
	adaptedDatabase[C, T any] struct {
		workload *Transactions[C, T]
		conn     C
	}
	adaptedTxn[C, T any] struct {
		workload *Transactions[C, T]
		tx       T
	}
)

func (d adaptedDatabase[C, T]) begin(ctx context.Context, readOnly bool) (transaction, error) {
	tx, err := d.workload.Begin(ctx, d.conn, readOnly)
	return adaptedTxn[C, T]{d.workload, tx}, err
}

func (t adaptedTxn[C, T]) do(ctx context.Context, s isolation.Step) (_ isolation.Step, err error) {
	switch s.Action {
	case isolation.Get:
		s.Value, err = t.workload.Get(ctx, t.tx, s.Key)
	case isolation.Put:
		err = t.workload.Put(ctx, t.tx, s.Key, s.Value)
	case isolation.Delete:
		err = t.workload.Delete(ctx, t.tx, s.Key)
	case isolation.Scan:
		var entries []Entry
		entries, err = t.workload.Scan(ctx, t.tx, s.Key, s.To)
		for _, e := range entries {
			s.Entries = append(s.Entries, isolation.Entry{Key: e.Key, Value: e.Value})
		}
	}
	return s, err
}

func (t adaptedTxn[C, T]) commit(ctx context.Context) error   { return t.workload.Commit(ctx, t.tx) }
func (t adaptedTxn[C, T]) rollback(ctx context.Context) error { return t.workload.Rollback(ctx, t.tx) }
