package main

import (
	"io"
	"net"
	"strconv"
)

// holdPorts occupies ports for TCP and UDP on all addresses, as an agent does, until release is called. Nothing is
// accepted or read there. It skips a port that it cannot have, since the command cannot have that either.
func holdPorts(ports ...int) (release func()) {
	var sockets []io.Closer
	for _, port := range ports {
		address := ":" + strconv.Itoa(port)
		if listener, err := net.Listen("tcp", address); err == nil {
			sockets = append(sockets, listener)
		}
		if conn, err := net.ListenPacket("udp", address); err == nil {
			sockets = append(sockets, conn)
		}
	}
	return func() {
		for _, socket := range sockets {
			_ = socket.Close() // it has carried no data
		}
	}
}
