package gossip

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"tribune/impl/base/system"
)

// transport implements memberlist's transport on a UDP socket and a TCP listener with the same port.
type transport struct {
	advertise netip.AddrPort
	dial      func(ctx context.Context, network, address string) (net.Conn, error)
	packets   net.PacketConn
	streams   net.Listener
	packetCh  chan *memberlist.Packet
	streamCh  chan net.Conn
	ctx       context.Context // canceled when the transport shuts down
	stop      context.CancelFunc
	once      sync.Once
	wg        sync.WaitGroup

	mu   sync.Mutex
	open map[net.Conn]bool // dialed connections that are still open; nil after the shutdown
}

var _ memberlist.NodeAwareTransport = (*transport)(nil)

const (
	maxPacket  = 65536
	retryPause = 100 * time.Millisecond
)

// Listen opens a gossip port, TCP and UDP, as a transport for memberlist. Its Shutdown closes the
// port.
func Listen(ctx context.Context, bind string,
	advertise netip.AddrPort) (memberlist.NodeAwareTransport, error) {
	return listen(ctx, bind, advertise, false, nil)
}

// listen is like Listen. If encryptedOnly is set, the sockets reject messages with paddedVersion. l may be nil.
func listen(ctx context.Context, bind string, advertise netip.AddrPort,
	encryptedOnly bool, l *labels) (memberlist.NodeAwareTransport, error) {
	streams, err := net.Listen("tcp", bind)
	if err != nil {
		return nil, fmt.Errorf("the gossip port %s: %w", bind, err)
	}
	packets, err := system.ListenPacket(ctx, bind)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("the gossip port %s: %w", bind, err), streams.Close())
	}
	dial := dialFunc(system.Dial)
	if l != nil { // first, since the label precedes the version
		streams = labeledListener{streams, l}
		packets = labeledPacketConn{packets, l}
	}
	if encryptedOnly {
		streams = versionListener{streams}
		packets = versionPacketConn{packets}
		dial = versionDialer(dial)
	}
	t := NewTransport(streams, packets, dial, advertise)
	if l != nil {
		t = labelingTransport{t, l}
	}
	return t, nil
}

// NewTransport returns a transport that serves the given sockets, and connects to other members with dial.
func NewTransport(streams net.Listener, packets net.PacketConn,
	dial func(ctx context.Context, network, address string) (net.Conn, error),
	advertise netip.AddrPort) memberlist.NodeAwareTransport {
	t := &transport{
		advertise: advertise, packets: packets, streams: streams, dial: dial,
		packetCh: make(chan *memberlist.Packet), streamCh: make(chan net.Conn), open: map[net.Conn]bool{},
	}
	t.ctx, t.stop = context.WithCancel(context.Background())
	t.wg.Go(t.receive)
	t.wg.Go(t.accept)
	return t
}

func (t *transport) receive() {
	buffer := make([]byte, maxPacket)
	for {
		n, from, err := t.packets.ReadFrom(buffer)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			t.pause() // gossip tolerates the loss of a packet
			continue
		}
		if n == 0 {
			continue
		}
		p := &memberlist.Packet{Buf: append([]byte(nil), buffer[:n]...), From: from, Timestamp: time.Now()}
		select {
		case t.packetCh <- p:
		case <-t.ctx.Done():
			return
		}
	}
}

func (t *transport) accept() {
	for {
		c, err := t.streams.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			t.pause() // for example out of file descriptors: other connections must close first
			continue
		}
		select {
		case t.streamCh <- c:
		case <-t.ctx.Done():
			_ = c.Close()
			return
		}
	}
}

// pause sleeps after a socket error, to avoid a busy loop.
func (t *transport) pause() {
	select {
	case <-t.ctx.Done():
	case <-time.After(retryPause):
	}
}

func (t *transport) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	return t.advertise.Addr().AsSlice(), int(t.advertise.Port()), nil
}

func (t *transport) WriteTo(b []byte, address string) (time.Time, error) {
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return time.Time{}, fmt.Errorf("gossip: the address %q: %w", address, err)
	}
	_, err = t.packets.WriteTo(b, net.UDPAddrFromAddrPort(to))
	return time.Now(), err
}

func (t *transport) WriteToAddress(b []byte, a memberlist.Address) (time.Time, error) {
	return t.WriteTo(b, a.Addr)
}

func (t *transport) PacketCh() <-chan *memberlist.Packet { return t.packetCh }

func (t *transport) StreamCh() <-chan net.Conn { return t.streamCh }

func (t *transport) DialTimeout(address string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(t.ctx, timeout)
	defer cancel()
	conn, err := t.dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.open == nil {
		return nil, errors.Join(net.ErrClosed, conn.Close())
	}
	t.open[conn] = true
	return dialedConn{conn, t}, nil
}

// dialedConn is a connection that Shutdown closes. Otherwise a call that waits for an unresponsive
// member, such as serf.Join, would continue until memberlist's TCPTimeout, and delay Pool.Close.
type dialedConn struct {
	net.Conn
	transport *transport
}

// Close implements net.Conn.
func (d dialedConn) Close() error {
	d.transport.mu.Lock()
	delete(d.transport.open, d.Conn)
	d.transport.mu.Unlock()
	return d.Conn.Close()
}

func (t *transport) DialAddressTimeout(a memberlist.Address, timeout time.Duration) (net.Conn, error) {
	return t.DialTimeout(a.Addr, timeout)
}

func (t *transport) Shutdown() error {
	var err error
	t.once.Do(func() {
		t.stop()
		err = errors.Join(t.streams.Close(), t.packets.Close())
		t.mu.Lock()
		for conn := range t.open {
			_ = conn.Close() // its user gets an error
		}
		t.open = nil
		t.mu.Unlock()
		t.wg.Wait()
	})
	return err
}
