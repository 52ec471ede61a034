package rpc

import (
	"errors"
	"net"
	"os"
	"sync/atomic"

	"google.golang.org/grpc/peer"

	"tribune/impl/fault"
)

// A hangupConn records whether its peer has closed or reset it. Such a peer was reachable until then, unlike one that
// fell silent; gRPC reports both alike.
type hangupConn struct {
	net.Conn
	hungUp atomic.Bool
}

// hangupAddr leads from a request to its connection, of which gRPC reveals only the addresses.
type hangupAddr struct {
	net.Addr
	conn *hangupConn
}

func (c *hangupConn) LocalAddr() net.Addr { return hangupAddr{c.Conn.LocalAddr(), c} }

func (c *hangupConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if err != nil && !errors.Is(err, net.ErrClosed) && !os.IsTimeout(err) {
		c.hungUp.Store(true)
	}
	return n, err
}

// markHangup marks the error of a request as fault.Interrupted if the server hung up before it responded.
func markHangup(err error, server *peer.Peer) error {
	local, ok := server.LocalAddr.(hangupAddr)
	if ok && local.conn.hungUp.Load() && fault.Of(err) == fault.Unknown {
		return fault.Interrupted(err)
	}
	return err
}
