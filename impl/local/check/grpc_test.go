package check_test

import (
	"crypto/tls"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"

	"tribune/impl/api"
)

// serveGRPC starts a gRPC health server. The server is SERVING, and its service "down" is NOT_SERVING.
func (w *world) serveGRPC(address string, options ...grpc.ServerOption) {
	w.Helper()
	l := w.listen(address)
	s := grpc.NewServer(options...)
	h := health.NewServer()
	h.SetServingStatus("down", grpc_health_v1.HealthCheckResponse_NOT_SERVING)
	grpc_health_v1.RegisterHealthServer(s, h)
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = s.Serve(l)
	}()
	w.Cleanup(func() {
		s.Stop()
		<-done
	})
}

func TestGRPCStatus(t *testing.T) {
	inWorld(t, func(w *world) {
		const address = "10.0.0.2:1000"
		r := w.firstResult(api.CheckDefinition{GRPC: address})
		if r.status != api.HealthCritical || !strings.HasPrefix(r.output, "rpc error: code = Unavailable") ||
			!strings.Contains(r.output, "connection refused") {
			t.Errorf("result without a server = %+v, want critical with code Unavailable and connection refused", r)
		}
		w.serveGRPC(":1000")
		w.wantResult(w.firstResult(api.CheckDefinition{GRPC: address}), api.HealthPassing,
			"gRPC check 10.0.0.2:1000: success")
		w.wantResult(w.firstResult(api.CheckDefinition{GRPC: address + "/"}), api.HealthPassing,
			"gRPC check 10.0.0.2:1000/: success")
		w.wantResult(w.firstResult(api.CheckDefinition{GRPC: address + "/down"}), api.HealthCritical,
			"gRPC 10.0.0.2:1000/down serving status: NOT_SERVING")
		w.serve(":2000", nil)
		r = w.firstResult(api.CheckDefinition{GRPC: "10.0.0.2:2000"})
		if r.status != api.HealthCritical || !strings.HasPrefix(r.output, "rpc error: ") {
			t.Errorf("result for a server without gRPC = %+v, want critical with an rpc error", r)
		}
		w.wantResult(w.firstResult(api.CheckDefinition{GRPC: address + "/other"}), api.HealthCritical,
			"rpc error: code = NotFound desc = unknown service")
	})
}

func TestGRPCPassesOnFirstRunAfterServerStarts(t *testing.T) {
	inWorld(t, func(w *world) {
		k := w.start(api.CheckDefinition{GRPC: "10.0.0.2:1000", Interval: 10 * time.Second})
		for range 10 { // long enough that a reused connection would be in a long backoff
			if r := <-w.results; r.status != api.HealthCritical {
				t.Errorf("check result = %+v, want critical", r)
			}
		}
		w.serveGRPC(":1000")
		w.wantResult(<-w.results, api.HealthPassing, "gRPC check 10.0.0.2:1000: success")
		w.stopPromptly(k)
	})
}

func TestGRPCTimeout(t *testing.T) {
	for name, prepare := range map[string]func(*world){
		"silent server":      func(w *world) { w.serveSilently(":1000") },
		"unreachable server": func(w *world) { w.target.Cut(); w.Cleanup(func() { w.target.Heal() }) },
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				prepare(w)
				k := w.start(api.CheckDefinition{GRPC: "10.0.0.2:1000", Interval: time.Second, Timeout: 5 * time.Second})
				last := <-w.results
				if last.status != api.HealthCritical || !strings.HasPrefix(last.output, "rpc error: ") {
					t.Errorf("check result = %+v, want critical with an RPC error", last)
				}
				if next := <-w.results; next.elapsed-last.elapsed > 6*time.Second {
					t.Errorf("time between results = %v, want at most 6s", next.elapsed-last.elapsed)
				}
				time.Sleep(2 * time.Second)
				w.stopPromptly(k)
			})
		})
	}
}

func TestGRPCOverTLS(t *testing.T) {
	inWorld(t, func(w *world) {
		certificate, pool := w.certificate()
		w.serveGRPC(":1000", grpc.Creds(credentials.NewTLS(&tls.Config{Certificates: []tls.Certificate{certificate}})))
		d := api.CheckDefinition{GRPC: "10.0.0.2:1000", GRPCUseTLS: true}
		if r := w.firstResult(d); r.status != api.HealthCritical || !strings.Contains(r.output, "certificate") {
			t.Errorf("result with an unknown CA = %+v, want critical with a certificate error", r)
		}
		w.config.TLS = &tls.Config{RootCAs: pool}
		w.wantResult(w.firstResult(d), api.HealthPassing, "gRPC check 10.0.0.2:1000: success")
		d.TLSServerName = "other.test"
		if r := w.firstResult(d); r.status != api.HealthCritical || !strings.Contains(r.output, "other.test") {
			t.Errorf("result with another server name = %+v, want critical with an error that names it", r)
		}
		d.TLSSkipVerify = true
		w.wantResult(w.firstResult(d), api.HealthPassing, "gRPC check 10.0.0.2:1000: success")
	})
}
