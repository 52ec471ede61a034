package harness

import (
	"cmp"
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
)

// SQL is [Transactions] for a database with a driver for database/sql, which the test imports. It creates the table tribune_kv.
// Driver, Source and Isolation are required.
//
//	harness.SQL{Driver: "sqlite", Source: "{dir}/test.db", Isolation: harness.Serializable}
//	harness.SQL{Driver: "mysql", Source: "root@tcp({node})/test", Level: sql.LevelSerializable, Isolation: harness.Serializable}
type SQL struct {
	// Driver and Source are the arguments of sql.Open. For a server, Source has {node} for the name of a node, and System.Main
	// runs the server. For an embedded database, Source has {dir} for its directory; see Transactions.Open.
	Driver, Source string
	// Level is what transactions ask for. Without it they get the database's default, which for a server is seldom serializable.
	Level sql.IsolationLevel
	// Isolation and Order are what the database then promises.
	Isolation Isolation
	Order     Order
	// Aborted reports whether an error means that the transaction has not committed and never will; see [ErrAborted]. By default
	// those do whose method SQLState returns 40001, 40P01 or 23505. MySQL's driver has no such method.
	Aborted func(error) bool
	// CreateTable replaces the statement that creates the table, unless it exists. Its primary key k needs room for 32
	// characters, and its column v for 60,000.
	CreateTable string
}

const (
	nodePlaceholder = "{node}"
	dirPlaceholder  = "{dir}"

	defaultCreateTable = "CREATE TABLE IF NOT EXISTS tribune_kv (k VARCHAR(32) NOT NULL PRIMARY KEY, v TEXT NOT NULL)"
	maxSQLValueSize    = 60_000 // MySQL's TEXT has 64 KiB
)

// Do implements [Workload]. It works only for the operations that the harness generates.
func (q SQL) Do(ctx context.Context, c *Client, o *linearizability.Op) error {
	return c.session.do(ctx, o)
}

func (q SQL) configure(s *System) error {
	if !slices.Contains(sql.Drivers(), q.Driver) {
		return fmt.Errorf("there is no SQL driver %q, only %q: import the driver's package in the test", q.Driver, sql.Drivers())
	}
	if q.isEmbedded() == strings.Contains(q.Source, nodePlaceholder) { // the source may have a password, so it is not quoted
		return fmt.Errorf("field Source needs either %s, for the node of a server, or %s, for the directory of an embedded database",
			nodePlaceholder, dirPlaceholder)
	}
	if err := q.transactions().configure(s); err != nil {
		return err
	}
	s.loads.carry(noOldData, maxSQLValueSize)
	return nil
}

func (q SQL) connect(ctx context.Context, c *Client) (connection, func(), error) {
	return q.transactions().connect(ctx, c)
}

func (q SQL) begin(r *run, rng *rand.Rand) generator { return q.transactions().begin(r, rng) }
func (q SQL) check(run checker.Run) checker.Result   { return q.transactions().check(run) }

func (q SQL) isEmbedded() bool { return strings.Contains(q.Source, dirPlaceholder) }

// An sqlConn is the *sql.DB of an embedded database, or a serverConn.
type sqlConn interface {
	ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error)
	BeginTx(ctx context.Context, options *sql.TxOptions) (*sql.Tx, error)
	Close() error
}

// transactions returns the adapter. Its statements have literals, since dialects differ in their placeholders. The keys and values
// of the harness need no escapes.
func (q SQL) transactions() Transactions[sqlConn, *sql.Tx] {
	w := Transactions[sqlConn, *sql.Tx]{
		Isolation: q.Isolation, Order: q.Order,
		Close: sqlConn.Close, Begin: q.beginTx, Get: q.get, Put: q.put, Delete: q.delete, Scan: q.scan,
		Commit:   func(ctx context.Context, tx *sql.Tx) error { return q.end(ctx, tx.Commit) },
		Rollback: func(ctx context.Context, tx *sql.Tx) error { return q.end(ctx, tx.Rollback) },
	}
	if q.isEmbedded() {
		w.Open = q.openEmbedded
	} else {
		w.Connect = q.connectToServer
	}
	return w
}

func (q SQL) openEmbedded(dir string) (sqlConn, error) {
	db, err := sql.Open(q.Driver, strings.ReplaceAll(q.Source, dirPlaceholder, dir))
	if err != nil {
		return nil, err
	}
	if err := q.createTable(context.Background(), db); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return db, nil
}

// A serverConn is one connection to a server. The pool would replace a broken connection in silence, and so begin a session that
// the history does not show.
type serverConn struct {
	*sql.Conn
	pool *sql.DB
}

// Close closes the connection in the background, since that waits for a call that was abandoned.
func (c serverConn) Close() error {
	go func() { _ = errors.Join(c.Conn.Close(), c.pool.Close()) }()
	return nil
}

func (q SQL) connectToServer(ctx context.Context, c *Client) (sqlConn, error) {
	source := strings.ReplaceAll(q.Source, nodePlaceholder, c.At)
	return callDriver(ctx, q, func() (sqlConn, error) {
		pool, err := sql.Open(q.Driver, source)
		if err != nil {
			return nil, err
		}
		single, err := pool.Conn(ctx)
		if err != nil {
			return nil, errors.Join(err, pool.Close())
		}
		conn := serverConn{single, pool}
		if err := cmp.Or(q.createTable(ctx, conn), ctx.Err()); err != nil { // after the end of ctx, nobody else would close it
			return nil, errors.Join(err, conn.Close())
		}
		return conn, nil
	})
}

// createTable creates the table. It looks first, since a replica may refuse the statement even if the table exists.
func (q SQL) createTable(ctx context.Context, conn sqlConn) error {
	if _, err := conn.ExecContext(ctx, "SELECT k FROM tribune_kv WHERE k = ''"); err == nil {
		return nil
	}
	if _, err := conn.ExecContext(ctx, cmp.Or(q.CreateTable, defaultCreateTable)); err != nil {
		return fmt.Errorf("create the table tribune_kv (see SQL.CreateTable): %w", err)
	}
	return nil
}

// beginTx begins a transaction. If a read-only one is refused, it begins an ordinary one: some drivers have no others, and
// each says so with an error of its own.
func (q SQL) beginTx(ctx context.Context, conn sqlConn, readOnly bool) (*sql.Tx, error) {
	return callDriver(ctx, q, func() (*sql.Tx, error) {
		tx, err := conn.BeginTx(ctx, &sql.TxOptions{Isolation: q.Level, ReadOnly: readOnly})
		isRefused := err != nil && !errors.Is(err, driver.ErrBadConn)
		if readOnly && isRefused {
			return conn.BeginTx(ctx, &sql.TxOptions{Isolation: q.Level})
		}
		return tx, err
	})
}

func (q SQL) get(ctx context.Context, tx *sql.Tx, key string) (string, error) {
	return callDriver(ctx, q, func() (value string, err error) {
		err = tx.QueryRowContext(ctx, "SELECT v FROM tribune_kv WHERE k = '"+key+"'").Scan(&value)
		if errors.Is(err, sql.ErrNoRows) {
			return "", nil
		}
		return value, err
	})
}

// put is no upsert. Under PostgreSQL's REPEATABLE READ, ON CONFLICT revives a row that another transaction has deleted, and the
// transaction then sees the key twice.
func (q SQL) put(ctx context.Context, tx *sql.Tx, key, value string) error {
	result, err := q.exec(ctx, tx, "UPDATE tribune_kv SET v = '"+value+"' WHERE k = '"+key+"'")
	if err != nil {
		return err
	}
	if rows, err := result.RowsAffected(); err != nil || rows > 0 {
		return err
	}
	_, err = q.exec(ctx, tx, "INSERT INTO tribune_kv (k, v) VALUES ('"+key+"', '"+value+"')")
	return err
}

func (q SQL) delete(ctx context.Context, tx *sql.Tx, key string) error {
	_, err := q.exec(ctx, tx, "DELETE FROM tribune_kv WHERE k = '"+key+"'")
	return err
}

func (q SQL) exec(ctx context.Context, tx *sql.Tx, statement string) (sql.Result, error) {
	return callDriver(ctx, q, func() (sql.Result, error) { return tx.ExecContext(ctx, statement) })
}

func (q SQL) scan(ctx context.Context, tx *sql.Tx, from, to string) ([]Entry, error) {
	return callDriver(ctx, q, func() (entries []Entry, _ error) {
		rows, err := tx.QueryContext(ctx, "SELECT k, v FROM tribune_kv WHERE k >= '"+from+"' AND k < '"+to+"'")
		if err != nil {
			return nil, err
		}
		defer rows.Close()
		for rows.Next() {
			var e Entry
			if err := rows.Scan(&e.Key, &e.Value); err != nil {
				return nil, err
			}
			entries = append(entries, e)
		}
		return entries, rows.Err()
	})
}

// end calls the Commit or the Rollback of a transaction.
func (q SQL) end(ctx context.Context, method func() error) error {
	_, err := callDriver(ctx, q, func() (struct{}, error) { return struct{}{}, method() })
	return err
}

// callDriver calls a function that uses the driver, and marks an error that means an abort. With a server, it abandons the call
// when ctx ends: lib/pq waits for a silent server in each call, and MySQL's driver in a commit.
func callDriver[T any](ctx context.Context, q SQL, call func() (T, error)) (none T, _ error) {
	if q.isEmbedded() {
		value, err := call()
		return value, q.markAbort(err)
	}
	type result struct {
		value T
		err   error
	}
	done := make(chan result, 1)
	go func() {
		value, err := call()
		done <- result{value, err}
	}()
	select {
	case r := <-done:
		return r.value, q.markAbort(r.err)
	case <-ctx.Done():
		return none, ctx.Err()
	}
}

// markAbort wraps ErrAborted around an error that means an abort. err may be nil.
func (q SQL) markAbort(err error) error {
	isAbort := q.Aborted
	if isAbort == nil {
		isAbort = hasStateOfAbort
	}
	if err != nil && isAbort(err) {
		return fmt.Errorf("%w: %w", ErrAborted, err)
	}
	return err
}

func hasStateOfAbort(err error) bool {
	const serializationFailure, deadlock, duplicateKey = "40001", "40P01", "23505"
	var coded interface{ SQLState() string }
	return errors.As(err, &coded) && slices.Contains([]string{serializationFailure, deadlock, duplicateKey}, coded.SQLState())
}
