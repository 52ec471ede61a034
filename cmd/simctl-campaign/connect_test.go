package main

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats.go"

	"tribune/cmd/internal/campaignflags"
)

// silentServer completes the handshake of each connection, and then sends nothing, like a machine that has lost power.
type silentServer struct{}

func (silentServer) InProcessConn() (net.Conn, error) {
	client, server := net.Pipe()
	go func() {
		fmt.Fprint(server, "INFO {}\r\n")
		lines := bufio.NewScanner(server)
		lines.Scan() // CONNECT
		lines.Scan() // PING
		fmt.Fprint(server, "PONG\r\n")
		_, _ = io.Copy(io.Discard, server) // until the client closes
	}()
	return client, nil
}

// emptyPools empties each sync.Pool, which takes two collections.
func emptyPools() {
	runtime.GC()
	runtime.GC()
}

func TestClientLeavesASilentServer(t *testing.T) {
	// Package nats keeps its timers in a global pool, but no timer may enter or leave a bubble.
	emptyPools()
	t.Cleanup(emptyPools)
	synctest.Test(t, func(t *testing.T) {
		options := clientOptions(campaignflags.Options{}, newConsole(io.Discard, io.Discard))
		conn, err := nats.Connect("", append(options, nats.InProcessServer(silentServer{}))...)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		const silence = 20 * time.Second
		time.Sleep(silence)
		if got := conn.Stats().Reconnects; got != 1 {
			t.Errorf("after %v of silence, Stats().Reconnects = %d, want 1", silence, got)
		}
	})
}
