// Package accept keeps the agent's listeners serving after errors.
package accept

import (
	"errors"
	"log/slog"
	"net"
	"time"

	"golang.org/x/time/rate"
)

// pause follows a failed Accept: if file descriptors or buffers ran out, other connections must close first.
const pause = 50 * time.Millisecond

// Retry returns a listener whose Accept fails only once it is closed, and logs other errors. The servers of
// net/http and miekg/dns stop at any error that package net does not call temporary. That includes ENOBUFS, the
// network errors of a single connection (accept(2)), and nearly all errors of Windows.
func Retry(l net.Listener, log *slog.Logger) net.Listener {
	return &retryListener{Listener: l, log: log, failures: rate.Sometimes{Interval: 10 * time.Second}}
}

type retryListener struct {
	net.Listener
	log      *slog.Logger
	failures rate.Sometimes
}

// Accept implements net.Listener.
func (l *retryListener) Accept() (net.Conn, error) {
	for {
		c, err := l.Listener.Accept()
		if err == nil || errors.Is(err, net.ErrClosed) {
			return c, err
		}
		l.failures.Do(func() { l.log.Error("could not accept a connection", "error", err) })
		time.Sleep(pause)
	}
}
