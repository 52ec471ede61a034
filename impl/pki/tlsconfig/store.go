package tlsconfig

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"slices"
	"sync/atomic"
	"time"
)

// Store holds the certificates in use. It is safe for concurrent use. Bundle, Outgoing and Incoming
// treat a nil Store as one without TLS.
type Store struct {
	bundle   atomic.Pointer[Bundle]
	issued   atomic.Pointer[tls.Certificate]     // certificate obtained through auto_encrypt
	builtin  atomic.Pointer[[]*x509.Certificate] // roots of the built-in CA
	rejected chan struct{}
}

// NewStore returns a store that holds b.
func NewStore(b *Bundle) *Store {
	s := &Store{rejected: make(chan struct{}, 1)}
	s.Set(b)
	return s
}

// Set replaces the bundle for new connections.
func (s *Store) Set(b *Bundle) { s.bundle.Store(b) }

// Bundle returns the bundle in use.
func (s *Store) Bundle() *Bundle {
	if s == nil {
		return &Bundle{}
	}
	return s.bundle.Load()
}

// SetIssued installs a certificate from auto_encrypt. It takes precedence over cert_file in connections to
// servers; the HTTPS port and health checks use it only without cert_file.
func (s *Store) SetIssued(c *tls.Certificate) { s.issued.Store(c) }

// Issued returns the certificate from auto_encrypt, or nil.
func (s *Store) Issued() *tls.Certificate { return s.issued.Load() }

// SetBuiltinRoots sets the roots of the built-in CA, which health checks trust besides the bundle's CAs.
func (s *Store) SetBuiltinRoots(roots []*x509.Certificate) { s.builtin.Store(&roots) }

// Expiry returns the earliest expiry among the bundle's and that of the certificate from auto_encrypt. It returns the
// zero time if there is no certificate.
func (s *Store) Expiry() time.Time {
	var first time.Time
	if expiries := s.Bundle().Expiries(); len(expiries) > 0 {
		first = expiries[0].At
	}
	if c := s.issued.Load(); c != nil && (first.IsZero() || c.Leaf.NotAfter.Before(first)) {
		first = c.Leaf.NotAfter
	}
	return first
}

// ReportRejected records that a server has refused this agent's certificate, or that peers may do so.
func (s *Store) ReportRejected() {
	select {
	case s.rejected <- struct{}{}:
	default:
	}
}

// Rejected returns a channel that receives a value after a call of ReportRejected.
func (s *Store) Rejected() <-chan struct{} { return s.rejected }

func (e *endpoint) config() *tls.Config {
	// A resumed session would keep using the certificates from before a reload.
	return &tls.Config{MinVersion: e.minVersion, CipherSuites: e.suites, SessionTicketsDisabled: true}
}

// Outgoing returns the configuration for one connection to a server of a datacenter, "" for this
// agent's. It is nil if Settings.RPC names no CA. Unless TLS is required, the caller may fall back to
// plaintext.
func (s *Store) Outgoing(datacenter string) (c *tls.Config, required bool) {
	b := s.Bundle()
	if b.rpc.pool == nil {
		return nil, false
	}
	datacenter = cmp.Or(datacenter, b.settings.Datacenter)
	c = b.rpc.config()
	c.ServerName = b.serverName(datacenter)
	c.InsecureSkipVerify = true // replaced by VerifyConnection, since the check of the name is optional
	c.VerifyConnection = func(state tls.ConnectionState) error {
		return b.verifyServer(state.PeerCertificates, datacenter, time.Now())
	}
	c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		return cmp.Or(s.issued.Load(), b.rpc.cert, &tls.Certificate{}), nil
	}
	return c, b.rpc.VerifyOutgoing
}

// Incoming returns the configuration for one connection to the server port, or nil if that port has
// no certificate. It requests the caller's certificate, which [Bundle.Trust] must then check.
func (s *Store) Incoming() *tls.Config {
	e := &s.Bundle().rpc
	if e.cert == nil {
		return nil
	}
	c := e.config()
	c.Certificates = []tls.Certificate{*e.cert}
	c.ClientAuth = tls.RequestClientCert
	return c
}

// HTTPS returns the configuration of the HTTPS port. Each handshake uses the store's current certificates.
func (s *Store) HTTPS() *tls.Config {
	return &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		e := &s.Bundle().https
		cert := cmp.Or(e.cert, s.issued.Load())
		if cert == nil {
			return nil, errors.New("auto_encrypt has not obtained a certificate yet")
		}
		c := e.config()
		c.Certificates = []tls.Certificate{*cert}
		if e.suites == nil { // HTTP/2 forbids some of the suites that tls_cipher_suites accepts
			c.NextProtos = []string{"h2", "http/1.1"}
		}
		if e.VerifyIncoming {
			c.ClientAuth, c.ClientCAs = tls.RequireAndVerifyClientCert, e.pool
		}
		return c, nil
	}}
}

// CheckTLS returns the configuration for one run of a health check under enable_agent_tls_for_checks.
func (s *Store) CheckTLS() *tls.Config {
	e := &s.Bundle().rpc
	c := e.config()
	c.RootCAs = e.pool
	if roots := s.builtin.Load(); roots != nil && e.pool != nil {
		c.RootCAs = NewPool(slices.Concat(e.cas, *roots))
	}
	c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		return cmp.Or(e.cert, s.issued.Load(), &tls.Certificate{}), nil
	}
	return c
}
