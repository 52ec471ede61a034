//go:build !linux

package rpc

import "net"

// limitUnacknowledged needs Linux's TCP_USER_TIMEOUT.
func limitUnacknowledged(net.Conn) {}
