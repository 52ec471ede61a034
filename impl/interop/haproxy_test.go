//go:build interop

package interop

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/hashicorp/consul/api"
)

// haproxyConfig configures an HAProxy that finds its servers by SRV records.
const haproxyConfig = `defaults
  mode http
  timeout connect 2s
  timeout client 10s
  timeout server 10s
resolvers agent
  nameserver tribune 127.0.0.1:%d
  accepted_payload_size 8192
  timeout resolve 1s
  timeout retry 1s
  hold obsolete 1s
  hold valid 1s
frontend all
  bind 127.0.0.1:%d
  default_backend web
backend web
  balance roundrobin
  server-template web 4 _web._tcp.service.consul resolvers agent resolve-prefer ipv4 init-addr none check inter 1s
`

func TestHAProxyFindsItsServersByDNS(t *testing.T) {
	program := requireProgram(t, "haproxy", "haproxy")
	c := startCluster(t, "", "")
	for _, name := range []string{"a", "b"} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, name)
		}))
		t.Cleanup(server.Close)
		_, portText, _ := strings.Cut(server.Listener.Addr().String(), ":")
		port, err := strconv.Atoi(portText)
		must(t, err)
		must(t, c.client.Agent().ServiceRegister(&api.AgentServiceRegistration{ID: name, Name: "web",
			Address: "127.0.0.1", Port: port}))
	}
	file := filepath.Join(t.TempDir(), "haproxy.cfg")
	port := freePorts(t, 1)[0]
	must(t, os.WriteFile(file, fmt.Appendf(nil, haproxyConfig, c.client.dns, port), 0o600))
	start(t, program, "-db", "-f", file)

	// awaitServers waits until exactly the wanted servers respond. Each letter of want names a server.
	awaitServers := func(want string) {
		t.Helper()
		eventually(t, "requests reach "+want, func() error {
			seen := map[string]bool{}
			for range 6 {
				resp, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d/", port))
				if err != nil {
					return err
				}
				body, err := io.ReadAll(resp.Body)
				_ = resp.Body.Close()
				if err != nil || resp.StatusCode != http.StatusOK {
					return fmt.Errorf("GET / through HAProxy = status %d, %v; want 200", resp.StatusCode, err)
				}
				seen[string(body)] = true
			}
			if len(seen) != len(want) || !seen[want[:1]] || !seen[want[len(want)-1:]] {
				return fmt.Errorf("6 requests through HAProxy were served by %v, want exactly %q", seen, want)
			}
			return nil
		})
	}
	awaitServers("ab")
	must(t, c.client.Agent().ServiceDeregister("a"))
	awaitServers("b")
}
