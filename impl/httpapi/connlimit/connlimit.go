// Package connlimit limits the number of connections to an HTTP server from each client IP address
// (Consul documentation: Agent Configuration, limits.http_max_conns_per_client).
//
// A connection counts from Accept until Close. A connection over the limit does not count; it gets status 429,
// with the limit and a Retry-After header, and is then closed. Up to 100 such connections per client at a time
// go through the HTTP server, which reads the request before it responds. Beyond that, the listener writes the response
// itself without reading the request. That is much cheaper, but TLS clients cannot read the plaintext response.
package connlimit

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"

	"tribune/impl/base/metrics"
)

const (
	maxRefusing    = 100                   // over-limit connections per client that the HTTP server handles at once
	retryAfter     = "1"                   // seconds
	refusalTimeout = 10 * time.Millisecond // write timeout for a 429 that the listener sends itself
)

// Settings configure a Limit.
type Settings struct {
	Max            int  // maximum connections per client; 0 or less means no limit
	ExemptLoopback bool // Max does not apply to loopback clients
}

// Limit counts the connections of clients.
type Limit struct {
	log     *slog.Logger
	refused metrics.Counter

	mu       sync.Mutex
	settings Settings
	clients  map[netip.Addr]*client
}

// client is the state of an IP address that has open connections.
type client struct {
	open     int  // connections that count toward the limit
	refusing int  // over-limit connections that the HTTP server is handling
	logged   bool // a warning was logged, and open has not fallen below half the limit since
}

// New returns a Limit, and registers its metrics with r.
func New(s Settings, log *slog.Logger, r *metrics.Registry) *Limit {
	l := &Limit{
		settings: s, log: log, clients: map[netip.Addr]*client{},
		refused: r.Counter("http.connections_refused",
			"connections to the HTTP API that were over limits.http_max_conns_per_client (not in Consul)", nil),
	}
	r.Gauge("http.connections", "open TCP connections to the HTTP API, except those being refused (not in Consul)",
		nil, func() float64 { return float64(l.Open()) })
	return l
}

// Set changes the limit. It closes no connections.
func (l *Limit) Set(s Settings) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.settings = s
}

// Open returns the number of counted connections of all clients.
func (l *Limit) Open() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := 0
	for _, c := range l.clients {
		n += c.open
	}
	return n
}

// Listener wraps ln so that its IP connections are counted and limited.
func (l *Limit) Listener(ln net.Listener) net.Listener { return listener{ln, l} }

type listener struct {
	net.Listener
	limit *Limit
}

// Accept implements net.Listener.
func (l listener) Accept() (net.Conn, error) {
	for {
		c, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		wrapped, limit := l.limit.admit(c)
		if wrapped != nil {
			return wrapped, nil
		}
		refuse(c, limit)
	}
}

// refuse responds to a connection over the limit without reading its request, and closes it. Errors
// are ignored, since the response is best effort.
func refuse(c net.Conn, limit int) {
	text := refusalText(limit)
	_ = c.SetWriteDeadline(time.Now().Add(refusalTimeout))
	_, _ = fmt.Fprintf(c, "HTTP/1.1 429 Too Many Requests\r\nContent-Type: text/plain; charset=utf-8\r\n"+
		"Content-Length: %d\r\nConnection: close\r\nRetry-After: %s\r\n\r\n%s",
		len(text), retryAfter, text)
	_ = c.Close()
}

func refusalText(limit int) string {
	return fmt.Sprintf("Too many connections from your address: the agent allows %d "+
		"(limits.http_max_conns_per_client). Use fewer, or try again later.\n", limit)
}

// conn is an accepted connection. If it is an IP connection, it holds a slot in its client's open or refusing count.
type conn struct {
	net.Conn
	exceeded int // the exceeded limit; 0: within the limit
	release  func()
	once     sync.Once
}

// NetConn returns the wrapped connection.
func (c *conn) NetConn() net.Conn { return c.Conn }

// Close closes the connection. The first call releases its slot.
func (c *conn) Close() error {
	c.once.Do(c.release)
	return c.Conn.Close()
}

// admit wraps a new connection. If the client is over the limit and already has maxRefusing
// connections awaiting a 429, it returns nil and the limit.
func (l *Limit) admit(c net.Conn) (*conn, int) {
	remote, err := netip.ParseAddrPort(c.RemoteAddr().String())
	if err != nil {
		return &conn{Conn: c, release: func() {}}, 0 // not IP: clients cannot be distinguished
	}
	addr := remote.Addr().Unmap()
	l.mu.Lock()
	defer l.mu.Unlock()
	cl := l.clients[addr]
	if cl == nil {
		cl = &client{}
		l.clients[addr] = cl
	}
	limit := l.settings.Max
	if limit <= 0 || cl.open < limit || l.settings.ExemptLoopback && addr.IsLoopback() {
		cl.open++
		return &conn{Conn: c, release: func() { l.release(addr, &cl.open) }}, 0
	}
	l.refused.Inc()
	if !cl.logged {
		cl.logged = true
		l.log.Warn("a client has too many connections to the HTTP API; connections over the limit get status 429",
			"client", addr, "limit", limit)
	}
	if cl.refusing >= maxRefusing {
		return nil, limit
	}
	cl.refusing++
	return &conn{Conn: c, exceeded: limit, release: func() { l.release(addr, &cl.refusing) }}, limit
}

func (l *Limit) release(addr netip.Addr, n *int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	*n--
	cl := l.clients[addr]
	if 2*cl.open < l.settings.Max { // hysteresis: a client that hovers at the limit would fill the log
		cl.logged = false
	}
	if cl.open == 0 && cl.refusing == 0 {
		delete(l.clients, addr)
	}
}

type exceededKey struct{}

// ConnContext is for http.Server.ConnContext: it marks connections over the limit for Handler.
func ConnContext(ctx context.Context, c net.Conn) context.Context {
	switch c := c.(type) {
	case *conn:
		if c.exceeded > 0 {
			return context.WithValue(ctx, exceededKey{}, c.exceeded)
		}
	case interface{ NetConn() net.Conn }: // TLS
		return ConnContext(ctx, c.NetConn())
	}
	return ctx
}

// Handler serves requests on a connection over the limit with status 429, and passes the
// rest to next.
func Handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		limit, exceeded := r.Context().Value(exceededKey{}).(int)
		if !exceeded {
			next.ServeHTTP(w, r)
			return
		}
		h := w.Header()
		h.Set("Connection", "close")
		h.Set("Retry-After", retryAfter)
		http.Error(w, strings.TrimSuffix(refusalText(limit), "\n"), http.StatusTooManyRequests)
	})
}
