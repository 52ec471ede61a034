package tlsconfig_test

import (
	"crypto/x509"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"tribune/impl/pki"
	"tribune/impl/pki/tlsconfig"
	"tribune/impl/pki/tlstest"
)

func loadServer(e tlsconfig.Endpoint) (*tlsconfig.Bundle, error) {
	return tlsconfig.Load(tlsconfig.Settings{RPC: e, Datacenter: "dc1", Domain: "consul.", Server: true})
}

func chain(t *testing.T, pair pki.Pair) []*x509.Certificate {
	t.Helper()
	c, err := pki.Parse(pair.Cert)
	if err != nil {
		t.Fatal(err)
	}
	return []*x509.Certificate{c}
}

func TestLoadAndCheck(t *testing.T) {
	ca, other := tlstest.NewCA(t), tlstest.NewCA(t)
	server := pki.Server.Identity("dc1", "consul")
	good := ca.IssueAt(server, time.Now(), time.Hour)
	named := pki.Identity{
		DNSNames:    append(server.DNSNames, "*.example.org"),
		IPAddresses: append(server.IPAddresses, net.IPv4(10, 0, 0, 1)),
	}
	write := func(file, content string) {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	type endpoint = tlsconfig.Endpoint
	use := func(pair pki.Pair) func(*endpoint) {
		return func(e *endpoint) { *e = ca.Write(t.TempDir(), pair) }
	}
	for _, tt := range []struct {
		name    string
		change  func(*endpoint)
		wantErr string
	}{
		{"BOM and CRLF", func(e *endpoint) { write(e.CertFile, "\ufeff"+strings.ReplaceAll(good.Cert, "\n", "\r\n")) }, ""},
		{"UTF-16", func(e *endpoint) { write(e.KeyFile, strings.Join(strings.Split(good.Key, ""), "\x00")+"\x00") }, ""},
		{"two CAs", func(e *endpoint) { write(e.CAFile, other.Cert+ca.Cert) }, ""},
		{"ca_path", func(e *endpoint) { e.CAFile, e.CAPath = "", filepath.Dir(e.CAFile) }, ""},
		{"cipher suite", func(e *endpoint) { e.CipherSuites = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, " }, ""},
		{"empty ca_path", func(e *endpoint) { e.CAFile, e.CAPath = "", t.TempDir() }, "no PEM certificate"},
		{"empty certificate", func(e *endpoint) { write(e.CertFile, "") }, "cert.pem: no PEM certificate"},
		{"mismatched key", func(e *endpoint) { write(e.KeyFile, other.Key) }, "does not match"},
		{"key as file name", func(e *endpoint) { e.KeyFile = good.Key }, "where the name of a file is expected"},
		{"no key", func(e *endpoint) { e.KeyFile = "" }, "needs cert_file and key_file"},
		{"no CA", func(e *endpoint) { e.CAFile = "" }, "need ca_file or ca_path"},
		{"unknown version", func(e *endpoint) { e.MinVersion = "1.2" }, "tls_min_version"},
		{"unknown suite", func(e *endpoint) { e.CipherSuites = "AES" }, "unknown cipher suite"},
		{"no certificate", use(pki.Pair{}), "needs cert_file"},
		{"client's certificate", use(ca.Issue("client.dc1.consul")), "not server.dc1.consul; to create another, run"},
		{"issued by another CA", use(other.Issue("server.dc1.consul")), "unknown authority"},
		{"expired", use(ca.IssueAt(server, time.Now().Add(-2*time.Hour), time.Hour)), "is after"},
		{"expired, with more names", use(ca.IssueAt(named, time.Now().Add(-2*time.Hour), time.Hour)),
			"-server -dc dc1 -domain consul -additional-dnsname '*.example.org' -additional-ipaddress 10.0.0.1"},
		{"not yet valid", use(ca.IssueAt(server, time.Now().Add(2*pki.Backdate), time.Hour)), "is before"},
	} {
		e := ca.Write(t.TempDir(), good)
		tt.change(&e)
		b, err := loadServer(e)
		if err == nil {
			err = b.Check(time.Now())
		}
		if (err == nil) != (tt.wantErr == "") || err != nil && !strings.Contains(err.Error(), tt.wantErr) {
			t.Errorf("%s: Load() and Check(): error = %v, want substring %q (nil if empty)", tt.name, err, tt.wantErr)
		}
	}
}

func TestTrust(t *testing.T) {
	ca, builtin := tlstest.NewCA(t), tlstest.NewCA(t)
	b, err := loadServer(ca.Write(t.TempDir(), ca.Issue("server.dc1.consul")))
	if err != nil {
		t.Fatal(err)
	}
	withURI := func(ca tlstest.CA, u *url.URL) pki.Pair {
		return ca.IssueAt(pki.Identity{URIs: []*url.URL{u}, DNSNames: []string{"server.dc1.consul"}}, time.Now(), time.Hour)
	}
	const refused tlsconfig.Trust = -1
	for _, tt := range []struct {
		name string
		pair pki.Pair
		want tlsconfig.Trust
	}{
		{"server", ca.Issue("server.dc1.consul"), tlsconfig.TrustRaft},
		{"wildcard", ca.Issue("*.dc1.consul"), tlsconfig.TrustRaft},
		{"server of another datacenter", ca.Issue("server.dc2.consul"), tlsconfig.TrustServer},
		{"server of another domain", ca.Issue("server.dc1.example"), tlsconfig.TrustClient},
		{"service named server", ca.Issue("server.service.consul"), tlsconfig.TrustClient},
		{"client", ca.Issue("client.dc1.consul"), tlsconfig.TrustClient},
		{"auto_encrypt", withURI(builtin, pki.AgentURI("c", "dc1", "n")), tlsconfig.TrustClient},
		{"auto_encrypt of another cluster", withURI(tlstest.NewCA(t), pki.AgentURI("c", "dc1", "n")), refused},
		{"service of the built-in CA", withURI(builtin, pki.ServiceURI("c", "dc1", "web")), refused},
		{"expired", ca.IssueAt(pki.Server.Identity("dc1", "consul"), time.Now().Add(-time.Hour), time.Minute), refused},
	} {
		got, err := b.Trust(tlsconfig.Caller{Chain: chain(t, tt.pair), Connected: time.Now()}, chain(t, builtin.Pair))
		if err != nil {
			got = refused
		}
		if got != tt.want {
			t.Errorf("Trust(%s) = %d, %v; want %d", tt.name, got, err, tt.want)
		}
	}
	secondary := tlstest.NewCA(t)
	signed, err := pki.CrossSign(builtin.Pair, chain(t, secondary.Pair)[0], time.Now())
	if err != nil {
		t.Fatal(err)
	}
	foreign, err := pki.ParseChain(withURI(secondary, pki.AgentURI("c", "dc2", "n")).Cert + signed)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := b.Trust(tlsconfig.Caller{Chain: foreign, Connected: time.Now()}, chain(t, builtin.Pair)); err == nil {
		t.Errorf("Trust(auto_encrypt of a secondary datacenter) = %d, want an error", got)
	}
}
