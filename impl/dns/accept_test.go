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

// exhaustedListener is a listener of a process without free file descriptors.
type exhaustedListener struct {
	net.Listener
	calls int
}

func (e *exhaustedListener) Accept() (net.Conn, error) {
	e.calls++
	return nil, &net.OpError{Op: "accept", Net: "tcp", Err: os.NewSyscallError("accept4", syscall.EMFILE)}
}

func TestAcceptErrorsAreRetriedWithPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		inner := &exhaustedListener{}
		l := listener{inner, ctx}
		for {
			if _, err := l.Accept(); errors.Is(err, net.ErrClosed) {
				break
			}
		}
		if inner.calls < 2 || inner.calls > 100 {
			t.Errorf("Accept was called %d times in a second, want 2 to 100", inner.calls)
		}
	})
}
