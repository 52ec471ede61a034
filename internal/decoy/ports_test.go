package main

import (
	"net"
	"testing"
)

// TestHoldPorts holds a port that is taken for TCP only, and so covers a taken and a free one.
func TestHoldPorts(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	address := taken.Addr().(*net.TCPAddr)

	release := holdPorts(address.Port)
	defer release()
	if conn, err := net.ListenPacket("udp", address.String()); err == nil {
		_ = conn.Close()
		t.Errorf("ListenPacket(udp, %s) after holdPorts(%d) succeeded, want the port in use", address, address.Port)
	}
}
