// Package tlstest creates certificates for tests.
package tlstest

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"
	"testing"
	"time"

	"tribune/impl/pki"
	"tribune/impl/pki/tlsconfig"
)

// Year is the lifetime of the certificates from Issue.
const Year = 365 * 24 * time.Hour

// CA is a certificate authority whose methods fail the test on an error.
type CA struct {
	pki.Pair
	t testing.TB
}

// NewCA returns a CA whose validity began a year ago, so that it can issue backdated certificates.
func NewCA(t testing.TB) CA {
	t.Helper()
	pair, err := pki.NewCA(pki.CAOptions{}, time.Now().Add(-Year), 5*Year)
	if err != nil {
		t.Fatal(err)
	}
	return CA{pair, t}
}

// Issue returns a certificate for a DNS name and for localhost.
func (ca CA) Issue(name string) pki.Pair {
	ca.t.Helper()
	return ca.IssueAt(pki.Identity{DNSNames: []string{name, "localhost"}}, time.Now(), Year)
}

// IssueAt calls pki.Issue with this CA.
func (ca CA) IssueAt(id pki.Identity, now time.Time, ttl time.Duration) pki.Pair {
	ca.t.Helper()
	pair, err := pki.Issue(ca.Pair, id, now, ttl)
	if err != nil {
		ca.t.Fatal(err)
	}
	return pair
}

// Write saves ca.pem, cert.pem and key.pem in dir, and returns settings with all verification enabled.
// If pair is empty, only ca.pem is written and named in the settings.
func (ca CA) Write(dir string, pair pki.Pair) tlsconfig.Endpoint {
	ca.t.Helper()
	write := func(name, content string) string {
		if content == "" {
			return ""
		}
		name = filepath.Join(dir, name)
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			ca.t.Fatal(err)
		}
		return name
	}
	return tlsconfig.Endpoint{
		CAFile: write("ca.pem", ca.Cert), CertFile: write("cert.pem", pair.Cert), KeyFile: write("key.pem", pair.Key),
		VerifyIncoming: true, VerifyOutgoing: true, VerifyServerHostname: true,
	}
}

// ClientConfig returns the configuration of a client that trusts ca and presents pair, if pair is not empty.
func (ca CA) ClientConfig(pair pki.Pair) *tls.Config {
	ca.t.Helper()
	c := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "localhost"}
	c.RootCAs.AppendCertsFromPEM([]byte(ca.Cert))
	if pair.Cert != "" {
		cert, err := tls.X509KeyPair([]byte(pair.Cert), []byte(pair.Key))
		if err != nil {
			ca.t.Fatal(err)
		}
		c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &cert, nil }
	}
	return c
}
