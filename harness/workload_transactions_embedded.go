package harness

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"log"
	"net"
	"os/signal"
	"strconv"
	"sync"
	"syscall"
	"time"

	"tribune/linearizability/isolation"
)

// The clients reach an embedded database over TCP, so that they outlive its crashes. A connection has one transaction at a time.
// Each message is a list of strings:
//
//	begin         read-only or not, and the time for which the transaction may last
//	get, put,     the key, the end of the range, and the value
//	delete, scan
//	commit, rollback
//
// A response has its status, and then the text of an error, or else a value and the keys and values of a scan.

const (
	beginRequest    = "begin"
	commitRequest   = "commit"
	rollbackRequest = "rollback"

	okStatus         = "ok"
	abortedStatus    = "aborted"
	notAppliedStatus = "not applied"
	failedStatus     = "failed"
)

// A wire is one end of a connection.
type wire struct {
	net.Conn
	in *bufio.Reader
}

func newWire(conn net.Conn) wire { return wire{conn, bufio.NewReader(conn)} }

// send writes the number of the fields, and then the length and the bytes of each.
func (w wire) send(fields ...string) error {
	b := binary.AppendUvarint(nil, uint64(len(fields)))
	for _, f := range fields {
		b = binary.AppendUvarint(b, uint64(len(f)))
		b = append(b, f...)
	}
	_, err := w.Write(b)
	return err
}

func (w wire) receive() (fields []string, err error) {
	count, err := binary.ReadUvarint(w.in)
	if err != nil {
		return nil, err
	}
	for range count {
		length, err := binary.ReadUvarint(w.in)
		if err != nil {
			return nil, err
		}
		b := make([]byte, length)
		if _, err := io.ReadFull(w.in, b); err != nil {
			return nil, err
		}
		fields = append(fields, string(b))
	}
	return fields, nil
}

// remoteDatabase is a client's end of a connection. It is also its current transaction.
type remoteDatabase struct{ wire }

func connectEmbedded(ctx context.Context, c *Client) (connection, func(), error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(c.At, strconv.Itoa(libraryPort)))
	if err != nil {
		return nil, nil, err
	}
	closeConn := func() { _ = conn.Close() } // its transactions have their results already
	return &txnSession{database: remoteDatabase{newWire(conn)}}, closeConn, nil
}

func (d remoteDatabase) begin(ctx context.Context, readOnly bool) (transaction, error) {
	deadline, _ := ctx.Deadline()
	if err := d.SetDeadline(deadline); err != nil {
		return nil, err
	}
	_, err := d.call(beginRequest, strconv.FormatBool(readOnly), time.Until(deadline).String())
	return d, err
}

func (d remoteDatabase) do(_ context.Context, s isolation.Step) (isolation.Step, error) {
	response, err := d.call(string(s.Action), s.Key, s.To, s.Value)
	if err != nil {
		return s, err
	}
	if s.Action == isolation.Get {
		s.Value = response[0]
	}
	for i := 1; i < len(response); i += 2 {
		s.Entries = append(s.Entries, isolation.Entry{Key: response[i], Value: response[i+1]})
	}
	return s, nil
}

func (d remoteDatabase) commit(context.Context) error {
	_, err := d.call(commitRequest)
	return err
}

func (d remoteDatabase) rollback(context.Context) error {
	_, err := d.call(rollbackRequest)
	return err
}

// call sends a request, and returns its response without the status.
func (d remoteDatabase) call(request ...string) ([]string, error) {
	if err := d.send(request...); err != nil {
		return nil, err
	}
	response, err := d.receive()
	if err != nil {
		return nil, err
	}
	switch response[0] {
	case okStatus:
		return response[1:], nil
	case abortedStatus:
		return nil, remoteError{response[1], ErrAborted}
	case notAppliedStatus:
		return nil, remoteError{response[1], ErrNotApplied}
	}
	return nil, errors.New(response[1])
}

// A remoteError is an error of the node, and the one that it has wrapped there.
type remoteError struct {
	text    string
	wrapped error
}

func (e remoteError) Error() string { return e.text }
func (e remoteError) Unwrap() error { return e.wrapped }

// serveEmbedded is the program of the node. On SIGTERM it rolls back the open transactions, and closes the database.
func serveEmbedded(open func(dir string) (db database, closeDB func() error, err error)) {
	log.SetFlags(0)
	db, closeDB, err := open(libraryDir)
	if err != nil {
		log.Fatal("Open: ", err)
	}
	running, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	listener, err := net.Listen("tcp", libraryAddress)
	if err != nil {
		log.Fatal(err)
	}
	context.AfterFunc(running, func() { _ = listener.Close() })

	var connections sync.WaitGroup
	for running.Err() == nil {
		conn, err := listener.Accept()
		if err != nil { // a fault may have taken the descriptors
			sleep(running, 10*time.Millisecond)
			continue
		}
		connections.Go(func() { serveConnection(running, conn, db) })
	}
	connections.Wait()
	if err := closeDB(); err != nil {
		log.Fatal("Close: ", err)
	}
}

func serveConnection(running context.Context, conn net.Conn, db database) {
	defer conn.Close()
	defer context.AfterFunc(running, func() { _ = conn.Close() })()
	w := newWire(conn)
	for {
		if err := w.serveTransaction(db); err != nil { // the client has its own error
			return
		}
	}
}

// serveTransaction serves one transaction. It rolls it back if the client falls silent, since it may hold a lock.
// An error means that the connection has failed.
func (w wire) serveTransaction(db database) error {
	if err := w.SetDeadline(time.Time{}); err != nil {
		return err
	}
	request, err := w.receive()
	if err != nil {
		return err
	}
	timeout, err := time.ParseDuration(request[2])
	if err != nil {
		return err
	}
	if err := w.SetDeadline(time.Now().Add(timeout)); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	tx, err := db.begin(ctx, request[1] == strconv.FormatBool(true))
	if err != nil {
		return w.respond(isolation.Step{}, err)
	}

	var last isolation.Step
	var lastErr error
	for {
		if err = w.respond(last, lastErr); err == nil {
			request, err = w.receive()
		}
		switch {
		case err != nil:
			return errors.Join(err, tx.rollback(ctx))
		case request[0] == commitRequest:
			return w.respond(isolation.Step{}, tx.commit(ctx))
		case request[0] == rollbackRequest:
			return w.respond(isolation.Step{}, tx.rollback(ctx))
		}
		last, lastErr = tx.do(ctx, isolation.Step{Action: isolation.Action(request[0]), Key: request[1], To: request[2], Value: request[3]})
	}
}

// respond sends what a step has read, or an error.
func (w wire) respond(s isolation.Step, err error) error {
	switch {
	case errors.Is(err, ErrAborted):
		return w.send(abortedStatus, err.Error())
	case errors.Is(err, ErrNotApplied):
		return w.send(notAppliedStatus, err.Error())
	case err != nil:
		return w.send(failedStatus, err.Error())
	case s.Action == isolation.Get:
		return w.send(okStatus, s.Value)
	}
	fields := []string{okStatus, ""}
	for _, e := range s.Entries {
		fields = append(fields, e.Key, e.Value)
	}
	return w.send(fields...)
}
