package simnet

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"time"

	"tribune/sim/event/deadline"
	"tribune/sim/trace"
)

const (
	maxBacklog    = 4096        // net.core.somaxconn
	synTimeout    = time.Second // initial retransmission timeout of the handshake; doubles with each retry
	maxSynRetries = 6           // net.ipv4.tcp_syn_retries

	maxSynAckRetries = 5 // net.ipv4.tcp_synack_retries
)

// listener is a listening TCP socket.
type listener struct {
	stack *Stack
	local netip.AddrPort
	addr  *net.TCPAddr

	// guarded by net.mu
	options    Options
	backlog    int // new SYNs are dropped while more streams than this are half-open or wait for Accept
	queue      []*conn
	halfOpen   int // number of streams in the state synReceived
	closed     bool
	acceptable deadline.Signal
	watcher    *watcher
}

// Listen implements host.Network.
func (s *Stack) Listen(ctx context.Context, network, address string) (net.Listener, error) {
	if network != "tcp" && network != "tcp4" {
		return nil, &net.OpError{Op: "listen", Net: network, Err: net.UnknownNetworkError(network)}
	}
	s.net.mu.Lock()
	defer s.net.mu.Unlock()
	local, err := s.resolve(ctx, address)
	if err == nil {
		local, err = s.bindStream(local, netOptions())
	}
	if err != nil {
		return nil, opError("listen", network, nil, net.TCPAddrFromAddrPort(local), err)
	}
	return s.listen(local, netOptions()), nil
}

// listen opens a listener on local, which the caller has checked to be free.
func (s *Stack) listen(local netip.AddrPort, o Options) *listener {
	l := &listener{stack: s, local: local, addr: net.TCPAddrFromAddrPort(local), options: o, backlog: maxBacklog}
	s.listeners[local.Port()] = append(s.listeners[local.Port()], l)
	return l
}

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	n := l.stack.net
	for {
		n.mu.Lock()
		if l.closed {
			n.mu.Unlock()
			return nil, opError("accept", "tcp", nil, l.addr, net.ErrClosed)
		}
		if len(l.queue) > 0 {
			c := l.queue[0]
			l.queue = l.queue[1:]
			n.mu.Unlock()
			return newStream(c), nil
		}
		wait := l.acceptable.Wait()
		n.mu.Unlock()
		<-wait
	}
}

// Close implements net.Listener.
func (l *listener) Close() error {
	l.stack.net.mu.Lock()
	defer l.stack.net.mu.Unlock()
	if l.closed {
		return opError("close", "tcp", nil, l.addr, net.ErrClosed)
	}
	l.close()
	return nil
}

func (l *listener) close() {
	l.closed = true
	port := l.local.Port()
	rest := slices.DeleteFunc(l.stack.listeners[port], func(x *listener) bool { return x == l })
	if l.stack.listeners[port] = rest; len(rest) == 0 {
		delete(l.stack.listeners, port)
	}
	for _, c := range l.queue {
		if c.broken {
			c.close()
			continue
		}
		c.sendReset()
		c.remove()
	}
	l.queue = nil
	for _, c := range l.stack.sortedConns() {
		if c.owner == l && c.state == synReceived {
			c.sendReset()
			c.remove()
		}
	}
	l.acceptable.Broadcast()
}

// Addr implements net.Listener.
func (l *listener) Addr() net.Addr { return l.addr }

// Dial implements host.Network.
func (s *Stack) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	s.net.mu.Lock()
	to, err := s.resolve(ctx, address)
	if err != nil {
		s.net.mu.Unlock()
		return nil, opError("dial", network, nil, nil, err)
	}
	if network == "udp" || network == "udp4" {
		defer s.net.mu.Unlock()
		return s.connectPacket(network, to)
	}
	if network != "tcp" && network != "tcp4" {
		s.net.mu.Unlock()
		return nil, &net.OpError{Op: "dial", Net: network, Err: net.UnknownNetworkError(network)}
	}
	c, errno := s.connect(to, netip.AddrPort{}, netOptions())
	s.net.mu.Unlock()
	switch {
	case errno == syscall.EHOSTUNREACH:
		return nil, opError("dial", network, nil, net.TCPAddrFromAddrPort(to), s.unreachable(ctx))
	case errno != 0:
		return nil, opError("dial", network, nil, net.TCPAddrFromAddrPort(to), os.NewSyscallError("connect", errno))
	}
	if err := (handshake{c}).await(ctx); err != nil {
		return nil, opError("dial", network, nil, c.raddr, err)
	}
	return newStream(c), nil
}

// arpTimeout is the time after which a kernel gives up resolving an address (ARP).
const arpTimeout = 3 * time.Second

// unreachable simulates dialling an address that no host has: it returns EHOSTUNREACH after arpTimeout, unless ctx
// ends first.
func (s *Stack) unreachable(ctx context.Context) error {
	expired := make(chan struct{})
	e := s.net.sched.After(arpTimeout, func() { close(expired) })
	select {
	case <-expired:
		return os.NewSyscallError("connect", syscall.EHOSTUNREACH)
	case <-ctx.Done():
		e.Cancel()
		return dialError(ctx)
	}
}

// dialError returns the error of a dial whose context has ended.
func dialError(ctx context.Context) error {
	if ctx.Err() == context.DeadlineExceeded {
		return timeoutError{}
	}
	return ctx.Err()
}

// timeoutError is the error of a dial at its deadline. The error of package net matches either
// context.DeadlineExceeded or os.ErrDeadlineExceeded, depending on a race, so this error matches both.
type timeoutError struct{}

func (timeoutError) Error() string   { return "i/o timeout" }
func (timeoutError) Timeout() bool   { return true }
func (timeoutError) Temporary() bool { return true }
func (timeoutError) Is(err error) bool {
	return err == context.DeadlineExceeded || err == os.ErrDeadlineExceeded
}

// connect sends the first SYN, from a local address if one is given. If the remote address is unknown it returns
// EHOSTUNREACH, which the caller must delay by arpTimeout.
func (s *Stack) connect(to, from netip.AddrPort, o Options) (*conn, syscall.Errno) {
	peer, source := s.route(to.Addr())
	if peer == nil && s.net.onUnknown != nil {
		s.net.onUnknown(to)
	}
	switch {
	case !source.IsValid():
		return nil, syscall.ENETUNREACH
	case peer == nil:
		return nil, syscall.EHOSTUNREACH
	}
	if to.Addr().IsUnspecified() {
		to = netip.AddrPortFrom(source, to.Port())
	}
	if from.IsValid() && !wildcard(from.Addr()) {
		source = from.Addr()
	}
	port := from.Port()
	if port == 0 {
		port = s.ephemeral(func(p uint16) bool { return s.conns[tuple{netip.AddrPortFrom(source, p), to}] != nil })
		if port == 0 {
			return nil, syscall.EADDRNOTAVAIL
		}
	}
	c := newConn(s, peer, netip.AddrPortFrom(source, port), to, o)
	c.out.timerStart = s.net.sched.Now()
	c.out.waitingSince = c.out.timerStart
	c.reportDial(false)
	handshake{c}.syn()
	return c, 0
}

// handshake is a stream before the end of its handshake (RFC 9293, section 3.5).
type handshake struct{ *conn }

// syn sends a SYN, and retransmits it until there is a response or the dial times out.
func (h handshake) syn() {
	n := h.stack.net
	p := h.packet(0)
	n.send(h.stack, h.peer, &p, 0, &h.out.lastArrival, func() {
		if n.rejects(&p) {
			h.replyReset()
			return
		}
		h.peer.handleSyn(h.conn)
	})
	const maxDoublings, maxWait = 7, 2 * time.Minute // TCP_RTO_MAX
	wait, expires := min(synTimeout<<min(h.out.retries, maxDoublings), maxWait), false
	if left := h.out.waitingSince + h.options.UserTimeout - n.sched.Now(); h.options.UserTimeout > 0 && left <= wait {
		wait, expires = max(left, 0), true
	}
	h.out.timer = n.sched.After(wait, func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		h.out.timer = nil
		if h.state != synSent {
			return
		}
		if h.out.retries++; h.out.retries > cmp.Or(h.options.SynRetries, maxSynRetries) || expires {
			h.fail(syscall.ETIMEDOUT)
			return
		}
		h.syn()
	})
}

// await waits until the stream is established, fails or is closed, or until ctx ends.
func (h handshake) await(ctx context.Context) error {
	n := h.stack.net
	for {
		n.mu.Lock()
		switch {
		case h.pendingErr != nil:
			err := os.NewSyscallError("connect", h.pendingErr)
			h.close()
			n.mu.Unlock()
			return err
		case h.closedByApp: // the process was killed, or the host lost power
			n.mu.Unlock()
			return net.ErrClosed
		case h.state == established:
			n.mu.Unlock()
			return nil
		}
		wait := h.writable.Wait()
		n.mu.Unlock()
		select {
		case <-wait:
		case <-ctx.Done():
			n.mu.Lock()
			h.close()
			n.mu.Unlock()
			return dialError(ctx)
		}
	}
}

// handleSyn handles a SYN.
func (s *Stack) handleSyn(from *conn) {
	c := s.conns[tuple{from.remote, from.local}]
	switch {
	case from.state != synSent: // a duplicate, or the dialler has given up
	case c != nil && c.far != from:
		// c is a stale connection with the same ports, which the peer has forgotten. The acknowledgement
		// provokes a reset, and the next SYN finds the ports free (RFC 9293, section 3.5.1,
		// figure 9).
		c.acknowledge()
	case c != nil && c.state == synReceived:
		handshake{c}.synAck()
	case c == nil:
		l := choose(s.listeners[from.remote.Port()], from.local, func(l *listener) (int, bool) {
			return addrRank(l.local, from.remote.Addr()), l.options.ReusePort
		})
		if l == nil {
			from.replyReset()
			return
		}
		if l.halfOpen+len(l.queue) > l.backlog { // Linux queues one more than the backlog
			return // drop the SYN; the dialler retransmits it
		}
		l.halfOpen++
		c = newConn(s, from.stack, from.remote, from.local, l.options)
		c.state = synReceived
		c.owner = l
		c.far = from
		c.out.timerStart = s.net.sched.Now()
		handshake{c}.synAck()
		handshake{c}.retransmitSynAck()
	}
}

// synAck responds to a SYN.
func (h handshake) synAck() {
	n := h.stack.net
	p := h.packet(0)
	n.send(h.stack, h.peer, &p, 0, &h.out.lastArrival, func() {
		switch far := h.far; {
		case h.state == removed:
		case far.state == synSent:
			far.connected(h.conn)
		case far.state == established && far.far == h.conn:
			far.acknowledge() // the first acknowledgement may have been lost
		default:
			h.replyReset()
		}
	})
}

// retransmitSynAck retransmits the SYN-ACK until it is acknowledged, at most maxSynAckRetries times.
func (h handshake) retransmitSynAck() {
	n := h.stack.net
	h.out.timer = n.sched.After(synTimeout<<h.out.retries, func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		h.out.timer = nil
		if h.out.retries++; h.out.retries > maxSynAckRetries {
			h.remove()
			return
		}
		h.synAck()
		h.retransmitSynAck()
	})
}

// connected completes the handshake at the dialling end.
func (c *conn) connected(far *conn) {
	c.far = far
	c.out.window = far.in.offered
	c.open()
	c.acknowledge()
	c.writable.Broadcast()
	c.watcher.notify(eventAny)
}

// establish completes the handshake at the listening end: the stream can be accepted.
func (c *conn) establish() {
	l := c.owner
	c.open()
	c.stack.record(trace.NetOpen, c.peer.name, "")
	l.queue = append(l.queue, c)
	l.acceptable.Broadcast()
	l.watcher.notify(eventIn)
}

// open starts a stream after its handshake.
func (c *conn) open() {
	now := c.stack.net.sched.Now()
	c.out.timer.Cancel()
	c.out.timer = nil
	c.leaveHandshake()
	c.state = established
	c.in.lastReceived = now
	if c.out.retries == 0 {
		c.out.rtt.measure(now - c.out.timerStart)
		c.out.rto = c.out.timeout()
	}
	c.out.retries = 0
	c.armKeepalive(c.options.KeepIdle)
}

// leaveHandshake removes the stream from the listener's count of half-open streams.
func (c *conn) leaveHandshake() {
	if c.state == synReceived {
		c.owner.halfOpen--
	}
}
