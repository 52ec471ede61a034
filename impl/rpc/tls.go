package rpc

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"

	"tribune/impl/base/system"
	"tribune/impl/pki/tlsconfig"
)

// A connection with TLS begins with the handshake, so ordinary tools can inspect the port. The caller
// then sends the byte that would begin a plaintext connection, and the server echoes it once it has
// accepted the caller. Without the echo, a TLS 1.3 caller would learn of a refusal only after it has
// sent a request.
const tlsByte = 0x16 // the record type of a handshake

// errRejected means that a server has closed a connection after the TLS handshake.
var errRejected = errors.New("the server closed the connection: it probably rejected this agent's certificate, " +
	"or requires one (its log has the reason)")

// Security decides who may use a Port. The zero value admits everyone, without TLS.
type Security struct {
	TLS *tlsconfig.Store
	// AgentRoots returns the root certificates of auto_encrypt; it may be nil.
	AgentRoots func() []*x509.Certificate
	// Enroll handles auto_encrypt's certificate requests, whose callers need no certificate; it may be nil.
	Enroll EnrollHandler
}

// admission records the caller of an accepted incoming connection, and the trust that it was granted.
type admission struct {
	caller tlsconfig.Caller
	raft   bool
	trust  tlsconfig.Trust
}

// acceptedConn is an authorized incoming gRPC connection, after its protocol byte.
type acceptedConn struct {
	net.Conn
	owned *ownedConn
}

// tlsConn closes without sending TLS's close_notify alert, whose write could block on a dead peer for seconds.
// Both raft and gRPC detect a truncated message by themselves.
type tlsConn struct{ *tls.Conn }

func (c tlsConn) Close() error { return c.NetConn().Close() }

// prefixedConn replays bytes that were already read from a connection.
type prefixedConn struct {
	net.Conn
	reader io.Reader
}

func (c prefixedConn) Read(b []byte) (int, error) { return c.reader.Read(b) }

func readByte(r io.Reader) (byte, error) {
	var b [1]byte
	_, err := io.ReadFull(r, b[:])
	return b[0], err
}

// handshake returns the byte that names the protocol of an incoming connection. It authorizes the caller, except
// for an enrollment over TLS.
func (p *Port) handshake(oc *ownedConn) (conn net.Conn, protocol byte, err error) {
	if protocol, err = readByte(oc); err != nil {
		return nil, 0, io.EOF // a port scan, or a peer that went away
	}
	if protocol != tlsByte {
		return oc, protocol, p.admit(oc, nil, protocol)
	}
	config := p.security.TLS.Incoming()
	if config == nil {
		return nil, 0, errors.New("the caller uses TLS, and this server has no cert_file")
	}
	secure := tlsConn{tls.Server(prefixedConn{oc, io.MultiReader(bytes.NewReader([]byte{tlsByte}), oc)}, config)}
	if protocol, err = readByte(secure); err != nil {
		return nil, 0, err
	}
	if protocol != enrollByte {
		if err := p.admit(oc, secure.ConnectionState().PeerCertificates, protocol); err != nil {
			return nil, 0, err
		}
	}
	_, err = secure.Write([]byte{protocol})
	return secure, protocol, err
}

func (p *Port) admit(oc *ownedConn, chain []*x509.Certificate, protocol byte) error {
	p.admitMu.RLock()
	defer p.admitMu.RUnlock()
	return p.authorize(oc, admission{
		caller: tlsconfig.Caller{Chain: chain, Connected: time.Now()},
		raft:   protocol == raftByte || protocol == legacyRaftByte,
	})
}

// authorize checks a connection against the current settings, and records the admission if it passes.
func (p *Port) authorize(oc *ownedConn, a admission) (err error) {
	var roots []*x509.Certificate
	if p.security.AgentRoots != nil && len(a.caller.Chain) > 0 {
		roots = p.security.AgentRoots()
	}
	if a.trust, err = p.security.TLS.Bundle().Trust(a.caller, roots); err != nil {
		return err
	}
	if a.raft && a.trust < tlsconfig.TrustRaft {
		return errors.New("raft requires the certificate of a server of this datacenter")
	}
	oc.admission.Store(&a)
	return nil
}

// Reauthorize closes the incoming connections that the current TLS settings would have refused.
func (p *Port) Reauthorize() {
	p.admitMu.Lock()
	defer p.admitMu.Unlock()
	for _, oc := range p.conns.list() {
		if a := oc.admission.Load(); a != nil {
			if err := p.authorize(oc, *a); err != nil {
				p.refuse(oc, err)
			}
		}
	}
}

// refuse closes a connection and logs the reason, unless that is EOF or net.ErrClosed. The log is rate-limited,
// since anyone can cause a refusal.
func (p *Port) refuse(oc *ownedConn, reason error) {
	if !errors.Is(reason, io.EOF) && !errors.Is(reason, net.ErrClosed) {
		p.refusals.Do(func() {
			p.log.Warn("refused a connection to the server port", "from", oc.RemoteAddr().String(), "error", reason)
		})
	}
	_ = oc.Close()
}

// portCredentials gives gRPC the identity of connections that the Port has already authenticated.
type portCredentials struct {
	credentials.TransportCredentials
}

func (portCredentials) ServerHandshake(c net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return watchSilence(c, nil), c.(acceptedConn), nil
}

// AuthType implements credentials.AuthInfo.
func (acceptedConn) AuthType() string { return service }

// FromServer reports whether the caller of a handler is trusted as a server. Without
// verify_incoming, every caller is.
func FromServer(ctx context.Context) bool {
	p, ok := peer.FromContext(ctx)
	if !ok {
		return false
	}
	c, ok := p.AuthInfo.(acceptedConn)
	return ok && c.owned.admission.Load().trust >= tlsconfig.TrustServer
}

// dialer connects to the servers of one datacenter.
type dialer struct {
	owner      context.Context // cancels all dials when it ends
	tls        *tlsconfig.Store
	datacenter string // the servers' datacenter; empty means this agent's
	// timeout limits a TCP dial, and then the wait for the server's first bytes; 0 means no limit. The caller of dial must
	// clear the read deadline when those bytes have arrived.
	timeout time.Duration
}

// handshakeRoundTrips is the most that TLS and gRPC need after the TCP dial.
const handshakeRoundTrips = 3

// connect opens a TCP connection. The time that this takes is a round trip, which extends the timeout on a slow link.
func (d dialer) connect(ctx context.Context, address string) (net.Conn, error) {
	if d.timeout == 0 {
		return system.Dial(ctx, "tcp", address)
	}
	ctx, cancel := context.WithTimeout(ctx, d.timeout)
	defer cancel()
	start := time.Now()
	c, err := system.Dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	limit := d.timeout + handshakeRoundTrips*time.Since(start)
	_ = c.SetReadDeadline(time.Now().Add(limit)) // fails only if c is closed
	return c, nil
}

// dial opens a connection to a server port, and sends the byte that selects the protocol.
func (d dialer) dial(ctx context.Context, address string, protocol byte) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(d.owner, cancel)()
	c, err := d.connect(ctx, address)
	if err != nil {
		return nil, err
	}
	if config, required := d.tls.Outgoing(d.datacenter); config != nil {
		secure := tlsConn{tls.Client(c, config)}
		if err = secure.clientHandshake(ctx, protocol); err == nil {
			return secure, nil
		}
		_ = c.Close()
		if err == errRejected {
			d.tls.ReportRejected()
		}
		if required || err == errRejected || errors.Is(err, os.ErrDeadlineExceeded) {
			return nil, fmt.Errorf("TLS with %s: %w", address, err)
		}
		// While TLS is being rolled out, the server may have no certificate yet.
		if c, err = d.connect(ctx, address); err != nil {
			return nil, err
		}
	}
	if _, err := c.Write([]byte{protocol}); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// clientHandshake performs the caller's side of the handshake.
func (c tlsConn) clientHandshake(ctx context.Context, protocol byte) (err error) {
	stop := context.AfterFunc(ctx, func() { _ = c.Close() })
	defer func() {
		if !stop() {
			err = ctx.Err()
		}
	}()
	if _, err := c.Write([]byte{protocol}); err != nil {
		return err
	}
	if _, err = readByte(c); errors.Is(err, io.EOF) {
		return errRejected
	}
	return err
}
