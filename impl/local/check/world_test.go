package check_test

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"io"
	"log"
	"log/slog"
	"math/big"
	"net"
	"net/http"
	"net/netip"
	"regexp"
	"testing"
	"time"

	"go.uber.org/goleak"

	"tribune/harness/lab"
	"tribune/impl/api"
	"tribune/impl/base/system"
	"tribune/impl/local/check"
)

func TestMain(m *testing.M) {
	lab.Prepare(m)
	goleak.VerifyTestMain(m)
}

var agentIP, targetIP = netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("10.0.0.2")

// result is a result that a check has sent to its sink.
type result struct {
	id, status, output string
	elapsed            time.Duration // since world.started
}

// world is an agent that runs checks, and a target host.
type world struct {
	*testing.T
	lab     *lab.Lab
	config  check.Config
	target  *lab.Machine
	started time.Time
	results chan result
}

func inWorld(t *testing.T, f func(w *world)) {
	t.Helper()
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		w := &world{T: t, lab: l, started: time.Now(), results: make(chan result, 1000)}
		w.target = l.Machine("remote", targetIP.String())
		agent := l.Machine("local", agentIP.String())
		agent.Enter()
		w.config = check.Config{
			Node: "local", Sink: w, Scripts: true, Logger: slog.New(slog.DiscardHandler),
		}
		f(w)
		w.lab.Quiesce()
		if open := agent.Stack().Streams(); open != 0 {
			t.Errorf("Streams() after the test = %d, want 0", open)
		}
	})
}

// UpdateCheck implements check.Sink.
func (w *world) UpdateCheck(id, status, output string) {
	w.results <- result{id, status, output, time.Since(w.started)}
}

func (w *world) start(d api.CheckDefinition) *check.Check {
	w.Helper()
	if d.CheckID == "" {
		d.CheckID = "c"
	}
	k, err := w.config.Start(d)
	if err != nil {
		w.Fatal(err)
	}
	return k
}

// firstResult starts a check and returns its first result.
func (w *world) firstResult(d api.CheckDefinition) result {
	w.Helper()
	if d.TTL == 0 && d.AliasNode == "" && d.AliasService == "" {
		d.Interval = 10 * time.Second
	}
	k := w.start(d)
	defer k.Stop()
	return <-w.results
}

func (w *world) wantResult(got result, status, output string) {
	w.Helper()
	got.output = regexp.MustCompile(`10\.0\.0\.1:\d+->`).ReplaceAllString(got.output, "") // ephemeral port
	if got.status != status || got.output != output {
		w.Errorf("check result = %s %q, want %s %q", got.status, got.output, status, output)
	}
}

// wantNoResult checks that no result is pending.
func (w *world) wantNoResult() {
	w.Helper()
	w.lab.World.WaitIdle() // not Quiesce, which sleeps for 10 ms: a TTL may be about to expire
	select {
	case r := <-w.results:
		w.Errorf("UpdateCheck() was called with %+v, want no call", r)
	default:
	}
}

// stopPromptly stops a check, and requires that this takes no virtual time and leaves no result pending.
func (w *world) stopPromptly(k *check.Check) {
	w.Helper()
	start := time.Now()
	k.Stop()
	if took := time.Since(start); took != 0 {
		w.Errorf("Stop() took %v, want 0", took)
	}
	w.wantNoResult()
}

func (w *world) listen(address string) net.Listener {
	w.Helper()
	l, err := w.target.Stack().Listen(w.Context(), "tcp", address)
	if err != nil {
		w.Fatal(err)
	}
	return l
}

// serve serves HTTP on the target host, over TLS if there is a certificate.
func (w *world) serve(address string, h http.HandlerFunc, certificates ...tls.Certificate) {
	w.Helper()
	l := w.listen(address)
	s := &http.Server{Handler: h, ErrorLog: log.New(io.Discard, "", 0), Protocols: new(http.Protocols)}
	s.Protocols.SetHTTP1(true)
	s.Protocols.SetHTTP2(true)
	s.Protocols.SetUnencryptedHTTP2(true)
	done := make(chan struct{})
	go func() {
		defer close(done)
		if len(certificates) == 0 {
			_ = s.Serve(l)
		} else {
			s.TLSConfig = &tls.Config{Certificates: certificates}
			_ = s.ServeTLS(l, "", "")
		}
	}()
	w.Cleanup(func() {
		if err := s.Close(); err != nil {
			w.Error(err)
		}
		<-done
	})
}

// serveSilently accepts connections on the target host, one at a time, and never responds.
func (w *world) serveSilently(address string) {
	l := w.listen(address)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			_, _ = io.Copy(io.Discard, c) // until the other end closes
			_ = c.Close()
		}
	}()
	w.Cleanup(func() {
		_ = l.Close()
		<-done
	})
}

// certificate creates a certificate for web.test and the target host's address, and a
// pool that trusts it.
func (w *world) certificate() (tls.Certificate, *x509.CertPool) {
	w.Helper()
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		w.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour),
		DNSNames: []string{"web.test"}, IPAddresses: []net.IP{targetIP.AsSlice()}, IsCA: true, BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		w.Fatal(err)
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		w.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AddCert(leaf)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}, pool
}

// handleCommands sets the function that runs in place of each external command.
func (w *world) handleCommands(f func(context.Context, system.Command) (int, error)) {
	w.lab.Commands = f
}

// exitingCommand returns a command that prints output and exits at once with status.
func exitingCommand(status int, output string) func(context.Context, system.Command) (int, error) {
	return func(_ context.Context, c system.Command) (int, error) {
		_, err := io.WriteString(c.Stdout, output)
		return status, err
	}
}
