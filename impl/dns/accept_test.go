package dns

import (
	"context"
	"errors"
	"net"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// exhausted is a listener of a process without free file descriptors.
type exhausted struct {
	net.Listener
	tried int
}

func (e *exhausted) Accept() (net.Conn, error) {
	e.tried++
	return nil, &net.OpError{Op: "accept", Net: "tcp", Err: os.NewSyscallError("accept4", syscall.EMFILE)}
}

func TestAcceptErrorsAreRetriedWithPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		full := &exhausted{}
		l := listener{full, ctx}
		for {
			if _, err := l.Accept(); errors.Is(err, net.ErrClosed) {
				break
			}
		}
		if full.tried < 2 || full.tried > 100 {
			t.Errorf("Accept was called %d times in a second, want 2 to 100", full.tried)
		}
	})
}
