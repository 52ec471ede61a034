package hosttest

import (
	"io"
	"net"
	"net/netip"
	"os"
	"syscall"
	"time"
)

// window is the number of unread bytes that an end of a stream accepts.
const window = 1 << 20

// conn is one end of a stream. Its fields are guarded by Network.mu.
type conn struct {
	net           *Network
	local, remote netip.AddrPort
	peer          *conn
	received      []byte
	closed        bool // by this end
	readDeadline  deadline
	writeDeadline deadline
}

// deadline is a read or write deadline. Its timer wakes the calls that are waiting.
type deadline struct {
	expiry time.Time
	timer  *time.Timer
}

func (d *deadline) set(n *Network, t time.Time) {
	if d.timer != nil {
		d.timer.Stop()
	}
	*d = deadline{expiry: t}
	if !t.IsZero() {
		d.timer = time.AfterFunc(time.Until(t), func() {
			n.mu.Lock()
			defer n.mu.Unlock()
			n.cond.Broadcast()
		})
	}
	n.cond.Broadcast()
}

func (d *deadline) expired() bool { return !d.expiry.IsZero() && !time.Now().Before(d.expiry) }

func (c *conn) Read(b []byte) (int, error) {
	n := c.net
	n.mu.Lock()
	defer n.mu.Unlock()
	for {
		partitioned := n.disconnected(c.local.Addr(), c.remote.Addr())
		switch {
		case c.closed:
			return 0, opError("read", "tcp", c.remote, net.ErrClosed)
		case c.readDeadline.expired():
			return 0, opError("read", "tcp", c.remote, os.ErrDeadlineExceeded)
		case len(b) == 0:
			return 0, nil
		case len(c.received) > 0 && !partitioned:
			read := copy(b, c.received)
			c.received = c.received[read:]
			n.cond.Broadcast()
			return read, nil
		case c.peer.closed && !partitioned:
			return 0, io.EOF
		}
		n.cond.Wait()
	}
}

func (c *conn) Write(b []byte) (int, error) {
	n := c.net
	n.mu.Lock()
	defer n.mu.Unlock()
	written := 0
	for {
		switch {
		case c.closed:
			return written, opError("write", "tcp", c.remote, net.ErrClosed)
		case c.writeDeadline.expired():
			return written, opError("write", "tcp", c.remote, os.ErrDeadlineExceeded)
		case c.peer.closed && !n.disconnected(c.local.Addr(), c.remote.Addr()):
			return written, opError("write", "tcp", c.remote, syscall.EPIPE)
		}
		size := min(window-len(c.peer.received), len(b)-written)
		if size > 0 {
			c.peer.received = append(c.peer.received, b[written:written+size]...)
			written += size
			n.cond.Broadcast()
		}
		if written == len(b) {
			return written, nil
		}
		n.cond.Wait()
	}
}

func (c *conn) Close() error {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	if c.closed {
		return opError("close", "tcp", c.remote, net.ErrClosed)
	}
	c.closeLocked()
	return nil
}

// closeLocked closes this end. The caller holds mu.
func (c *conn) closeLocked() {
	c.closed = true
	for _, d := range []*deadline{&c.readDeadline, &c.writeDeadline} {
		if d.timer != nil {
			d.timer.Stop()
		}
	}
	c.net.cond.Broadcast()
}

func (c *conn) LocalAddr() net.Addr  { return net.TCPAddrFromAddrPort(c.local) }
func (c *conn) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.remote) }

func (c *conn) SetDeadline(t time.Time) error {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	c.readDeadline.set(c.net, t)
	c.writeDeadline.set(c.net, t)
	return nil
}

func (c *conn) SetReadDeadline(t time.Time) error {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	c.readDeadline.set(c.net, t)
	return nil
}

func (c *conn) SetWriteDeadline(t time.Time) error {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	c.writeDeadline.set(c.net, t)
	return nil
}

// packetConn is a datagram socket. Its fields are guarded by Network.mu.
type packetConn struct {
	net          *Network
	addr         netip.AddrPort
	queue        []packet
	closed       bool
	readDeadline deadline
}

type packet struct {
	from netip.AddrPort
	data []byte
}

func (p *packetConn) LocalAddr() net.Addr { return net.UDPAddrFromAddrPort(p.addr) }

func (p *packetConn) ReadFrom(b []byte) (int, net.Addr, error) {
	p.net.mu.Lock()
	defer p.net.mu.Unlock()
	for {
		switch {
		case p.closed:
			return 0, nil, opError("read", "udp", p.addr, net.ErrClosed)
		case p.readDeadline.expired():
			return 0, nil, opError("read", "udp", p.addr, os.ErrDeadlineExceeded)
		case len(p.queue) > 0:
			first := p.queue[0]
			p.queue = p.queue[1:]
			return copy(b, first.data), net.UDPAddrFromAddrPort(first.from), nil
		}
		p.net.cond.Wait()
	}
}

func (p *packetConn) WriteTo(b []byte, to net.Addr) (int, error) {
	dst := to.(*net.UDPAddr).AddrPort()
	dst = netip.AddrPortFrom(dst.Addr().Unmap(), dst.Port())
	p.net.mu.Lock()
	defer p.net.mu.Unlock()
	if p.closed {
		return 0, opError("write", "udp", dst, net.ErrClosed)
	}
	if receiver := p.net.packetConns[dst]; receiver != nil && !p.net.disconnected(p.addr.Addr(), dst.Addr()) {
		receiver.queue = append(receiver.queue, packet{p.addr, append([]byte(nil), b...)})
		p.net.cond.Broadcast()
	}
	return len(b), nil
}

func (p *packetConn) Close() error {
	p.net.mu.Lock()
	defer p.net.mu.Unlock()
	if p.closed {
		return opError("close", "udp", p.addr, net.ErrClosed)
	}
	p.closed = true
	delete(p.net.packetConns, p.addr)
	p.net.cond.Broadcast()
	return nil
}

func (p *packetConn) SetDeadline(t time.Time) error { return p.SetReadDeadline(t) }

func (p *packetConn) SetReadDeadline(t time.Time) error {
	p.net.mu.Lock()
	defer p.net.mu.Unlock()
	p.readDeadline.set(p.net, t)
	return nil
}

// SetWriteDeadline does nothing: writing never waits.
func (p *packetConn) SetWriteDeadline(time.Time) error { return nil }
