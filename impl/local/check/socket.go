package check

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"golang.org/x/net/http2"

	"tribune/impl/api"
	"tribune/impl/base/system"
)

// connect opens a connection, with TLS unless t is nil.
func (c Config) connect(ctx context.Context, address string, t *tls.Config) (net.Conn, error) {
	conn, err := system.Dial(ctx, "tcp", withBrackets(address))
	if err != nil || t == nil {
		return conn, err
	}
	tlsConn := tls.Client(conn, t)
	if err := tlsConn.HandshakeContext(ctx); err != nil {
		_ = conn.Close() // the handshake error is the one to report
		return nil, err
	}
	return tlsConn, nil
}

func hostOf(address string) string {
	host, _, err := net.SplitHostPort(withBrackets(address))
	if err != nil {
		return address // the dial will return the error
	}
	return host
}

// tcp is passing if a connection can be opened.
func (c Config) tcp(d api.CheckDefinition) probe {
	return func(ctx context.Context) result {
		kind := "TCP"
		tlsConfig := (*tls.Config)(nil)
		if d.TCPUseTLS {
			kind = "TCP+TLS"
			tlsConfig = c.tlsFor(d, hostOf(d.TCP))
		}
		conn, err := c.connect(ctx, d.TCP, tlsConfig)
		if err != nil {
			return result{api.HealthCritical, err.Error()}
		}
		_ = conn.Close() // an open connection is all the check needs
		return result{api.HealthPassing, fmt.Sprintf("%s connect %s: Success", kind, d.TCP)}
	}
}

// interruptOnDone interrupts reads and writes on conn when ctx is done, unless the returned function is
// called first.
func interruptOnDone(ctx context.Context, conn net.Conn) func() bool {
	return context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
}

// udp sends an empty datagram. No response is required, so the check is critical only after an error
// other than a read timeout, such as a closed port.
func (c Config) udp(d api.CheckDefinition) probe {
	return func(ctx context.Context) result {
		err := c.probeUDP(ctx, d.UDP)
		if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			return result{api.HealthCritical, err.Error()}
		}
		return result{api.HealthPassing, fmt.Sprintf("UDP connect %s: Success", d.UDP)}
	}
}

func (c Config) probeUDP(ctx context.Context, address string) error {
	conn, err := system.Dial(ctx, "udp", withBrackets(address))
	if err != nil {
		return err
	}
	defer conn.Close()
	defer interruptOnDone(ctx, conn)()
	if _, err := conn.Write(nil); err != nil {
		return err
	}
	_, err = conn.Read(make([]byte, 1))
	return err
}

// h2ping is passing if the server responds to an HTTP/2 PING frame.
func (c Config) h2ping(d api.CheckDefinition) probe {
	return func(ctx context.Context) result {
		var tlsConfig *tls.Config
		if d.H2PingUseTLS == nil || *d.H2PingUseTLS {
			tlsConfig = c.tlsFor(d, hostOf(d.H2PING))
			tlsConfig.NextProtos = []string{http2.NextProtoTLS}
		}
		conn, err := c.connect(ctx, d.H2PING, tlsConfig)
		if err != nil {
			return result{api.HealthCritical, fmt.Sprintf("Failed to dial to %s: %s", d.H2PING, err)}
		}
		defer conn.Close()
		defer interruptOnDone(ctx, conn)()
		if err := ping(conn); err != nil {
			return result{api.HealthCritical, fmt.Sprintf("HTTP2 ping failed: %s", err)}
		}
		return result{api.HealthPassing, "HTTP2 ping was successful"}
	}
}

// ping opens HTTP/2 on a connection and waits for the response to a PING (RFC 9113, sections 3.4 and
// 6.7).
func ping(conn net.Conn) error {
	if _, err := conn.Write([]byte(http2.ClientPreface)); err != nil {
		return err
	}
	frames := http2.NewFramer(conn, conn)
	frames.SetMaxReadFrameSize(maxFrameSize)
	if err := frames.WriteSettings(); err != nil {
		return err
	}
	data := [8]byte([]byte("tribune?"))
	if err := frames.WritePing(false, data); err != nil {
		return err
	}
	for {
		frame, err := frames.ReadFrame()
		if err != nil {
			return err
		}
		switch f := frame.(type) {
		case *http2.PingFrame:
			if f.IsAck() && f.Data == data {
				return nil
			}
		case *http2.SettingsFrame:
			if f.IsAck() {
				continue
			}
			if err := frames.WriteSettingsAck(); err != nil {
				return err
			}
		}
	}
}

// maxFrameSize is the default limit on the size of a peer's frames, in bytes.
const maxFrameSize = 1 << 14
