package check_test

import (
	"crypto/tls"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/http2"

	"tribune/impl/api"
)

func TestTCP(t *testing.T) {
	inWorld(t, func(w *world) {
		const address = "10.0.0.2:1000"
		w.wantResult(w.firstResult(api.CheckDefinition{TCP: address}), api.HealthCritical,
			"dial tcp 10.0.0.2:1000: connect: connection refused")
		w.serveSilently(":1000")
		w.wantResult(w.firstResult(api.CheckDefinition{TCP: address}), api.HealthPassing,
			"TCP connect 10.0.0.2:1000: Success")
		if r := w.firstResult(api.CheckDefinition{TCP: "nonsense"}); r.status != api.HealthCritical || r.output == "" {
			t.Errorf("result for an invalid address = %+v, want critical with an error", r)
		}
	})
}

func TestTCPTimeout(t *testing.T) {
	inWorld(t, func(w *world) {
		w.serveSilently(":1000")
		w.target.Cut()
		defer w.target.Heal()
		k := w.start(api.CheckDefinition{TCP: "10.0.0.2:1000", Interval: time.Second, Timeout: 5 * time.Second})
		first := <-w.results
		w.wantResult(first, api.HealthCritical, "dial tcp 10.0.0.2:1000: i/o timeout")
		if next := <-w.results; next.elapsed-first.elapsed != 6*time.Second {
			t.Errorf("time between results = %v, want 6s", next.elapsed-first.elapsed)
		}
		time.Sleep(2 * time.Second)
		w.stopPromptly(k)
	})
}

func TestTCPOverTLS(t *testing.T) {
	inWorld(t, func(w *world) {
		certificate, pool := w.certificate()
		w.serve(":443", nil, certificate)
		w.serveSilently(":1000")
		d := api.CheckDefinition{TCP: "10.0.0.2:443", TCPUseTLS: true}
		if r := w.firstResult(d); r.status != api.HealthCritical || !strings.Contains(r.output, "certificate") {
			t.Errorf("result with an unknown CA = %+v, want a certificate error", r)
		}
		w.config.TLS = &tls.Config{RootCAs: pool}
		w.wantResult(w.firstResult(d), api.HealthPassing, "TCP+TLS connect 10.0.0.2:443: Success")
		d.TLSServerName = "other.test"
		if r := w.firstResult(d); r.status != api.HealthCritical || !strings.Contains(r.output, "other.test") {
			t.Errorf("result with another server name = %+v, want an error that names it", r)
		}
		d.TLSSkipVerify = true
		w.wantResult(w.firstResult(d), api.HealthPassing, "TCP+TLS connect 10.0.0.2:443: Success")
		k := w.start(api.CheckDefinition{TCP: "10.0.0.2:1000", TCPUseTLS: true, Interval: time.Second,
			Timeout: 3 * time.Second})
		w.wantResult(<-w.results, api.HealthCritical, "context deadline exceeded") // the server is silent
		time.Sleep(2 * time.Second)
		w.stopPromptly(k)
	})
}

func TestH2PING(t *testing.T) {
	inWorld(t, func(w *world) {
		const address = "10.0.0.2:1000"
		useTLS := false
		d := api.CheckDefinition{H2PING: address, H2PingUseTLS: &useTLS}
		w.wantResult(w.firstResult(d), api.HealthCritical,
			"Failed to dial to 10.0.0.2:1000: dial tcp 10.0.0.2:1000: connect: connection refused")
		w.serve(":1000", nil)
		w.wantResult(w.firstResult(d), api.HealthPassing, "HTTP2 ping was successful")
		if r := w.firstResult(api.CheckDefinition{H2PING: address}); r.status != api.HealthCritical ||
			!strings.HasPrefix(r.output, "Failed to dial to 10.0.0.2:1000: tls: ") {
			t.Errorf("result for a server without TLS = %+v, want a TLS error", r)
		}
	})
}

func TestH2PINGUsesTLSByDefault(t *testing.T) {
	inWorld(t, func(w *world) {
		certificate, pool := w.certificate()
		w.serve(":443", nil, certificate)
		w.config.TLS = &tls.Config{RootCAs: pool}
		d := api.CheckDefinition{H2PING: "10.0.0.2:443"}
		w.wantResult(w.firstResult(d), api.HealthPassing, "HTTP2 ping was successful")
		d.TLSServerName = "other.test"
		if r := w.firstResult(d); r.status != api.HealthCritical || !strings.Contains(r.output, "other.test") {
			t.Errorf("result with another server name = %+v, want an error that names it", r)
		}
		useTLS := true
		d.TLSSkipVerify, d.H2PingUseTLS = true, &useTLS
		w.wantResult(w.firstResult(d), api.HealthPassing, "HTTP2 ping was successful")
	})
}

func TestH2PINGTimeout(t *testing.T) {
	inWorld(t, func(w *world) {
		useTLS := false
		w.serveSilently(":1000")
		k := w.start(api.CheckDefinition{H2PING: "10.0.0.2:1000", H2PingUseTLS: &useTLS, Interval: time.Second,
			Timeout: 5 * time.Second})
		first := <-w.results
		w.wantResult(first, api.HealthCritical, "HTTP2 ping failed: read tcp 10.0.0.2:1000: i/o timeout")
		if next := <-w.results; next.elapsed-first.elapsed != 6*time.Second {
			t.Errorf("time between results = %v, want 6s", next.elapsed-first.elapsed)
		}
		time.Sleep(2 * time.Second)
		w.stopPromptly(k)
	})
}

// A server may send other frames first, and may never acknowledge the PING.
func TestH2PINGIgnoresOtherFrames(t *testing.T) {
	inWorld(t, func(w *world) {
		useTLS := false
		l := w.listen(":1000")
		defer l.Close()
		responders := make(chan func(*http2.Framer) error, 1)
		const requestSize = 24 + 9 + 17 // bytes of preface, settings and ping
		go func() {
			for {
				conn, err := l.Accept()
				if err != nil {
					return
				}
				_, err = io.ReadFull(conn, make([]byte, requestSize))
				if err := errors.Join(err, (<-responders)(http2.NewFramer(conn, conn))); err != nil {
					w.Error(err)
				}
				_ = conn.Close()
			}
		}()
		data := [8]byte([]byte("tribune?"))
		d := api.CheckDefinition{H2PING: "10.0.0.2:1000", H2PingUseTLS: &useTLS}
		for name, c := range map[string]struct {
			respond        func(*http2.Framer) error
			status, prefix string
		}{
			"nothing": {func(*http2.Framer) error { return nil }, api.HealthCritical, "HTTP2 ping failed: EOF"},
			"ACK of another ping": {func(f *http2.Framer) error { return f.WritePing(true, [8]byte{}) },
				api.HealthCritical, "HTTP2 ping failed: EOF"},
			"ping without ACK flag": {func(f *http2.Framer) error { return f.WritePing(false, data) }, api.HealthCritical,
				"HTTP2 ping failed: EOF"},
			"oversized frame": {func(f *http2.Framer) error { return f.WriteRawFrame(200, 0, 0, make([]byte, 1<<14+1)) },
				api.HealthCritical, "HTTP2 ping failed: http2: frame too large"},
			"other frames, then the acknowledgement": {func(f *http2.Framer) error {
				err := errors.Join(f.WriteSettings(http2.Setting{ID: http2.SettingMaxConcurrentStreams, Val: 3}),
					f.WriteSettingsAck(),
					f.WriteRawFrame(200, 0, 0, []byte("unknown frame type")), f.WriteGoAway(0, http2.ErrCodeNo, nil),
					f.WritePing(true, data))
				if frame, readErr := f.ReadFrame(); readErr != nil || !frame.(*http2.SettingsFrame).IsAck() {
					w.Errorf("response to SETTINGS = %v, %v; want an ACK", frame, readErr)
				}
				return err
			}, api.HealthPassing, "HTTP2 ping was successful"},
		} {
			responders <- c.respond
			if r := w.firstResult(d); r.status != c.status || !strings.HasPrefix(r.output, c.prefix) {
				t.Errorf("%s: check result = %+v, want %s with prefix %q", name, r, c.status, c.prefix)
			}
		}
	})
}

// An HTTP/1 server parses the HTTP/2 client preface as a request.
func TestHTTP1ServerFailsH2PING(t *testing.T) {
	inWorld(t, func(w *world) {
		useTLS := false
		l := w.listen(":1000")
		s := &http.Server{Handler: http.NotFoundHandler()}
		done := make(chan struct{})
		go func() {
			defer close(done)
			_ = s.Serve(l)
		}()
		r := w.firstResult(api.CheckDefinition{H2PING: "10.0.0.2:1000", H2PingUseTLS: &useTLS})
		if r.status != api.HealthCritical || !strings.HasPrefix(r.output, "HTTP2 ping failed: ") {
			t.Errorf("check result = %+v, want critical with a failed ping", r)
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		<-done
	})
}
