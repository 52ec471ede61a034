package rpc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/time/rate"
)

const (
	raftByte = 'T'
	grpcByte = 8

	legacyRaftByte = 1 // first byte of raft connections in Tribune 0.1.0 and in Consul
	lastConsulByte = 8 // other first bytes up to this one are assumed to come from Consul
)

const (
	handshakeTimeout = 5 * time.Second
	acceptPause      = 100 * time.Millisecond
	logInterval      = time.Minute      // minimum time between log lines about the same Consul agent
	logGrace         = 10 * time.Second // minimum time from a Consul agent's first connection to the first log line
)

// Port is the server port.
type Port struct {
	listener   net.Listener
	addr       net.Addr
	log        *slog.Logger
	grpc       *queue
	mu         sync.Mutex
	raft       *queue                   // guarded by mu
	conns      connSet                  // the connections that the port owns
	isLegacy   func(netip.Addr) bool    // see Listen
	limits     Limits                   // guarded by mu
	lastLogged map[netip.Addr]time.Time // guarded by mu: start of each Consul agent's logInterval, by address
	ctx        context.Context          // ends when the port closes
	stop       context.CancelFunc
	once       sync.Once
	closeErr   error
	wg         sync.WaitGroup

	security Security
	admitMu  sync.RWMutex   // keeps Reauthorize from missing a connection that is being admitted
	refusals rate.Sometimes // limits the log lines about refused connections
}

// Limits limits the connections to the port. Zero means Consul's default.
type Limits struct {
	ConnsPerPeer int           // maximum connections from one address (limits.rpc_max_conns_per_client)
	Handshake    time.Duration // timeout for TLS and the first byte (limits.rpc_handshake_timeout)
}

// Limit changes the limits for new connections.
func (p *Port) Limit(l Limits) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.limits = Limits{cmp.Or(l.ConnsPerPeer, maxPerPeer), cmp.Or(l.Handshake, handshakeTimeout)}
}

func (p *Port) currentLimits() Limits {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.limits
}

// Listen opens the server port; advertise is its address for other servers. The function isLegacy reports
// whether a server of release 0.1.0 is at an address or, given the zero address, whether there is any such
// server. The raft connections of that release have the same first byte as Consul's.
func Listen(bind string, advertise netip.AddrPort, isLegacy func(netip.Addr) bool, log *slog.Logger) (*Port, error) {
	return Security{}.Listen(bind, advertise, isLegacy, log)
}

// Listen is like the function Listen, but enforces s on incoming connections.
func (s Security) Listen(bind string, advertise netip.AddrPort, isLegacy func(netip.Addr) bool,
	log *slog.Logger) (*Port, error) {
	l, err := net.Listen("tcp", bind)
	if err != nil {
		return nil, fmt.Errorf("open the server port %s: %w", bind, err)
	}
	p := &Port{
		listener: l, addr: net.TCPAddrFromAddrPort(advertise), log: log, isLegacy: isLegacy,
		lastLogged: map[netip.Addr]time.Time{},
		limits:     Limits{maxPerPeer, handshakeTimeout},
		security:   s,
		refusals:   rate.Sometimes{First: 10, Interval: 10 * time.Second},
	}
	p.ctx, p.stop = context.WithCancel(context.Background())
	p.raft, p.grpc = newQueue(p), newQueue(p)
	p.wg.Go(p.accept)
	return p, nil
}

// Close stops listening, closes all connections and waits for the port's
// goroutines.
func (p *Port) Close() error {
	p.once.Do(func() {
		p.stop()
		p.closeErr = p.listener.Close()
		p.conns.close()
		p.wg.Wait()
	})
	return p.closeErr
}

func (p *Port) accept() {
	for {
		c, err := p.listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			p.log.Error("could not accept a connection to the server port", "error", err)
			select {
			case <-p.ctx.Done():
				return
			case <-time.After(acceptPause): // if file descriptors ran out, other connections must close first
			}
			continue
		}
		limit := p.currentLimits().ConnsPerPeer
		oc, dropped, err := p.conns.add(c, remoteIP(c), limit)
		switch {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil:
			p.refusals.Do(func() {
				p.log.Warn("refused a connection to the server port", "error", err,
					"from", c.RemoteAddr().String(), "limit", limit)
			})
			continue
		case dropped:
			p.log.Warn("dropped a silent connection to the server port: too many connections from this address", "from",
				c.RemoteAddr().String(), "limit", limit)
		}
		p.wg.Go(func() { p.route(oc) })
	}
}

func remoteIP(c net.Conn) netip.Addr {
	a, err := netip.ParseAddrPort(c.RemoteAddr().String())
	if err != nil {
		return netip.Addr{} // not an IP network: all its connections count as one peer's
	}
	return a.Addr()
}

// route authenticates a connection and passes it to the handler of its protocol, or else closes it.
func (p *Port) route(oc *ownedConn) {
	_ = oc.SetDeadline(time.Now().Add(p.currentLimits().Handshake)) // fails only if oc is closed
	conn, protocol, err := p.handshake(oc)
	if err == nil {
		err = oc.SetDeadline(time.Time{})
	}
	ok := false
	switch {
	case err != nil:
	case protocol == raftByte, protocol == legacyRaftByte && p.isLegacy(netip.Addr{}):
		ok = p.conns.markRaft(oc) && p.raftQueue().put(conn)
	case protocol == grpcByte:
		ok = p.grpc.put(acceptedConn{conn, oc})
	case protocol == enrollByte && p.security.Enroll != nil:
		err = p.serveEnrollment(conn)
	case protocol <= lastConsulByte:
		p.logConsulAgent(remoteIP(oc))
	default:
		err = fmt.Errorf("unknown protocol %d", protocol)
	}
	if err != nil {
		p.refuse(oc, err)
	} else if !ok {
		_ = oc.Close()
	}
}

// logConsulAgent logs a refused connection of a Consul agent, at most once per logInterval and address. Nothing is
// logged for logGrace after the first connection: during an upgrade it may come from a server of release 0.1.0 that
// gossip has not announced yet.
func (p *Port) logConsulAgent(from netip.Addr) {
	p.mu.Lock()
	last, known := p.lastLogged[from]
	due := known && time.Since(last) >= logInterval
	switch {
	case due:
		p.lastLogged[from] = time.Now()
	case !known:
		p.lastLogged[from] = time.Now().Add(logGrace - logInterval)
	}
	p.mu.Unlock()
	if due {
		p.log.Error("refused a Consul agent that mistakes this server for a Consul server: give this server an "+
			"address that Consul's servers do not know, "+
			"or stop all Consul agents; see docs/agent/from-consul.md for how to migrate", "from", from, "server", p.addr)
	}
}

// MuteRaft closes all raft connections and refuses new ones, until it is called with false: to raft on the
// other servers, this one seems down.
func (p *Port) MuteRaft(muted bool) { p.conns.setRefuseRaft(muted) }

// Raft returns the port as a stream layer for raft. If raft has closed the previous layer, it returns
// a new one.
func (p *Port) Raft() raft.StreamLayer {
	p.mu.Lock()
	defer p.mu.Unlock()
	select {
	case <-p.raft.closed:
		p.raft = newQueue(p)
	default:
	}
	return &raftLayer{p.raft, p}
}

// raftQueue returns the queue of incoming raft connections.
func (p *Port) raftQueue() *queue {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.raft
}

type raftLayer struct {
	*queue
	port *Port
}

func (r *raftLayer) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	firstByte := byte(raftByte)
	if addr, err := netip.ParseAddrPort(string(address)); err == nil && r.port.isLegacy(addr.Addr()) {
		firstByte = legacyRaftByte
	}
	c, err := dialer{owner: r.port.ctx, tls: r.port.security.TLS}.dial(ctx, string(address), firstByte)
	if err != nil {
		return nil, err
	}
	if oc := r.port.conns.addDialled(c); oc != nil {
		return oc, nil
	}
	return nil, net.ErrClosed
}

// queue is a net.Listener for the connections put into it. Its user closes it, not the port: if
// Accept failed before raft closed the listener, raft would log an error and retry.
type queue struct {
	port   *Port
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func newQueue(p *Port) *queue {
	return &queue{port: p, conns: make(chan net.Conn), closed: make(chan struct{})}
}

func (q *queue) put(c net.Conn) bool {
	select {
	case q.conns <- c:
		return true
	case <-q.closed:
	case <-q.port.ctx.Done():
	}
	return false
}

// Accept implements net.Listener.
func (q *queue) Accept() (net.Conn, error) {
	select {
	case c := <-q.conns:
		return c, nil
	case <-q.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (q *queue) Close() error {
	q.once.Do(func() { close(q.closed) })
	return nil
}

// Addr returns the port's address for other servers.
func (q *queue) Addr() net.Addr { return q.port.addr }
