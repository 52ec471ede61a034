package harness_test

import (
	"bytes"
	"context"
	"database/sql"
	"database/sql/driver"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net"
	"net/rpc"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"tribune/harness"
)

// ledger is a small serializable database with many versions. It is embedded, or a server for net/rpc, and has a driver for
// database/sql. bug names a deliberate bug.
type ledger struct {
	bug string

	mu      sync.Mutex
	file    *os.File
	commits []ledgerCommit
	open    map[int]*ledgerTxn
	begun   int
}

type ledgerCommit struct {
	at     time.Time
	writes map[string]string // "": a deletion
}

type ledgerTxn struct {
	snapshot int         // the commits that it sees
	reads    [][2]string // ranges of keys
	writes   map[string]string
}

// A LedgerRequest is a step of a transaction. A get is a scan of one key, and a deletion a put of "".
type LedgerRequest struct {
	Verb           string
	Txn            int
	Key, To, Value string
}

// A LedgerResponse has the number of the transaction, and what it has read.
type LedgerResponse struct {
	Txn         int
	Entries     []harness.Entry
	HasConflict bool
}

// openLedger reads the file of a ledger, up to a line that a power failure has damaged.
func openLedger(dir, bug string) (*ledger, error) {
	file, err := os.OpenFile(dir+"/ledger", os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(file)
	l := &ledger{bug: bug, file: file, open: map[int]*ledgerTxn{}}
	intact := 0
	for line := range bytes.Lines(data) {
		var writes map[string]string
		if !bytes.HasSuffix(line, []byte("\n")) || json.Unmarshal(line, &writes) != nil {
			break
		}
		intact += len(line)
		maps.DeleteFunc(writes, func(key, value string) bool {
			return bug == "replays nothing at a restart" ||
				bug == "replays no deletions at a restart" && value == "" ||
				bug == "replays a part at a restart" && len(writes) > 1 && strings.HasSuffix(key, "b")
		})
		l.commits = append(l.commits, ledgerCommit{writes: writes})
	}
	return l, errors.Join(err, file.Truncate(int64(intact)), file.Sync())
}

// Do executes a request.
func (l *ledger) Do(request LedgerRequest, response *LedgerResponse) error {
	if l.bug == "hangs in some commits" && request.Verb == "commit" && request.Txn%20 == 0 {
		time.Sleep(time.Hour)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if request.Verb == "begin" {
		l.begun++
		l.open[l.begun] = &ledgerTxn{snapshot: len(l.commits), writes: map[string]string{}}
		response.Txn = l.begun
		return nil
	}
	t := l.open[request.Txn]
	switch request.Verb {
	case "scan":
		response.Entries = l.scan(t, request.Key, request.To)
	case "put":
		t.writes[request.Key] = request.Value
	case "commit":
		response.HasConflict = !l.commit(t)
		fallthrough
	default:
		delete(l.open, request.Txn)
	}
	return nil
}

func (l *ledger) scan(t *ledgerTxn, from, to string) (entries []harness.Entry) {
	state := map[string]string{}
	apply := func(writes map[string]string) {
		for key, value := range writes {
			if from <= key && key < to {
				state[key] = value
			}
		}
	}
	for i, c := range l.commits {
		isVacuumed := l.bug == "keeps old versions for a second" && time.Since(c.at) > time.Second
		if i < t.snapshot || isVacuumed || l.bug == "reads the latest state" {
			apply(c.writes)
		}
	}
	if l.bug == "shows open writes" {
		for _, other := range l.open {
			apply(other.writes)
		}
	}
	apply(t.writes)

	for _, key := range slices.Sorted(maps.Keys(state)) {
		if state[key] != "" {
			entries = append(entries, harness.Entry{Key: key, Value: state[key]})
			t.reads = append(t.reads, [2]string{key, key + "\x00"})
		}
	}
	if l.bug != "guards no ranges" || to == from+"\x00" {
		t.reads = append(t.reads, [2]string{from, to})
	}
	return entries
}

// commit reports whether a transaction has no conflict, and then stores it.
func (l *ledger) commit(t *ledgerTxn) bool {
	if len(t.writes) == 0 {
		return true
	}
	for _, c := range l.commits[t.snapshot:] {
		for key := range c.writes {
			_, isWritten := t.writes[key]
			isRead := slices.ContainsFunc(t.reads, func(r [2]string) bool { return r[0] <= key && key < r[1] })
			if l.bug != "guards nothing" && (isWritten || isRead && l.bug != "guards only writes") {
				return false
			}
		}
	}
	line, err := json.Marshal(t.writes)
	exitOn(err)
	_, err = l.file.Write(append(line, '\n'))
	exitOn(errors.Join(err, l.file.Sync()))
	l.commits = append(l.commits, ledgerCommit{time.Now(), t.writes})
	return true
}

// serveLedger is the program of a server.
func serveLedger(bug string) {
	l, err := openLedger(".", bug)
	exitOn(err)
	server := rpc.NewServer()
	exitOn(server.RegisterName("Ledger", l))
	listener, err := net.Listen("tcp", ":7000")
	exitOn(err)
	server.Accept(listener)
}

// A ledgerClient sends requests to an embedded ledger or to a server.
type ledgerClient struct {
	call  func(context.Context, LedgerRequest) (LedgerResponse, error)
	close func() error
	txn   int
}

func embeddedLedger(dir, bug string) (ledgerClient, error) {
	l, err := openLedger(dir, bug)
	if err != nil {
		return ledgerClient{}, err
	}
	call := func(_ context.Context, request LedgerRequest) (response LedgerResponse, err error) {
		err = l.Do(request, &response)
		return response, err
	}
	return ledgerClient{call: call, close: l.file.Close}, nil
}

func dialLedger(ctx context.Context, c *harness.Client) (ledgerClient, error) {
	conn, err := dialRPC(ctx, c)
	if err != nil {
		return ledgerClient{}, err
	}
	call := func(ctx context.Context, request LedgerRequest) (LedgerResponse, error) {
		return callRPC[LedgerResponse](ctx, conn, "Ledger.Do", request)
	}
	return ledgerClient{call: call, close: conn.Close}, nil
}

// ledgerConflict is the error of a commit that has a conflict.
type ledgerConflict struct{}

func (ledgerConflict) Error() string    { return "conflict" }
func (ledgerConflict) SQLState() string { return "40001" }

func (c ledgerClient) begin(ctx context.Context) (ledgerClient, error) {
	response, err := c.call(ctx, LedgerRequest{Verb: "begin"})
	c.txn = response.Txn
	return c, err
}

func (c ledgerClient) do(ctx context.Context, request LedgerRequest) ([]harness.Entry, error) {
	request.Txn = c.txn
	response, err := c.call(ctx, request)
	if response.HasConflict {
		return nil, ledgerConflict{}
	}
	return response.Entries, err
}

func init() { sql.Register("ledger", ledgerDriver{}) }

// ledgerDriver takes the source "server NODE" or "embedded DIR". Like some real drivers, it ignores contexts,
// and has no read-only transactions.
type ledgerDriver struct{ driver.Driver }

type ledgerConnector struct {
	connect func() (ledgerClient, error)
}

func (ledgerDriver) OpenConnector(source string) (driver.Connector, error) {
	kind, where, _ := strings.Cut(source, " ")
	if kind == "server" {
		return ledgerConnector{func() (ledgerClient, error) { return dialLedger(context.Background(), &harness.Client{At: where}) }}, nil
	}
	shared, err := embeddedLedger(where, "")
	shared.close = func() error { return nil }
	return ledgerConnector{func() (ledgerClient, error) { return shared, nil }}, err
}

func (ledgerConnector) Driver() driver.Driver { return ledgerDriver{} }

func (c ledgerConnector) Connect(context.Context) (driver.Conn, error) {
	client, err := c.connect()
	return &ledgerConn{client: client}, err
}

// A ledgerConn understands the statements of harness.SQL. It is also its current transaction.
type ledgerConn struct {
	driver.Conn
	client ledgerClient
}

func (c *ledgerConn) Close() error    { return c.client.close() }
func (c *ledgerConn) Commit() error   { return c.send(LedgerRequest{Verb: "commit"}) }
func (c *ledgerConn) Rollback() error { return c.send(LedgerRequest{Verb: "rollback"}) }

func (c *ledgerConn) send(request LedgerRequest) error {
	_, err := c.client.do(context.Background(), request)
	return err
}

func (c *ledgerConn) BeginTx(_ context.Context, options driver.TxOptions) (_ driver.Tx, err error) {
	if sql.IsolationLevel(options.Isolation) != sql.LevelSerializable {
		return nil, errors.New("the only level is serializable")
	}
	if options.ReadOnly {
		return nil, errors.New("there are no read-only transactions")
	}
	c.client, err = c.client.begin(context.Background())
	return c, err
}

var sqlLiteral = regexp.MustCompile(`'([^']*)'`)

func literalsOf(statement string) (literals []string) {
	for _, match := range sqlLiteral.FindAllStringSubmatch(statement, -1) {
		literals = append(literals, match[1])
	}
	return literals
}

func (c *ledgerConn) ExecContext(_ context.Context, statement string, _ []driver.NamedValue) (driver.Result, error) {
	literals := literalsOf(statement)
	switch verb, _, _ := strings.Cut(statement, " "); verb {
	case "SELECT":
		return nil, errors.New("no such table")
	case "INSERT":
		return driver.RowsAffected(1), c.send(LedgerRequest{Verb: "put", Key: literals[0], Value: literals[1]})
	case "DELETE":
		return driver.RowsAffected(1), c.send(LedgerRequest{Verb: "put", Key: literals[0]})
	case "UPDATE":
		value, key := literals[0], literals[1]
		found, err := c.client.do(context.Background(), LedgerRequest{Verb: "scan", Key: key, To: key + "\x00"})
		if len(found) == 0 {
			return driver.RowsAffected(0), err
		}
		return driver.RowsAffected(1), c.send(LedgerRequest{Verb: "put", Key: key, Value: value})
	}
	return driver.ResultNoRows, nil
}

func (c *ledgerConn) QueryContext(_ context.Context, query string, _ []driver.NamedValue) (driver.Rows, error) {
	literals := literalsOf(query)
	rows := &ledgerRows{columns: []string{"k", "v"}}
	if len(literals) == 1 {
		literals, rows.columns = append(literals, literals[0]+"\x00"), []string{"v"}
	}
	var err error
	rows.entries, err = c.client.do(context.Background(), LedgerRequest{Verb: "scan", Key: literals[0], To: literals[1]})
	return rows, err
}

type ledgerRows struct {
	columns []string
	entries []harness.Entry
}

func (r *ledgerRows) Columns() []string { return r.columns }
func (r *ledgerRows) Close() error      { return nil }

func (r *ledgerRows) Next(row []driver.Value) error {
	if len(r.entries) == 0 {
		return io.EOF
	}
	row[0] = r.entries[0].Key
	row[len(row)-1] = r.entries[0].Value
	r.entries = r.entries[1:]
	return nil
}
