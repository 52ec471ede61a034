package rpc_test

import (
	"context"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"tribune/harness/lab"
	"tribune/impl/base/fault"
	"tribune/impl/pki"
	"tribune/impl/pki/tlsconfig"
	"tribune/impl/pki/tlstest"
	"tribune/impl/rpc"
)

func newStore(t *testing.T, e tlsconfig.Endpoint) *tlsconfig.Store {
	t.Helper()
	b, err := tlsconfig.Load(tlsconfig.Settings{RPC: e, Datacenter: "dc1", Domain: "consul"})
	if err != nil {
		t.Fatal(err)
	}
	return tlsconfig.NewStore(b)
}

func unverified(e tlsconfig.Endpoint) tlsconfig.Endpoint {
	e.VerifyIncoming, e.VerifyOutgoing, e.VerifyServerHostname = false, false, false
	return e
}

// serveTLS starts a server that reports to callers whether it trusts them as servers.
func serveTLS(t *testing.T, host int, store *tlsconfig.Store) (port *rpc.Port, stop func()) {
	t.Helper()
	enroll := func(_ context.Context, e rpc.Enrollment) (string, error) { return "for " + e.Node, nil }
	port, err := rpc.Security{TLS: store, Enroll: enroll}.Listen(addrPort(host).String(), addrPort(host), noLegacy,
		slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	server := rpc.Serve(port, rpc.Handle("Role", func(ctx context.Context, _ struct{}) (string, error) {
		if rpc.FromServer(ctx) {
			return "server", nil
		}
		return "client", nil
	}))
	return port, func() {
		server.Close()
		port.Close()
	}
}

// role returns how the server at addrPort(1) classifies the caller c: server, client or refused.
func role(t *testing.T, c *rpc.Client) string {
	t.Helper()
	role, err := rpc.Call[string](t.Context(), c, addrPort(1).String(), "Role", struct{}{})
	if err == nil {
		return role
	}
	if fault.Of(err) != fault.Unavailable {
		t.Errorf("Call: error %v has kind %v, want %v", err, fault.Of(err), fault.Unavailable)
	}
	return "refused"
}

// inTLSLab runs f on a simulated machine. It passes a new CA, and a server's settings with all verify_* options set.
func inTLSLab(t *testing.T, f func(t *testing.T, ca tlstest.CA, strict *tlsconfig.Store)) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		l.Machine("a", addr(1).String(), addr(2).String()).Enter()
		ca := tlstest.NewCA(t)
		f(t, ca, newStore(t, ca.Write("/", ca.Issue("server.dc1.consul"))))
	})
}

func TestCallerRoleDependsOnTLSSettings(t *testing.T) {
	inTLSLab(t, func(t *testing.T, ca tlstest.CA, strict *tlsconfig.Store) {
		untrusted := newStore(t, ca.Write("/", tlstest.NewCA(t).Issue("server.dc1.consul")))
		client := newStore(t, ca.Write("/", ca.Issue("client.dc1.consul")))
		lax := newStore(t, unverified(ca.Write("/", ca.Issue("server.dc1.consul"))))
		caOnly := newStore(t, ca.Write("/", pki.Pair{}))
		remote := newStore(t, ca.Write("/", ca.Issue("server.dc2.consul")))
		for _, tt := range []struct {
			name           string
			caller, server *tlsconfig.Store
			datacenter     string
			want           string
		}{
			{"lax to plaintext", lax, nil, "dc1", "server"},
			{"strict to plaintext", strict, nil, "dc1", "refused"},
			{"plaintext to lax", nil, lax, "dc1", "server"},
			{"CA only to lax", caOnly, lax, "dc1", "server"},
			{"lax to strict", lax, strict, "dc1", "server"},
			{"plaintext to strict", nil, strict, "dc1", "refused"},
			{"CA only to strict", caOnly, strict, "dc1", "refused"},
			{"another CA to strict", untrusted, strict, "dc1", "refused"},
			{"client to strict", client, strict, "dc1", "client"},
			{"strict to a client's certificate", strict, client, "dc1", "refused"},
			{"strict to another CA", strict, untrusted, "dc1", "refused"},
			{"to another datacenter", strict, remote, "dc2", "server"},
			{"to the wrong datacenter", strict, remote, "dc3", "refused"},
		} {
			_, stop := serveTLS(t, 1, tt.server)
			c := rpc.NewTLSClient(tt.caller, tt.datacenter)
			if got := role(t, c); got != tt.want {
				t.Errorf("%s: role = %s, want %s", tt.name, got, tt.want)
			}
			c.Close()
			stop()
		}
	})
}

func TestRaftNeedsCertificateOfLocalServer(t *testing.T) {
	inTLSLab(t, func(t *testing.T, ca tlstest.CA, strict *tlsconfig.Store) {
		_, stop := serveTLS(t, 1, strict)
		defer stop()
		for name, want := range map[string]bool{"server.dc1.consul": true, "server.dc2.consul": false,
			"client.dc1.consul": false} {
			port, stop := serveTLS(t, 2, newStore(t, ca.Write("/", ca.Issue(name))))
			if _, err := port.Raft().Dial(raft.ServerAddress(addrPort(1).String()), time.Second); (err == nil) != want {
				t.Errorf("Dial as %s: error = %v, want success: %t", name, err, want)
			}
			stop()
		}
	})
}

func TestReauthorizeAppliesToOpenConnections(t *testing.T) {
	inTLSLab(t, func(t *testing.T, ca tlstest.CA, strict *tlsconfig.Store) {
		store := newStore(t, unverified(ca.Write("/", ca.Issue("server.dc1.consul"))))
		port, stop := serveTLS(t, 1, store)
		defer stop()
		plain, client := rpc.NewClient(), rpc.NewTLSClient(newStore(t, ca.Write("/", ca.Issue("client.dc1.consul"))), "dc1")
		defer plain.Close()
		defer client.Close()
		for _, want := range []string{"server server", "refused client"} {
			if got := role(t, plain) + " " + role(t, client); got != want {
				t.Errorf("roles of a plaintext caller and a client = %s, want %s", got, want)
			}
			store.Set(strict.Bundle())
			port.Reauthorize()
			time.Sleep(time.Second)
		}
	})
}

func TestEnrollmentNeedsNoCertificate(t *testing.T) {
	inTLSLab(t, func(t *testing.T, ca tlstest.CA, strict *tlsconfig.Store) {
		_, stop := serveTLS(t, 1, strict)
		defer stop()
		c := rpc.NewTLSClient(newStore(t, ca.Write("/", pki.Pair{})), "dc1")
		defer c.Close()
		if got, err := c.Enroll(t.Context(), addrPort(1).String(),
			rpc.Enrollment{Node: "n"}); got != "for n" || err != nil {
			t.Errorf(`Enroll = %q, %v; want "for n"`, got, err)
		}
		if _, err := c.Enroll(t.Context(), addrPort(1).String(),
			rpc.Enrollment{Token: strings.Repeat("t", 1<<16)}); err == nil {
			t.Error("Enroll with a token of 64 KiB succeeded, want an error")
		}
	})
}

func TestUnfinishedHandshakeTimesOut(t *testing.T) {
	inTLSLab(t, func(t *testing.T, _ tlstest.CA, strict *tlsconfig.Store) {
		_, stop := serveTLS(t, 1, strict)
		defer stop()
		conn, err := net.Dial("tcp", addrPort(1).String())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		conn.SetDeadline(time.Now().Add(6 * time.Second))
		conn.Write([]byte{0x16, 3, 1})
		if _, err := io.ReadAll(conn); err != nil {
			t.Errorf("ReadAll() after a partial TLS record = %v, want the server to close the connection", err)
		}
	})
}

// gRPC waits for 5 s if it cannot write the last frame of a connection.
func TestClosingAStuckConnectionDelaysNothing(t *testing.T) {
	frozen := addrPort(2).String()
	for name, disconnect := range map[string]func(*rpc.Client){
		"Drop": func(c *rpc.Client) { c.Drop(frozen) },
		"Keep": func(c *rpc.Client) { _ = c.Keep([]string{addrPort(1).String()}) },
	} {
		t.Run(name, func(t *testing.T) {
			lab.Test(t, func(t *testing.T, l *lab.Lab) {
				remote := l.Machine("remote", addr(2).String())
				remote.Enter()
				ca := tlstest.NewCA(t)
				store := newStore(t, ca.Write("/", ca.Issue("server.dc1.consul")))
				_, stopRemote := serveTLS(t, 2, store)
				defer stopRemote()
				l.Machine("local", addr(1).String()).Enter()
				_, stopLocal := serveTLS(t, 1, store)
				defer stopLocal()
				client := rpc.NewTLSClient(store, "dc1")
				defer client.Close()
				if _, err := rpc.Call[string](t.Context(), client, frozen, "Role", struct{}{}); err != nil {
					t.Fatal(err)
				}

				resume := remote.Pause()
				defer resume()
				var writes sync.WaitGroup
				defer writes.Wait()
				for range 4 { // enough to fill the sockets' buffers
					writes.Go(func() { _, _ = rpc.Call[string](t.Context(), client, frozen, "Role", make([]byte, 2<<20)) })
				}
				time.Sleep(time.Second)

				start := time.Now()
				disconnect(client)
				got := role(t, client)
				if took := time.Since(start); got != "server" || took > 100*ms {
					t.Errorf("Call() at another server = %q, %v after %s() began; want %q within 100ms", got, took, name, "server")
				}
			})
		})
	}
}
