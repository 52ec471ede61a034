package stall

import (
	"errors"
	"net"
	"net/http"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

func TestWriteFollowsProgress(t *testing.T) {
	const chunks = 10
	message := make([]byte, chunks*chunkSize)
	const pause = 19 * time.Second
	for name, write := range map[string]func(net.Conn) (int, error){
		"Write":       func(c net.Conn) (int, error) { return (&conn{Conn: c}).Write(message) },
		"writeChunks": func(c net.Conn) (int, error) { return writeChunks(c, c.SetWriteDeadline, timeout, message) },
	} {
		for reads, wantErr := range map[int]error{0: os.ErrDeadlineExceeded, 3: os.ErrDeadlineExceeded, chunks: nil} {
			synctest.Test(t, func(t *testing.T) {
				client, server := net.Pipe()
				go func() {
					for range reads {
						time.Sleep(pause)
						_, _ = client.Read(make([]byte, chunkSize))
					}
				}()
				lastRead := time.Now().Add(time.Duration(reads) * pause)
				n, err := write(server)
				if n != reads*chunkSize || !errors.Is(err, wantErr) {
					t.Errorf("%s() with %d reads = %d, %v; want %d, %v", name, reads, n, err, reads*chunkSize, wantErr)
				}
				if idle := time.Since(lastRead); idle > timeout {
					t.Errorf("%s() returned %v after the last of %d reads, want at most %v", name, idle, reads, timeout)
				}
			})
		}
	}
}

func TestWriteKeepsItsUsersDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, server := net.Pipe()
		c := &conn{Conn: server}
		deadline := time.Now().Add(time.Second)
		_ = c.SetWriteDeadline(deadline)
		if _, err := c.Write([]byte("a")); err == nil || !time.Now().Equal(deadline) {
			t.Errorf("Write() = %v, %v after its deadline; want a timeout at the deadline", err, time.Since(deadline))
		}
	})
}

// pipeResponse is the response of a stream whose client reads from the other end of a pipe.
type pipeResponse struct {
	http.ResponseWriter
	net.Conn
}

func (p pipeResponse) Write(b []byte) (int, error) { return p.Conn.Write(b) }

func TestHandlerEndsStalledStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, server := net.Pipe()
		start := time.Now()
		var err error
		h := Handler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, err = w.Write([]byte("x")) }))
		h.ServeHTTP(pipeResponse{Conn: server}, &http.Request{ProtoMajor: 2})
		if took := time.Since(start); !errors.Is(err, os.ErrDeadlineExceeded) || took != timeout {
			t.Errorf("Write() = %v after %v, want a timeout after %v", err, took, timeout)
		}
	})
}

// wrapper is a connection on top of another, such as a tls.Conn.
type wrapper struct{ net.Conn }

func (w wrapper) NetConn() net.Conn { return w.Conn }

func TestAllowedPauseEnds(t *testing.T) {
	for _, protocol := range []int{1, 2} {
		synctest.Test(t, func(t *testing.T) {
			_, server := net.Pipe()
			c := wrapper{wrapper{&conn{Conn: server}}}
			start := time.Now()
			var err error
			h := Handler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				AllowPauses(r)
				_, err = w.Write([]byte("x"))
			}))
			h.ServeHTTP(pipeResponse{Conn: c}, (&http.Request{ProtoMajor: protocol}).WithContext(ConnContext(t.Context(), c)))
			if took := time.Since(start); !errors.Is(err, os.ErrDeadlineExceeded) || took != maxPause {
				t.Errorf("HTTP/%d: Write() = %v after %v, want a timeout after %v", protocol, err, took, maxPause)
			}
		})
	}
}
