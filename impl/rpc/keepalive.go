package rpc

import (
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// gRPC's keepalive compares times of day. After the clock was set back, it misses the responses to its pings, closes a
// healthy connection, or sends no more pings. So gRPC only sends the pings, and a watchedConn decides what is dead.

const (
	// A gRPC connection without a live peer is closed after the sum of these.
	keepaliveTime    = 10 * time.Second
	keepaliveTimeout = 5 * time.Second

	pingOverdue = keepaliveTime + time.Second
	// noKeepaliveTimeout is gRPC's own timeout.
	noKeepaliveTimeout = 20 * 24 * time.Hour
)

// A watchedConn closes itself once its peer has been silent for maxSilence on the monotonic clock.
type watchedConn struct {
	net.Conn
	ping                func() // makes a live peer send something, and returns within keepaliveTimeout; may be nil
	opened              time.Time
	lastRead, lastWrite atomic.Int64 // since opened

	mu        sync.Mutex
	timer     *time.Timer // nil after Close
	suspected bool
}

func watchSilence(c net.Conn, ping func()) net.Conn {
	w := &watchedConn{Conn: c, ping: ping, opened: time.Now()}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.timer = time.AfterFunc(pingOverdue, w.check)
	return w
}

func (w *watchedConn) Read(b []byte) (int, error) {
	n, err := w.Conn.Read(b)
	if n > 0 {
		w.lastRead.Store(int64(time.Since(w.opened)))
	}
	return n, err
}

func (w *watchedConn) Write(b []byte) (int, error) {
	w.lastWrite.Store(int64(time.Since(w.opened)))
	return w.Conn.Write(b)
}

// check takes two steps to close the connection, so that a process that was paused first reads what has arrived.
func (w *watchedConn) check() {
	w.mu.Lock()
	if w.timer == nil {
		w.mu.Unlock()
		return
	}
	now, read := time.Since(w.opened), time.Duration(w.lastRead.Load())
	left := min(read, time.Duration(w.lastWrite.Load())) + pingOverdue - now // the peer watches for silence too
	needsPing, silent, wasSuspected := left <= 0, now-read >= pingOverdue, w.suspected
	if w.suspected = silent; needsPing {
		left = maxSilence - pingOverdue
	}
	w.timer.Reset(left)
	w.mu.Unlock()
	switch {
	case silent && wasSuspected:
		_ = w.Close() // its reader gets an error
	case needsPing && w.ping != nil:
		w.ping()
	}
}

func (w *watchedConn) Close() error {
	w.mu.Lock()
	if w.timer != nil {
		w.timer.Stop()
		w.timer = nil
	}
	w.mu.Unlock()
	return w.Conn.Close()
}
