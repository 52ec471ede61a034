package rpc

import (
	"net"

	"golang.org/x/sys/unix"
)

// limitUnacknowledged makes a plain TCP connection fail if its data is not acknowledged within keepaliveTimeout, as
// gRPC does for one that is not wrapped. Without that, a dead peer is only noticed later.
func limitUnacknowledged(c net.Conn) {
	tcp, ok := c.(*net.TCPConn)
	if !ok {
		return
	}
	if raw, err := tcp.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(keepaliveTimeout.Milliseconds()))
		})
	}
}
