//go:build interop

package interop

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/consul/api"
	"google.golang.org/grpc"
	grpchealth "google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"
)

// testTTLCheck covers a TTL check.
func testTTLCheck(t *testing.T, c cluster) {
	local := c.client.Agent()
	must(t, local.ServiceRegister(&api.AgentServiceRegistration{Name: "ttl"}))
	must(t, local.CheckRegister(&api.AgentCheckRegistration{ID: "ttl-up", Name: "up", ServiceID: "ttl",
		AgentServiceCheck: api.AgentServiceCheck{TTL: "1h"}}))
	for _, step := range []struct {
		update func(check, note string) error
		want   string
	}{{local.PassTTL, api.HealthPassing}, {local.WarnTTL, api.HealthWarning}, {local.FailTTL, api.HealthCritical}} {
		must(t, step.update("ttl-up", "because"))
		c.awaitStatus(t, "ttl", step.want)
		if all, err := local.ChecksWithFilter(`CheckID == "ttl-up"`); err != nil || len(all) != 1 ||
			all["ttl-up"].Output != "because" {
			t.Errorf("ChecksWithFilter() = %+v, %v; want one check with its output", all, err)
		}
	}
	must(t, local.UpdateTTL("ttl-up", "fine", api.HealthPassing))
	c.awaitStatus(t, "ttl", api.HealthPassing)
	must(t, local.CheckDeregister("ttl-up"))
	if all, err := local.Checks(); err != nil || all["ttl-up"] != nil {
		t.Errorf("Checks() after deregistration = %+v, %v; want no ttl-up", all, err)
	}
	must(t, local.ServiceDeregister("ttl"))
}

// listen listens on a loopback port until the test ends.
func listen(t *testing.T) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { _ = l.Close() })
	return l
}

// testCheckTypes covers HTTP, script, gRPC, TCP, H2PING and alias checks. Each passes and then fails,
// and passes again if its target recovers.
func testCheckTypes(t *testing.T, c cluster) {
	var failing atomic.Bool
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if failing.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer web.Close()
	h2 := httptest.NewUnstartedServer(http.NotFoundHandler())
	h2.EnableHTTP2 = true
	h2.StartTLS()
	defer h2.Close()
	healthServer, rpc := grpchealth.NewServer(), grpc.NewServer()
	grpc_health_v1.RegisterHealthServer(rpc, healthServer)
	grpcListener, tcpListener := listen(t), listen(t)
	go func() { _ = rpc.Serve(grpcListener) }() // until it is stopped
	defer rpc.Stop()
	failFile := filepath.Join(t.TempDir(), "fail")
	local := c.client.Agent()
	for name, check := range map[string]*api.AgentServiceCheck{
		"http":   {HTTP: web.URL},
		"script": {Args: []string{"sh", "-c", "! test -e " + failFile + " || exit 2"}},
		"grpc":   {GRPC: grpcListener.Addr().String()},
		"tcp":    {TCP: tcpListener.Addr().String()},
		"h2ping": {H2PING: h2.Listener.Addr().String(), TLSSkipVerify: true},
	} {
		check.Interval, check.Timeout = "200ms", "5s"
		must(t, local.ServiceRegister(&api.AgentServiceRegistration{Name: "by-" + name, Check: check}))
		c.awaitStatus(t, "by-"+name, api.HealthPassing)
	}
	must(t, local.ServiceRegister(&api.AgentServiceRegistration{Name: "by-alias",
		Check: &api.AgentServiceCheck{AliasService: "by-http"}}))
	c.awaitStatus(t, "by-alias", api.HealthPassing)

	failing.Store(true)
	healthServer.SetServingStatus("", grpc_health_v1.HealthCheckResponse_NOT_SERVING)
	must(t, os.WriteFile(failFile, nil, 0o600))
	must(t, tcpListener.Close())
	h2.CloseClientConnections()
	must(t, h2.Listener.Close())
	all := []string{"http", "script", "grpc", "tcp", "h2ping", "alias"}
	for _, name := range all {
		c.awaitStatus(t, "by-"+name, api.HealthCritical)
	}
	failing.Store(false)
	healthServer.SetServingStatus("", grpc_health_v1.HealthCheckResponse_SERVING)
	must(t, os.Remove(failFile))
	for _, name := range []string{"http", "script", "grpc", "alias"} {
		c.awaitStatus(t, "by-"+name, api.HealthPassing)
	}
	for _, name := range all {
		must(t, local.ServiceDeregister("by-"+name))
	}
}

// testMaintenance covers maintenance mode.
func testMaintenance(t *testing.T, c cluster) {
	local := c.client.Agent()
	must(t, local.ServiceRegister(&api.AgentServiceRegistration{Name: "maint", Port: 1}))
	c.awaitStatus(t, "maint", api.HealthPassing)
	for _, step := range []struct {
		begin, end func() error
	}{
		{func() error { return local.EnableServiceMaintenance("maint", "upgrade") },
			func() error { return local.DisableServiceMaintenance("maint") }},
		{func() error { return local.EnableNodeMaintenance("upgrade") }, local.DisableNodeMaintenance},
	} {
		must(t, step.begin())
		c.awaitStatus(t, "maint", api.HealthMaint)
		if found, _, err := c.client.Health().Service("maint", "", true, nil); err != nil || len(found) != 0 {
			t.Errorf("Service(maint, passing) during maintenance = %+v, %v; want none", found, err)
		}
		must(t, step.end())
		c.awaitStatus(t, "maint", api.HealthPassing)
	}
	must(t, local.ServiceDeregister("maint"))
	if all, err := local.Checks(); err != nil || len(all) != 0 {
		t.Errorf("Checks() = %s, %v; want none", fmt.Sprint(all), err)
	}
}
