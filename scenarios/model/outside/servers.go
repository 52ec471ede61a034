package outside

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"path"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	health "google.golang.org/grpc/health/grpc_health_v1"

	"tribune/impl/pki"
	"tribune/sim"
)

// New adds the machine of the services to a world.
func New(w *sim.World) *Services {
	return &Services{
		world: w, node: w.AddNode(sim.NodeConfig{Name: "outside", Addrs: []netip.Addr{netip.MustParseAddr(ip)}}),
		answers: map[string]string{}, sockets: map[string][]io.Closer{},
	}
}

// Start starts all services as passing. They end with the world.
func (s *Services) Start() error {
	pair, err := pki.NewCA(pki.CAOptions{}, time.Now(), time.Hour)
	if err != nil {
		return err
	}
	certificate, err := tls.X509KeyPair([]byte(pair.Cert), []byte(pair.Key))
	s.tls = &tls.Config{Certificates: []tls.Certificate{certificate}, CurvePreferences: []tls.CurveID{tls.X25519}}
	s.node.Boot()
	for _, kind := range Kinds() {
		err = errors.Join(err, s.Serve(kind, Passing))
	}
	return err
}

// Serve sets the answer of a service. One that has no way to report a failure closes its ports.
func (s *Services) Serve(kind, answer string) (err error) {
	s.answers[kind] = answer
	s.node.Do(func() {
		switch {
		case answer == Critical && kind != "http" && kind != "grpc":
			for _, socket := range s.sockets[kind] {
				err = errors.Join(err, socket.Close())
			}
			delete(s.sockets, kind)
		case kind != "script" && s.sockets[kind] == nil:
			err = errors.Join(s.listen(kind, false), s.listen(kind, true))
		}
	})
	return err
}

func (s *Services) listen(kind string, withTLS bool) error {
	if kind == "udp" { // a probe needs no response
		c, err := net.ListenPacket("udp", Address(kind, withTLS))
		if err == nil {
			s.sockets[kind] = append(s.sockets[kind], c)
		}
		return err
	}
	l, err := net.Listen("tcp", Address(kind, withTLS))
	if err != nil {
		return err
	}
	s.sockets[kind] = append(s.sockets[kind], l)
	if kind == "grpc" {
		go s.serveGRPC(l, withTLS)
	} else {
		go s.serveHTTP(l, withTLS)
	}
	return nil
}

func (s *Services) serveHTTP(l net.Listener, withTLS bool) {
	server := &http.Server{
		Handler: http.HandlerFunc(s.handle), TLSConfig: s.tls.Clone(), Protocols: new(http.Protocols),
		ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError),
	}
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetHTTP2(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	if withTLS {
		_ = server.ServeTLS(l, "", "") // until l is closed
	} else {
		_ = server.Serve(l)
	}
}

func (s *Services) handle(w http.ResponseWriter, r *http.Request) {
	const newPlace = "/moved"
	body, err := io.ReadAll(r.Body)
	answer, name, h := Passing, path.Base(r.URL.Path), r.Header
	switch {
	case err != nil, r.URL.Path == newPlace:
	case strings.HasPrefix(r.URL.Path, handlerPath):
		s.Deliveries = append(s.Deliveries, Delivery{name, h.Get("X-Consul-Index"), h.Get("X-Consul-Previous-Index"), body})
	default:
		h = h.Clone()
		h.Set("Host", r.Host)
		for _, ofTransport := range []string{"Accept-Encoding", "Connection", "Content-Length"} {
			h.Del(ofTransport)
		}
		serverName := ""
		if r.TLS != nil {
			serverName = r.TLS.ServerName
		}
		answer = s.answer(r.Context(), "http", name, DescribeRequest(r.Method, r.RequestURI, serverName, h, string(body)))
	}
	w.Header().Set("Location", newPlace)
	w.WriteHeader(StatusCode(answer))
	_, _ = io.WriteString(w, answer) // the check shows a failure
}

func (s *Services) serveGRPC(l net.Listener, withTLS bool) {
	var options []grpc.ServerOption
	if withTLS {
		options = append(options, grpc.Creds(credentials.NewTLS(s.tls)))
	}
	server := grpc.NewServer(options...)
	health.RegisterHealthServer(server, healthServer{services: s})
	_ = server.Serve(l) // until l is closed
}

type healthServer struct {
	health.UnimplementedHealthServer
	services *Services
}

// Check implements health.HealthServer.
func (h healthServer) Check(ctx context.Context, r *health.HealthCheckRequest) (*health.HealthCheckResponse, error) {
	if h.services.answer(ctx, "grpc", r.GetService(), "") == Passing {
		return &health.HealthCheckResponse{Status: health.HealthCheckResponse_SERVING}, nil
	}
	return &health.HealthCheckResponse{Status: health.HealthCheckResponse_NOT_SERVING}, nil
}
