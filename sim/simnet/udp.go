package simnet

import (
	"bytes"
	"cmp"
	"context"
	"net"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"time"

	"tribune/sim/event/deadline"
)

const (
	maxDatagram = 65507
	udpHeader   = 28        // IP and UDP
	udpBuffer   = 208 << 10 // default size of the receive buffer, as in Linux
)

// packetConn is a UDP socket, connected if it has a peer.
type packetConn struct {
	stack *Stack
	local netip.AddrPort
	addr  *net.UDPAddr
	peer  netip.AddrPort // valid only for a connected socket

	forwarded bool // it sends queries to port 53, which go to the host's DNS port

	// guarded by net.mu
	options  Options
	queue    []datagram
	bytes    int
	refused  bool // the peer's port is closed (ICMP), and no call has returned that yet
	closed   bool
	readable deadline.Signal
	watcher  *watcher

	readDeadline, writeDeadline deadline.Deadline
}

type datagram struct {
	from netip.AddrPort
	to   netip.Addr
	data []byte
}

var (
	_ net.PacketConn = (*packetConn)(nil)
	_ net.Conn       = (*packetConn)(nil)
)

// ListenPacket implements host.Network.
func (s *Stack) ListenPacket(ctx context.Context, network, address string) (net.PacketConn, error) {
	if network != "udp" && network != "udp4" {
		return nil, &net.OpError{Op: "listen", Net: network, Err: net.UnknownNetworkError(network)}
	}
	s.net.mu.Lock()
	defer s.net.mu.Unlock()
	local, err := s.resolve(ctx, address)
	if err != nil {
		return nil, opError("listen", network, nil, net.UDPAddrFromAddrPort(local), err)
	}
	c, err := s.openPacket(local, netip.AddrPort{}, Options{})
	if err != nil {
		return nil, opError("listen", network, nil, net.UDPAddrFromAddrPort(local), err)
	}
	return c, nil
}

// connectPacket opens a datagram socket with a peer.
func (s *Stack) connectPacket(network string, to netip.AddrPort) (net.Conn, error) {
	target, source := s.route(to.Addr())
	if target == s && to.Addr().IsUnspecified() {
		to = netip.AddrPortFrom(source, to.Port())
	}
	if !source.IsValid() {
		return nil, opError("dial", network, nil, net.UDPAddrFromAddrPort(to),
			os.NewSyscallError("connect", syscall.ENETUNREACH))
	}
	c, err := s.openPacket(netip.AddrPortFrom(source, 0), to, Options{})
	if errnoOf(err) == syscall.EADDRINUSE { // no ephemeral port is free
		err = os.NewSyscallError("connect", syscall.EADDRNOTAVAIL)
	}
	if err != nil {
		return nil, opError("dial", network, nil, net.UDPAddrFromAddrPort(to), err)
	}
	return c, nil
}

func (s *Stack) openPacket(local, peer netip.AddrPort, o Options) (*packetConn, error) {
	explicitPort := local.Port() != 0
	local, err := s.bind(local, func(a netip.AddrPort) bool {
		return slices.ContainsFunc(s.datagrams[a.Port()], func(c *packetConn) bool {
			return overlaps(c.local, a) && !(explicitPort && canShareAddr(o, c.options, false))
		})
	})
	if err != nil {
		return nil, err
	}
	c := &packetConn{stack: s, local: local, addr: net.UDPAddrFromAddrPort(local), peer: peer, options: o}
	s.datagrams[local.Port()] = append(s.datagrams[local.Port()], c)
	return c, nil
}

func (c *packetConn) ReadFrom(b []byte) (int, net.Addr, error) {
	for {
		d, wait, err := c.tryRead(false)
		if err != nil {
			return 0, nil, opError("read", "udp", c.addr, c.remote(), err)
		}
		if wait == nil {
			return copy(b, d.data), net.UDPAddrFromAddrPort(d.from), nil
		}
		select {
		case <-wait:
		case <-c.readDeadline.Wait():
		}
	}
}

// tryRead returns the next datagram, or a channel to wait for. With peek the datagram stays in the queue.
func (c *packetConn) tryRead(peek bool) (datagram, <-chan struct{}, error) {
	c.stack.net.mu.Lock()
	defer c.stack.net.mu.Unlock()
	switch {
	case c.closed:
		return datagram{}, nil, net.ErrClosed
	case c.readDeadline.Passed():
		return datagram{}, nil, os.ErrDeadlineExceeded
	case c.refused:
		c.refused = false
		return datagram{}, nil, os.NewSyscallError("read", syscall.ECONNREFUSED)
	case len(c.queue) > 0 && peek:
		return c.queue[0], nil, nil
	case len(c.queue) > 0:
		d := c.queue[0]
		c.queue[0] = datagram{}
		if len(c.queue) == 1 {
			c.queue = c.queue[:0] // keeps the capacity for the next one
		} else {
			c.queue = c.queue[1:]
		}
		c.bytes -= len(d.data) + udpHeader
		return d, nil, nil
	}
	return datagram{}, c.readable.Wait(), nil
}

func (c *packetConn) Read(b []byte) (int, error) {
	n, _, err := c.ReadFrom(b)
	return n, err
}

func (c *packetConn) WriteTo(b []byte, to net.Addr) (int, error) {
	u, ok := to.(*net.UDPAddr)
	if !ok {
		return 0, opError("write", "udp", c.addr, to, syscall.EINVAL)
	}
	a := u.AddrPort()
	if c.peer.IsValid() {
		return 0, opError("write", "udp", c.addr, to, net.ErrWriteToConnected)
	}
	return c.send(b, netip.AddrPortFrom(a.Addr().Unmap(), a.Port()))
}

func (c *packetConn) Write(b []byte) (int, error) {
	if !c.peer.IsValid() {
		return 0, opError("write", "udp", c.addr, nil, syscall.EDESTADDRREQ)
	}
	return c.send(b, c.peer)
}

func (c *packetConn) send(b []byte, to netip.AddrPort) (int, error) {
	if err := c.trySend(b, netip.Addr{}, to); err != nil {
		return 0, opError("write", "udp", c.addr, net.UDPAddrFromAddrPort(to), err)
	}
	return len(b), nil
}

// trySend sends a datagram, from a chosen address of the host if from is valid.
func (c *packetConn) trySend(b []byte, from netip.Addr, to netip.AddrPort) error {
	n := c.stack.net
	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case c.closed:
		return net.ErrClosed
	case c.writeDeadline.Passed():
		return os.ErrDeadlineExceeded
	case c.refused:
		c.refused = false
		return os.NewSyscallError("write", syscall.ECONNREFUSED)
	case len(b) > maxDatagram:
		return os.NewSyscallError("sendto", syscall.EMSGSIZE)
	}
	target, source := c.stack.route(to.Addr())
	if to.Addr().IsUnspecified() {
		to = netip.AddrPortFrom(source, to.Port())
	}
	if !wildcard(c.local.Addr()) {
		source = c.local.Addr()
	}
	if from.IsValid() {
		if !from.IsLoopback() && !slices.Contains(c.stack.addrs, from) {
			return os.NewSyscallError("sendto", syscall.ENETUNREACH)
		}
		source = from
	}
	if !source.IsValid() {
		return os.NewSyscallError("sendto", syscall.ENETUNREACH)
	}
	if source.IsLoopback() && target != c.stack {
		return os.NewSyscallError("sendto", syscall.EINVAL) // as in Linux
	}
	c.watcher.notify(eventOut | eventOutBand) // as in Linux, whose send buffer each datagram leaves
	if target == nil {
		if n.onUnknown != nil {
			n.onUnknown(to)
		}
		return nil // unknown address: the packet is lost
	}
	d := datagram{netip.AddrPortFrom(source, c.local.Port()), to.Addr(), bytes.Clone(b)}
	p := Packet{Protocol: UDP, FromPort: c.local.Port(), ToPort: to.Port(), Size: len(b) + udpHeader}
	n.send(c.stack, target, &p, n.sums.of(b), nil, func() { target.receive(c, to, d) })
	return nil
}

// receive delivers a datagram to its socket.
func (s *Stack) receive(from *packetConn, to netip.AddrPort, d datagram) {
	c := choose(s.datagrams[to.Port()], d.from, func(c *packetConn) (int, bool) {
		switch rank := addrRank(c.local, to.Addr()); {
		case !c.peer.IsValid():
			return rank, c.options.ReusePort
		case c.peer == d.from:
			return 3 * rank, false // a connected socket outranks all unconnected ones
		}
		return 0, false
	})
	if c != nil {
		if c.bytes > 0 && c.bytes+len(d.data)+udpHeader > cmp.Or(c.options.ReceiveBuffer, udpBuffer) {
			p := Packet{From: from.stack.name, To: s.name, Size: len(d.data) + udpHeader}
			s.net.recordDrop(&p, s.net.sums.of(d.data), "buffer full")
			return
		}
		if c.forwarded {
			d = s.asForwarded(d)
		}
		c.queue = append(c.queue, d)
		c.bytes += len(d.data) + udpHeader
		c.readable.Broadcast()
		c.watcher.notify(eventIn)
		return
	}
	if s.hasResolver && to == resolverAddress() {
		s.denyName(d)
		return
	}
	if !from.peer.IsValid() || from.closed {
		return
	}
	// The port is closed: notify a connected sender (ICMP).
	p := Packet{Protocol: UDP, FromPort: to.Port(), ToPort: d.from.Port(), Size: 56}
	s.net.send(s, from.stack, &p, 0, nil, func() {
		from.refused = true
		from.readable.Broadcast()
		from.watcher.notify(eventError)
	})
}

func (c *packetConn) Close() error {
	c.readDeadline.Stop()
	c.writeDeadline.Stop()
	c.stack.net.mu.Lock()
	defer c.stack.net.mu.Unlock()
	if c.closed {
		return opError("close", "udp", c.addr, nil, net.ErrClosed)
	}
	c.closed = true
	port := c.local.Port()
	rest := slices.DeleteFunc(c.stack.datagrams[port], func(x *packetConn) bool { return x == c })
	if c.stack.datagrams[port] = rest; len(rest) == 0 {
		delete(c.stack.datagrams, port)
	}
	c.readable.Broadcast()
	return nil
}

func (c *packetConn) LocalAddr() net.Addr { return c.addr }

func (c *packetConn) RemoteAddr() net.Addr { return c.remote() }

// remote returns the peer's address; nil if the socket is not connected.
func (c *packetConn) remote() net.Addr {
	if !c.peer.IsValid() {
		return nil
	}
	return net.UDPAddrFromAddrPort(c.peer)
}

func (c *packetConn) SetDeadline(t time.Time) error {
	return c.setDeadlines(t, &c.readDeadline, &c.writeDeadline)
}

func (c *packetConn) SetReadDeadline(t time.Time) error { return c.setDeadlines(t, &c.readDeadline) }

func (c *packetConn) SetWriteDeadline(t time.Time) error { return c.setDeadlines(t, &c.writeDeadline) }

func (c *packetConn) setDeadlines(t time.Time, deadlines ...*deadline.Deadline) error {
	c.stack.net.mu.Lock()
	closed := c.closed
	c.stack.net.mu.Unlock()
	if closed {
		return opError("set", "udp", c.addr, c.remote(), net.ErrClosed)
	}
	for _, d := range deadlines {
		d.Set(t)
	}
	return nil
}
