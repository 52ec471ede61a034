// Package stall ends HTTP responses whose clients have stopped reading, and so frees their memory. A client that
// keeps reading may take any time, and one that saves a snapshot may also pause; see AllowPauses.
package stall

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"runtime"
	"slices"
	"sync/atomic"
	"time"
)

const (
	timeout  = 30 * time.Second // how long a write may go without progress
	maxPause = time.Hour        // replaces timeout after AllowPauses
	// retryInterval is how often a blocked write is tried again. The kernel wakes a writer only when much of its buffer
	// is free, which would hide the progress of a slow reader.
	retryInterval = 5 * time.Second
	chunkSize     = 64 << 10 // the unit of progress where a write cannot be tried again
)

// Listener returns a listener on whose connections a write without a deadline fails when it stalls. TLS, which does
// not survive a timeout, must be layered on top of it.
func Listener(l net.Listener) net.Listener { return listener{l} }

type listener struct{ net.Listener }

func (l listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &conn{Conn: c}, nil
}

type conn struct {
	net.Conn
	hasDeadline atomic.Bool // for writes, set by the connection's user
	mayPause    atomic.Bool // see AllowPauses
}

// writeTimeout returns how long a write may go without progress. c may be nil.
func (c *conn) writeTimeout() time.Duration {
	if c != nil && c.mayPause.Load() {
		return maxPause
	}
	return timeout
}

type connKey struct{}

// ConnContext is for http.Server.ConnContext: it lets AllowPauses and Handler find a connection of a Listener. The
// wrappers of that connection must have the method NetConn, as a tls.Conn does.
func ConnContext(ctx context.Context, c net.Conn) context.Context {
	switch c := c.(type) {
	case *conn:
		return context.WithValue(ctx, connKey{}, c)
	case interface{ NetConn() net.Conn }:
		return ConnContext(ctx, c.NetConn())
	}
	return ctx
}

// connOf returns the connection of a request, or nil if no Listener has accepted it.
func connOf(r *http.Request) *conn {
	c, _ := r.Context().Value(connKey{}).(*conn)
	return c
}

// AllowPauses lets the client of a request read nothing for an hour at a time, as when the next program in its pipe
// waits for a passphrase. That holds until the connection closes, since the end of a response is written after its
// handler has returned. So call it only for a client that is authorized to hold much memory.
func AllowPauses(r *http.Request) {
	if c := connOf(r); c != nil {
		c.mayPause.Store(true)
	}
}

func (c *conn) SetDeadline(t time.Time) error {
	c.hasDeadline.Store(!t.IsZero())
	return c.Conn.SetDeadline(t)
}

func (c *conn) SetWriteDeadline(t time.Time) error {
	c.hasDeadline.Store(!t.IsZero())
	return c.Conn.SetWriteDeadline(t)
}

func (c *conn) Write(b []byte) (total int, err error) {
	if c.hasDeadline.Load() {
		return c.Conn.Write(b)
	}
	if runtime.GOOS == "windows" { // a write that times out there does not report how much it has sent
		return writeChunks(c.Conn, c.Conn.SetWriteDeadline, c.writeTimeout(), b)
	}
	// Attempts are counted, so that a pause of this process is not held against the client.
	for idle := time.Duration(0); idle < c.writeTimeout(); idle += retryInterval {
		_ = c.Conn.SetWriteDeadline(time.Now().Add(retryInterval)) // if c is closed, Write says so
		var n int
		n, err = c.Conn.Write(b[total:])
		total += n
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			break
		}
		if n > 0 {
			idle = 0
		}
	}
	return total, err
}

// writeChunks writes b with a deadline for each chunk.
func writeChunks(w io.Writer, setDeadline func(time.Time) error, timeout time.Duration, b []byte) (total int, err error) {
	defer func() { _ = setDeadline(time.Time{}) }()
	for chunk := range slices.Chunk(b, chunkSize) {
		_ = setDeadline(time.Now().Add(timeout)) // if w is closed, Write says so
		n, err := w.Write(chunk)
		total += n
		if err != nil {
			return total, err
		}
	}
	return total, nil
}

// Handler does for the streams of HTTP/2 what Listener does for connections: a stream can stall on a healthy one.
func Handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ProtoMajor == 2 {
			w = stream{w, connOf(r)}
		}
		next.ServeHTTP(w, r)
	})
}

type stream struct {
	http.ResponseWriter
	conn *conn // may be nil
}

// Unwrap is for http.ResponseController.
func (s stream) Unwrap() http.ResponseWriter { return s.ResponseWriter }

func (s stream) Write(b []byte) (int, error) {
	control := http.NewResponseController(s.ResponseWriter)
	return writeChunks(s.ResponseWriter, control.SetWriteDeadline, s.conn.writeTimeout(), b)
}
