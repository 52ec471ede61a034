package agent_test

import (
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"tribune/impl/config"
)

// standalone returns the change that makes a server standalone, and adds some settings.
func (w world) standalone(settings string) func(*config.Config) {
	return func(c *config.Config) { w.must(c.Merge([]byte("standalone = true\n"+settings), false)) }
}

func TestStandaloneServer(t *testing.T) {
	for _, c := range []struct {
		settings         string
		node, advertised string
		isOpen           bool
	}{
		{"", "10.0.0.1", "127.0.0.1", false},
		{`client_addr = "0.0.0.0"`, "10.0.0.1", "127.0.0.1", false},
		{`serf_lan = "127.0.0.1"`, "10.0.0.1", "127.0.0.1", false},
		{`advertise_addr = "127.0.0.1"`, "127.0.0.1", "127.0.0.1", false},
		{`advertise_addr = "10.0.0.1"`, "10.0.0.1", "10.0.0.1", true},
		{`bind_addr = "127.0.0.1"`, "127.0.0.1", "127.0.0.1", false},
	} {
		t.Run(c.settings, func(t *testing.T) {
			inWorld(t, func(w world) {
				m := w.machine(1)
				a := m.start(w.standalone(c.settings))
				defer w.close(a)
				if got := a.Advertise(); got != c.advertised {
					w.Errorf("Advertise() = %s, want %s", got, c.advertised)
				}
				m.waitReady(a)
				for range 40 { // the leader and anti-entropy both write the node, at different times
					time.Sleep(5 * time.Second)
					nodes, _, err := m.client(a).Catalog().Nodes(nil)
					w.must(err)
					if len(nodes) != 1 || nodes[0].Address != c.node {
						w.Fatalf("Nodes() = %d nodes, the first %+v; want one at %s", len(nodes), nodes[0], c.node)
					}
				}
				for _, port := range []string{"8300", "8301", "8302"} {
					conn, err := net.Dial("tcp", "10.0.0.1:"+port)
					if err == nil {
						w.must(conn.Close())
					}
					if isOpen := err == nil; isOpen != c.isOpen {
						w.Errorf("Dial(10.0.0.1:%s) = %v, want success: %t", port, err, c.isOpen)
					}
				}
			})
		})
	}
}

func TestStandaloneServerWithSeveralAddresses(t *testing.T) {
	const (
		warning = "services without an address are listed at a loopback address"
		refusal = "several IPv4 addresses"
	)
	for _, c := range []struct {
		settings string
		starts   bool
	}{
		{"", true},
		{`addresses { dns = "0.0.0.0" } ports { dns = -1 }`, true},
		{`addresses { http = "unix:///api.sock" }`, true},
		{`client_addr = "0.0.0.0"`, false},
		{`addresses { dns = "127.0.0.1 172.17.0.1" }`, false},
	} {
		t.Run(c.settings, func(t *testing.T) {
			inWorld(t, func(w world) {
				m := w.wrap(w.lab.Machine("m", "10.0.0.1", "172.17.0.1"), netip.Addr{})
				log := &agentLog{}
				a, err := m.tryStartWith(m.config(w.standalone(c.settings)), slog.NewTextHandler(log, nil))
				if !c.starts && strings.Contains(fmt.Sprint(err), refusal) {
					return
				}
				w.must(err)
				defer w.close(a)
				if !c.starts {
					w.Fatalf("New() = nil, want an error with %q", refusal)
				}
				if got := a.Local().Node().Address; got != "127.0.0.1" {
					w.Errorf("the node is at %s, want 127.0.0.1", got)
				}
				if got := log.count(warning); got != 1 {
					w.Errorf("the log has %q %d times, want once", warning, got)
				}
			})
		})
	}
}
