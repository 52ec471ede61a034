package rpc_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"tribune/harness/lab"
	"tribune/impl/rpc"
)

// TestRaftConnectionsOfConsulAreRefused also checks that connections of release 0.1.0, which have
// the same first byte as Consul's, work in both directions.
func TestRaftConnectionsOfConsulAreRefused(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		var output bytes.Buffer
		open := func(i int, isLegacy func(netip.Addr) bool) (p *rpc.Port) {
			m := l.Machine(fmt.Sprint("m", i), addr(i).String())
			var err error
			m.Do(func() {
				p, err = rpc.Listen(addrPort(i).String(), addrPort(i), isLegacy,
					slog.New(slog.NewTextHandler(&output, nil)))
			})
			if err != nil {
				t.Fatal(err)
			}
			return p
		}
		current := open(1, func(a netip.Addr) bool { return !a.IsValid() || a == addr(2) })
		legacy := open(2, func(netip.Addr) bool { return true }) // always dials with the legacy first byte
		for _, direction := range [][2]*rpc.Port{{current, legacy}, {legacy, current}} {
			from, to := direction[0], direction[1]
			if _, err := from.Raft().Dial(raft.ServerAddress(to.Raft().Addr().String()), time.Second); err != nil {
				t.Fatal(err)
			}
			if _, err := to.Raft().Accept(); err != nil {
				t.Fatal(err)
			}
		}
		withoutLegacyPeers := open(4, noLegacy)
		l.Machine("consul", addr(3).String()).Enter()
		for range 4 {
			c, err := net.Dial("tcp", addrPort(4).String())
			if err != nil {
				t.Fatal(err)
			}
			if _, err := c.Write([]byte{1}); err != nil {
				t.Fatal(err)
			}
			if _, err := c.Read(make([]byte, 1)); err != io.EOF {
				t.Errorf("Read() = %v, want io.EOF", err)
			}
			if err := c.Close(); err != nil {
				t.Error(err)
			}
			time.Sleep(6 * time.Second)
		}
		if text := output.String(); strings.Count(text, "refused a Consul agent") != 1 ||
			!strings.Contains(text, "from=10.0.0.3") {
			t.Errorf("log = %q, want one line about the refused agent at 10.0.0.3", text)
		}
		if err := errors.Join(current.Close(), legacy.Close(), withoutLegacyPeers.Close()); err != nil {
			t.Error(err)
		}
	})
}
