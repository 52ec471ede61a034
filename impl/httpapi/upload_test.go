package httpapi

import (
	"bytes"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"tribune/impl/base/fault"
	"tribune/impl/base/memory"
)

func discardBody(_ http.ResponseWriter, r *http.Request) (any, error) {
	return io.Copy(io.Discard, r.Body)
}

func TestUploadsAreLimited(t *testing.T) {
	const room = 1 << 20
	var s server
	others := s.intake.Begin()
	if err := others.Grow(256<<20 + memory.Small - room); err != nil {
		t.Fatal(err)
	}
	for _, size := range []int{room, 2 * room, memory.Small + room, memory.Small + room + 1, 1} {
		for _, announced := range []int{size, -1} {
			r := httptest.NewRequest("PUT", "/", bytes.NewReader(make([]byte, size)))
			r.ContentLength = int64(announced)
			_, err := s.withUpload(discardBody)(httptest.NewRecorder(), r)
			fits := size <= memory.Small+room
			if fits && err != nil || !fits && fault.Of(err) != fault.Busy {
				t.Errorf("a body of %d bytes, announced as %d: error = %v, want fault.Busy: %t", size, announced, err, !fits)
			}
		}
	}
}

// pipeRecorder lets a handler set the deadline of the pipe that carries its request.
type pipeRecorder struct {
	*httptest.ResponseRecorder
	pipe net.Conn
}

func (p pipeRecorder) SetReadDeadline(t time.Time) error { return p.pipe.SetReadDeadline(t) }

func TestStalledUploadEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const parts, pause = 4, 20 * time.Second
		client, conn := net.Pipe()
		go func() {
			for range parts {
				time.Sleep(pause)
				_, _ = client.Write(make([]byte, memory.Small))
			}
		}()
		start := time.Now()
		w := pipeRecorder{httptest.NewRecorder(), conn}
		_, err := new(server).withUpload(discardBody)(w, httptest.NewRequest("PUT", "/", conn))
		want := parts*pause + uploadTimeout
		if took := time.Since(start); !errors.Is(err, os.ErrDeadlineExceeded) || took != want {
			t.Errorf("a body that stops: error = %v after %v, want a timeout after %v", err, took, want)
		}
	})
}
