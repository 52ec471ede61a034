package simnet_test

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"syscall"
	"testing"

	"tribune/netmodel"
	"tribune/sim/event"
	"tribune/sim/simnet"
)

func TestCutStreamsDeliversAPartAndAReset(t *testing.T) {
	for _, target := range []string{"a", "b"} { // the receiver, and the sender
		inBubble(t, func(t *testing.T, loop *event.Loop) {
			n := simnet.New(loop, new(shortReads), 1, netmodel.LAN())
			a, b := n.AddHost("a", netip.MustParseAddr("10.0.0.1")), n.AddHost("b", netip.MustParseAddr("10.0.0.2"))
			l := listen(t, a, ":80")
			defer l.Close()
			out := dial(t, b, "a:80")
			defer out.Close()
			in, err := l.Accept()
			if err != nil {
				t.Fatal(err)
			}
			defer in.Close()

			stop := n.CutStreams(target, 1, rand.New(rand.NewPCG(1, 1)))
			message := testBytes(1000)
			if _, err := out.Write(message); err != nil {
				t.Fatal(err)
			}
			got, err := io.ReadAll(in)
			if len(got) == len(message) || !bytes.HasPrefix(message, got) || !errors.Is(err, syscall.ECONNRESET) {
				t.Errorf("cuts of %s: ReadAll() = %d bytes, %v; want a part of the message, and a reset", target, len(got), err)
			}
			if cuts := stop(); cuts != 1 {
				t.Errorf("cuts of %s: stop() = %d, want 1", target, cuts)
			}
		})
	}
}

func TestHiddenNameDoesNotResolve(t *testing.T) {
	inBubble(t, func(t *testing.T, loop *event.Loop) {
		n := simnet.New(loop, new(shortReads), 1, netmodel.LAN())
		a, b := n.AddHost("a", netip.MustParseAddr("10.0.0.1")), n.AddHost("b", netip.MustParseAddr("10.0.0.2"))
		check := func(when string, s *simnet.Stack, want bool) {
			_, err := s.LookupHost(t.Context(), "b")
			if _, failed := errors.AsType[*net.DNSError](err); failed == want {
				t.Errorf("%s: LookupHost(b) on %s = %v, want success: %t", when, s.Name(), err, want)
			}
		}
		showFirst, showSecond := a.HideName("b"), a.HideName("b")
		showFirst()
		check("hidden twice, and shown once", a, false)
		check("hidden from another host", b, true)
		showSecond()
		check("shown again", a, true)
	})
}
