//go:build interop

package interop

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/hashicorp/consul/api"
)

// prometheusConfig makes Prometheus discover the services that have the tag "metrics".
const prometheusConfig = `global: {scrape_interval: 1s}
scrape_configs:
  - job_name: consul
    consul_sd_configs:
      - {server: %q, tags: [metrics], refresh_interval: 1s%s}
`

const prometheusTLSConfig = `, scheme: https, token: "$CONSUL_HTTP_TOKEN", ` +
	`tls_config: {ca_file: "$CONSUL_CACERT", cert_file: "$CONSUL_CLIENT_CERT", key_file: "$CONSUL_CLIENT_KEY"}`

// target is an entry in the response of Prometheus's /api/v1/targets.
type target struct {
	DiscoveredLabels map[string]string
	Health           string // "up" if the last scrape succeeded
}

// targets returns the active targets of Prometheus.
func targets(address string) ([]target, error) {
	c := http.Client{Timeout: stepTimeout}
	r, err := c.Get("http://" + address + "/api/v1/targets?state=active")
	if err != nil {
		return nil, err
	}
	defer func() { _ = r.Body.Close() }()
	var response struct {
		Data struct{ ActiveTargets []target }
	}
	if err := json.NewDecoder(r.Body).Decode(&response); err != nil {
		return nil, fmt.Errorf("%s: %w", r.Status, err)
	}
	return response.Data.ActiveTargets, nil
}

func TestPrometheusFindsRegisteredServices(t *testing.T) {
	// Debian's package omits Consul service discovery. This build adds it, and no other optional discovery mechanism.
	program := buildTool(t, "prometheus", "github.com/prometheus/prometheus/cmd/prometheus", "-tags",
		"remove_all_sd,enable_consul_sd")
	c := startCluster(t, "", `node_meta { rack = "r1" }`)
	var ports []int
	for range 2 {
		app := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, "app_up 1\n") // after a write error, the next scrape retries
		}))
		defer app.Close()
		ports = append(ports, app.Listener.Addr().(*net.TCPAddr).Port)
	}

	dir := t.TempDir()
	address := fmt.Sprintf("127.0.0.1:%d", freePorts(t, 1)[0])
	file := filepath.Join(dir, "prometheus.yml")
	must(t, os.WriteFile(file, fmt.Appendf(nil, prometheusConfig, c.client.address(), ifSecure(prometheusTLSConfig)), 0o600))
	start(t, program, "--config.file", file, "--storage.tsdb.path", filepath.Join(dir, "data"),
		"--web.listen-address", address)
	awaitTargets := func(step string, want ...string) {
		t.Helper()
		eventually(t, step, func() error {
			all, err := targets(address)
			var got []string
			for _, a := range all {
				got = append(got, a.DiscoveredLabels["__meta_consul_service_id"]+" "+a.Health)
			}
			slices.Sort(got)
			if err == nil && !slices.Equal(got, want) {
				err = fmt.Errorf("active targets = %q, want %q", got, want)
			}
			return err
		})
	}
	local := c.client.Agent()
	app1 := &api.AgentServiceRegistration{
		ID: "app-1", Name: "app", Address: "127.0.0.1", Port: ports[0], Tags: []string{"v1", "metrics"},
		Meta:  map[string]string{"team": "x"},
		Check: &api.AgentServiceCheck{CheckID: "app-1", TTL: "1h", Status: api.HealthPassing},
	}
	must(t, local.ServiceRegister(app1))
	must(t, local.ServiceRegister(&api.AgentServiceRegistration{ID: "untagged-1", Name: "untagged",
		Address: "127.0.0.1", Port: ports[0]}))
	awaitTargets("the tagged service is registered", "app-1 up")
	app2 := *app1
	app2.ID = "app-2"
	app2.Port = ports[1]
	app2.Check = nil
	must(t, local.ServiceRegister(&app2))
	awaitTargets("a second instance is registered", "app-1 up", "app-2 up")
	must(t, local.ServiceDeregister("app-2"))
	awaitTargets("the second is gone", "app-1 up")

	all, err := targets(address)
	must(t, err)
	for label, want := range map[string]string{
		"address": "127.0.0.1", "dc": "dc1", "health": "passing", "metadata_rack": "r1", "node": "c1",
		"service": "app", "service_address": "127.0.0.1",
		"service_id": "app-1", "service_metadata_team": "x", "service_port": fmt.Sprint(ports[0]),
		"tagged_address_lan": "127.0.0.1", "tags": ",v1,metrics,",
	} {
		if got := all[0].DiscoveredLabels["__meta_consul_"+label]; got != want {
			t.Errorf("discovered label __meta_consul_%s = %q, want %q", label, got, want)
		}
	}
	must(t, local.ServiceDeregister("app-1"))
	awaitTargets("the last one is gone")
}
