package agent_test

import (
	"context"
	"crypto/sha512"
	"encoding/hex"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"tribune/impl/agent"
	"tribune/impl/config"
	"tribune/impl/host"
	"tribune/impl/pki"
	"tribune/impl/pki/tlstest"
	"tribune/internal/testenv"
)

// anyPorts returns ports for an agent on the real machine, where the user's own agent may have the usual ones.
func anyPorts(t *testing.T) config.Ports {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return config.Ports{HTTP: l.Addr().(*net.TCPAddr).Port, DNS: -1} // 0 is any free port
}

func TestLongUnixSockets(t *testing.T) {
	testenv.Long(t)
	for name, tcpAddr := range map[string]string{"with a TCP address": "127.0.0.1 ", "alone": ""} {
		t.Run(name, func(t *testing.T) { testUnixSocket(t, tcpAddr) })
	}
}

// testUnixSocket starts an agent whose HTTP API listens on tcpAddr, which is empty or ends in a space, and on a
// Unix socket. The configured watch uses the first address, which is the socket if tcpAddr is empty.
func testUnixSocket(t *testing.T, tcpAddr string) {
	c := config.Default()
	socket := filepath.Join(t.TempDir(), "http.sock")
	marker := filepath.Join(t.TempDir(), "seen")
	stale, err := net.Listen("unix", socket) // leaves a socket file, as a killed process would
	if err != nil {
		t.Fatal(err)
	}
	stale.(*net.UnixListener).SetUnlinkOnClose(false)
	if err := stale.Close(); err != nil {
		t.Fatal(err)
	}
	c.DataDir = t.TempDir()
	c.Server = true
	c.Bootstrap = true
	c.Raft.Multiplier = 1
	c.BindAddr = "127.0.0.1"
	c.Ports = anyPorts(t)
	c.WAN.Port = -1
	c.Addresses.HTTP = tcpAddr + config.UnixPrefix + socket
	c.UnixSocket = host.Owner{Mode: "0600"}
	c.Watches = []map[string]any{{"type": "nodes", "args": []any{"touch", marker}}}
	a, err := agent.New(t.Context(), c, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(socket); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("Stat(socket) = %v, %v; want mode 0600", info, err)
	}
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", socket)
		}}}
	r, err := client.Get("http://agent/v1/agent/members")
	if err != nil {
		t.Fatal(err)
	}
	if r.StatusCode != http.StatusOK || r.Body.Close() != nil {
		t.Errorf("GET /v1/agent/members over the socket: status = %s; want 200 and no error from Body.Close", r.Status)
	}
	for started := time.Now(); ; time.Sleep(10 * time.Millisecond) {
		if _, err := os.Stat(marker); err == nil {
			break
		}
		if time.Since(started) > time.Minute {
			t.Fatalf("the watch handler did not create %s within a minute", marker)
		}
	}
	if err := a.Close(); err != nil {
		t.Error(err)
	}
}

func TestLongHTTPSOnAUnixSocket(t *testing.T) {
	testenv.Long(t)
	ca := tlstest.NewCA(t)
	files := ca.Write(t.TempDir(), ca.Issue(serverName))
	socket := filepath.Join(t.TempDir(), "https.sock")
	c, err := config.Load([]string{"-data-dir", t.TempDir(), "-bind", "127.0.0.1", "-hcl",
		fmt.Sprintf(`addresses { https = "unix://%s" } ports { https = 8501 } tls { https { cert_file = %q key_file = %q } }`,
			socket, files.CertFile, files.KeyFile)})
	if err != nil {
		t.Fatal(err)
	}
	c.Ports = config.Ports{HTTP: -1, DNS: -1, HTTPS: c.Ports.HTTPS} // the socket needs no port, and gossip takes any
	a, err := agent.New(t.Context(), c, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := a.Close(); err != nil {
			t.Error(err)
		}
	}()
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: ca.ClientConfig(pki.Pair{}),
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", socket)
		}}}
	r, err := client.Get("https://localhost/v1/agent/members")
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	if r.StatusCode != http.StatusOK {
		t.Errorf("GET /v1/agent/members with TLS over the socket: status = %s, want 200", r.Status)
	}
}

func TestHTTPSettings(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start(func(c *config.Config) {
			c.HTTP.Headers = map[string]string{"X-Frame-Options": "DENY"}
			c.HTTP.Blocked = []string{"/v1/agent/leave"}
			c.HTTP.Profiles = true
			c.HTTP.MaxStale = 1 << 40
		})
		m.waitReady(a)
		client := http.Client{Transport: &http.Transport{DialContext: m.Network().Dial, DisableKeepAlives: true}}
		for _, c := range []struct {
			method, path string
			want         int
			consistency  string // X-Consul-Effective-Consistency
		}{
			{"GET", "/v1/catalog/nodes", http.StatusOK, "stale"},
			{"GET", "/v1/catalog/nodes?consistent", http.StatusOK, "consistent"},
			{"GET", "/v1/kv/ready", http.StatusOK, "leader"},
			{"PUT", "/v1/agent/leave", http.StatusForbidden, ""},
			{"GET", "/debug/pprof/goroutine?debug=1", http.StatusOK, ""},
		} {
			r, err := http.NewRequestWithContext(m.Context(), c.method, "http://"+a.HTTPAddr()+c.path, nil)
			w.must(err)
			response, err := client.Do(r)
			w.must(err)
			_, err = io.Copy(io.Discard, response.Body)
			w.must(err)
			w.must(response.Body.Close())
			if got := response.Header.Get("X-Consul-Effective-Consistency"); response.StatusCode != c.want ||
				got != c.consistency || response.Header.Get("X-Frame-Options") != "DENY" {
				w.Errorf("%s %s = %s, %v; want %d, consistency %q and X-Frame-Options DENY",
					c.method, c.path, response.Status, response.Header, c.want, c.consistency)
			}
		}
		w.close(a)
	})
}

func TestTaggedAddresses(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start(func(c *config.Config) {
			c.Tagged = config.Tagged{LANv6: "fd00::1", WAN: "1.2.3.4", More: map[string]string{"storage": "10.9.0.1"}}
		})
		want := map[string]string{"lan": "10.0.0.1", "lan_ipv4": "10.0.0.1", "lan_ipv6": "fd00::1", "wan": "1.2.3.4",
			"wan_ipv4": "1.2.3.4", "storage": "10.9.0.1"}
		if got := a.Local().Node().TaggedAddresses; !maps.Equal(got, want) {
			w.Errorf("TaggedAddresses = %v, want %v", got, want)
		}
		w.close(a)
	})
}

// TestNodeIDFromMachineID expects the ID that Consul derives from the same machine ID.
func TestNodeIDFromMachineID(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		m.writeEtcFile("/etc/machine-id", "0123456789abcdef0123456789abcdef\n")
		a := m.start(func(c *config.Config) { c.RandomNodeID = false })
		sum := sha512.Sum512([]byte("01234567-89ab-cdef-0123-456789abcdef"))
		if got := strings.ReplaceAll(a.Config().NodeID, "-", ""); got != hex.EncodeToString(sum[:16]) {
			w.Errorf("node ID = %s, want %x", got, sum[:16])
		}
		w.close(a)
	})
}
