//go:build unix

package dns

import (
	"errors"
	"log/slog"
	"net"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/miekg/dns"
)

// failingReader fails its first read.
type failingReader struct {
	dns.Reader
	err error
}

func (r *failingReader) ReadUDP(*net.UDPConn, time.Duration) ([]byte, *dns.SessionUDP, error) {
	err := r.err
	r.err = nil
	return nil, nil, err
}

func TestReadErrorsAreRetried(t *testing.T) {
	s := &Server{config: Config{Logger: slog.New(slog.DiscardHandler)}}
	for _, c := range []struct {
		err, want error
		pause     time.Duration
	}{
		{syscall.EMSGSIZE, nil, 0},
		{syscall.ENOBUFS, nil, readPause},
		{net.ErrClosed, net.ErrClosed, 0},
		{os.ErrDeadlineExceeded, os.ErrDeadlineExceeded, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			_, _, err := s.retryReads(&failingReader{err: &net.OpError{Op: "read", Err: c.err}}).ReadUDP(nil, time.Second)
			if took := time.Since(start); !errors.Is(err, c.want) || took != c.pause {
				t.Errorf("ReadUDP() with the error %q = %v after %v, want %v after %v", c.err, err, took, c.want, c.pause)
			}
		})
	}
}
