package rpc

import (
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

func TestWatchedConnClosesAfterSilence(t *testing.T) {
	for answered := range time.Duration(3) {
		synctest.Test(t, func(t *testing.T) {
			local, peer := net.Pipe()
			start, lastAnswer := time.Now(), answered*pingOverdue
			go func() { _, _ = io.Copy(peer, peer) }()
			conn := make(chan net.Conn, 1)
			watched := watchSilence(local, func() {
				c := <-conn
				conn <- c
				if time.Since(start) <= lastAnswer {
					_, _ = c.Write([]byte{0})
				}
			})
			conn <- watched
			_, _ = io.Copy(io.Discard, watched)
			if got, want := time.Since(start), lastAnswer+maxSilence; got != want {
				t.Errorf("with %d answered pings, the connection closed after %v, want %v", answered, got, want)
			}
		})
	}
}
