// Package hosttest provides a network and a disk for unit tests of code that uses package host.
//
// The network connects several hosts in one process, without latency or loss; a test can disconnect
// hosts. In a power failure, the disk loses a random part of the unsynced data. Both work inside
// testing/synctest bubbles, because blocked calls wait on a sync.Cond. For latency,
// packet loss and disk timing, use the simulator.
//
// Deprecated: Use the machines of [tribune/harness/lab], on which packages net and os also work.
package hosttest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"tribune/impl/host"
)

// Network connects hosts.
type Network struct {
	mu          sync.Mutex
	cond        *sync.Cond // signals possible progress of reads, writes, dials and accepts
	listeners   map[netip.AddrPort]*listener
	packetConns map[netip.AddrPort]*packetConn
	cut         map[netip.Addr]bool // disconnected hosts
	conns       []*conn
	lastPort    uint16
}

// NewNetwork returns a network without hosts.
func NewNetwork() *Network {
	n := &Network{
		listeners: map[netip.AddrPort]*listener{}, packetConns: map[netip.AddrPort]*packetConn{},
		cut: map[netip.Addr]bool{}, lastPort: 30000,
	}
	n.cond = sync.NewCond(&n.mu)
	return n
}

// Host returns a host with an address on the network and a disk.
func (n *Network) Host(name string, address netip.Addr, disk host.FS) host.Host {
	return machine{name, stack{n, address}, disk, nil}
}

// Commands is a host.Exec that calls a function for each command. If it is nil, every command fails with
// exec.ErrNotFound.
type Commands func(ctx context.Context, c host.Command) (status int, err error)

// Run implements host.Exec.
func (f Commands) Run(ctx context.Context, c host.Command) (int, error) {
	if f == nil {
		return 0, &exec.Error{Name: c.Args[0], Err: exec.ErrNotFound}
	}
	return f(ctx, c)
}

// Cut disconnects a host from the others. Until Heal, streams between it and them stall, and datagrams are lost.
func (n *Network) Cut(a netip.Addr) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cut[a] = true
}

// Heal undoes Cut: it reconnects a host.
func (n *Network) Heal(a netip.Addr) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.cut, a)
	n.cond.Broadcast()
}

// Conns returns the number of a host's open TCP sockets, excluding listeners.
func (n *Network) Conns(a netip.Addr) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	open := 0
	for _, c := range n.conns {
		if c.local.Addr() == a && !c.closed {
			open++
		}
	}
	return open
}

// disconnected reports whether two hosts are disconnected. The caller holds mu.
func (n *Network) disconnected(a, b netip.Addr) bool { return a != b && (n.cut[a] || n.cut[b]) }

// machine implements host.Host.
type machine struct {
	name  string
	stack stack
	disk  host.FS
	exec  Commands
}

func (m machine) Hostname() (string, error) { return m.name, nil }
func (m machine) Network() host.Network     { return m.stack }
func (m machine) FS() host.FS               { return m.disk }
func (m machine) Exec() host.Exec           { return m.exec }

// stack implements host.Network for one address.
type stack struct {
	net  *Network
	addr netip.Addr
}

func opError(op, network string, addr netip.AddrPort, err error) error {
	return &net.OpError{Op: op, Net: network, Addr: net.TCPAddrFromAddrPort(addr), Err: err}
}

// bindAddr returns the address to bind: this host's, with a new port for port 0. The caller holds mu.
func (s stack) bindAddr(address string) (netip.AddrPort, error) {
	_, text, err := net.SplitHostPort(address)
	if err != nil {
		return netip.AddrPort{}, err
	}
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return netip.AddrPort{}, err
	}
	if port == 0 {
		s.net.lastPort++
		port = uint64(s.net.lastPort)
	}
	return netip.AddrPortFrom(s.addr, uint16(port)), nil
}

func (s stack) Listen(_ context.Context, network, address string) (net.Listener, error) {
	s.net.mu.Lock()
	defer s.net.mu.Unlock()
	addr, err := s.bindAddr(address)
	if err != nil {
		return nil, err
	}
	if s.net.listeners[addr] != nil {
		return nil, opError("listen", network, addr, syscall.EADDRINUSE)
	}
	l := &listener{net: s.net, addr: addr}
	s.net.listeners[addr] = l
	return l, nil
}

func (s stack) ListenPacket(_ context.Context, network, address string) (net.PacketConn, error) {
	s.net.mu.Lock()
	defer s.net.mu.Unlock()
	addr, err := s.bindAddr(address)
	if err != nil {
		return nil, err
	}
	if s.net.packetConns[addr] != nil {
		return nil, opError("listen", network, addr, syscall.EADDRINUSE)
	}
	c := &packetConn{net: s.net, addr: addr}
	s.net.packetConns[addr] = c
	return c, nil
}

// Dial opens a stream, regardless of network: connected datagram sockets are not supported.
func (s stack) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}
	n := s.net
	stop := context.AfterFunc(ctx, func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.cond.Broadcast()
	})
	defer stop()
	n.mu.Lock()
	defer n.mu.Unlock()
	for n.disconnected(s.addr, to.Addr()) {
		if ctx.Err() != nil {
			return nil, opError("dial", network, to, ctx.Err())
		}
		n.cond.Wait()
	}
	l := n.listeners[to]
	if l == nil {
		return nil, opError("dial", network, to, syscall.ECONNREFUSED)
	}
	n.lastPort++
	dialed := &conn{net: n, local: netip.AddrPortFrom(s.addr, n.lastPort), remote: to}
	accepted := &conn{net: n, local: to, remote: dialed.local, peer: dialed}
	dialed.peer = accepted
	n.conns = append(n.conns, dialed, accepted)
	l.backlog = append(l.backlog, accepted)
	n.cond.Broadcast()
	return dialed, nil
}

// ListenUnix implements host.Network with an error: this network has no Unix sockets.
func (s stack) ListenUnix(path string, _ host.Owner) (net.Listener, error) {
	return nil, &net.OpError{Op: "listen", Net: "unix", Addr: &net.UnixAddr{Name: path, Net: "unix"},
		Err: errors.ErrUnsupported}
}

func (s stack) LookupHost(_ context.Context, name string) ([]string, error) {
	return nil, &net.DNSError{Err: "no such host", Name: name, IsNotFound: true}
}

func (s stack) Addrs() ([]netip.Addr, error) { return []netip.Addr{s.addr}, nil }

func (s stack) Proxy(*url.URL) (*url.URL, error) { return nil, nil }

// Expand supports only the template {{ GetPrivateIP }}.
func (s stack) Expand(text string) (string, error) {
	text = strings.ReplaceAll(text, "{{ GetPrivateIP }}", s.addr.String())
	if strings.Contains(text, "{{") {
		return "", fmt.Errorf("unknown template %q", text)
	}
	return text, nil
}

type listener struct {
	net     *Network
	addr    netip.AddrPort
	backlog []*conn
	closed  bool
}

func (l *listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.addr) }

func (l *listener) Accept() (net.Conn, error) {
	l.net.mu.Lock()
	defer l.net.mu.Unlock()
	for {
		if l.closed {
			return nil, opError("accept", "tcp", l.addr, net.ErrClosed)
		}
		if len(l.backlog) > 0 {
			c := l.backlog[0]
			l.backlog = l.backlog[1:]
			return c, nil
		}
		l.net.cond.Wait()
	}
}

func (l *listener) Close() error {
	l.net.mu.Lock()
	defer l.net.mu.Unlock()
	if l.closed {
		return opError("close", "tcp", l.addr, net.ErrClosed)
	}
	l.closed = true
	delete(l.net.listeners, l.addr)
	for _, c := range l.backlog {
		c.closeLocked()
	}
	l.net.cond.Broadcast()
	return nil
}
