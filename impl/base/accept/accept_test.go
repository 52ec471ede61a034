package accept

import (
	"errors"
	"log/slog"
	"net"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// scriptedListener returns one of its errors from each Accept.
type scriptedListener struct {
	net.Listener
	errs []error
}

func (l *scriptedListener) Accept() (net.Conn, error) {
	err := l.errs[0]
	l.errs = l.errs[1:]
	return nil, err
}

func TestRetry(t *testing.T) {
	for _, want := range []error{nil, net.ErrClosed} {
		synctest.Test(t, func(t *testing.T) {
			var log strings.Builder
			inner := &scriptedListener{errs: []error{syscall.EMFILE, syscall.ENOBUFS, syscall.EPROTO, want}}
			start := time.Now()
			_, err := Retry(inner, slog.New(slog.NewTextHandler(&log, nil))).Accept()
			if took := time.Since(start); !errors.Is(err, want) || took != 3*pause {
				t.Errorf("Accept() = %v after %v, want %v after %v", err, took, want, 3*pause)
			}
			if strings.Count(log.String(), "\n") != 1 {
				t.Errorf("log = %q, want one line", &log)
			}
		})
	}
}
