// Package tlsconfig loads an agent's certificates and decides whom it trusts.
//
// [Load] reads and validates the files, and returns an immutable [Bundle]. A [Store] holds the bundle in
// use, so a reload is atomic.
package tlsconfig

import (
	"cmp"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"

	"tribune/internal/userfile"
)

// Endpoint holds the settings of the server port or of HTTPS; see config.TLSEndpoint.
type Endpoint struct {
	CAFile               string
	CAPath               string
	CertFile             string
	KeyFile              string
	MinVersion           string
	CipherSuites         string
	VerifyIncoming       bool
	VerifyOutgoing       bool
	VerifyServerHostname bool
}

// Settings are the TLS settings of an agent.
type Settings struct {
	RPC, HTTPS  Endpoint
	Datacenter  string
	Domain      string
	Server      bool
	ServesHTTPS bool
	AutoEncrypt bool // this client agent gets its certificate from the servers
}

// Bundle is the content of the files named by Settings. The zero value has no TLS.
type Bundle struct {
	settings   Settings
	rpc, https endpoint
	digest     string // hash of the certificate and key files, taken just before they were loaded
	skipped    []error
}

type endpoint struct {
	Endpoint
	cert       *tls.Certificate    // nil: none
	chain      []*x509.Certificate // the certificates in cert
	cas        []*x509.Certificate
	pool       *x509.CertPool // contains cas; nil if there are none
	minVersion uint16
	suites     []uint16
}

// Load reads the files that the settings name. An endpoint's CAPath is ignored if its CAFile is set.
func Load(s Settings) (*Bundle, error) {
	s.Domain = strings.ToLower(strings.Trim(s.Domain, "."))
	s.RPC.VerifyOutgoing = s.RPC.VerifyOutgoing || s.RPC.VerifyServerHostname || s.AutoEncrypt
	b := &Bundle{settings: s, rpc: endpoint{Endpoint: s.RPC}, https: endpoint{Endpoint: s.HTTPS}}
	b.digest = s.digest()
	var r Reader
	if err := b.rpc.load(&r); err != nil {
		return nil, fmt.Errorf("TLS settings of the server port: %w", err)
	}
	if err := b.https.load(&r); err != nil {
		return nil, fmt.Errorf("TLS settings of HTTPS: %w", err)
	}
	b.skipped = r.Skipped
	switch {
	case s.RPC.VerifyOutgoing && b.rpc.pool == nil:
		return nil, errors.New("verify_outgoing, verify_server_hostname and auto_encrypt.tls need ca_file or ca_path")
	case s.Server && s.RPC.VerifyIncoming && b.rpc.pool == nil,
		s.ServesHTTPS && s.HTTPS.VerifyIncoming && b.https.pool == nil:
		return nil, errors.New("verify_incoming needs ca_file or ca_path")
	case s.Server && (s.RPC.VerifyIncoming || s.RPC.VerifyOutgoing) && b.rpc.cert == nil:
		return nil, errors.New(
			"a server with verify_incoming, verify_outgoing or verify_server_hostname needs cert_file and key_file")
	case s.ServesHTTPS && b.https.cert == nil && !s.AutoEncrypt:
		return nil, errors.New("ports.https needs cert_file and key_file")
	}
	return b, nil
}

// FileDigests returns a digest of the certificate and key files as they were loaded, and as they are now. The files
// in a directory are not included.
func (b *Bundle) FileDigests() (loaded, current string) { return b.digest, b.settings.digest() }

func (s Settings) digest() string {
	sum := sha256.New()
	for _, file := range []string{
		cmp.Or(s.RPC.CAFile, s.RPC.CAPath), s.RPC.CertFile, s.RPC.KeyFile,
		cmp.Or(s.HTTPS.CAFile, s.HTTPS.CAPath), s.HTTPS.CertFile, s.HTTPS.KeyFile,
	} {
		if file != "" {
			data, _ := userfile.ReadFile(file) // Load reports the error
			sum.Write(data)
		}
	}
	return string(sum.Sum(nil))
}

// Skipped lists the settings and the contents of files that the bundle does not use.
func (b *Bundle) Skipped() []error { return b.skipped }

// Damaged returns an error if a certificate was skipped because it is incomplete, as in a half-written file.
func (b *Bundle) Damaged() error {
	if i := slices.IndexFunc(b.skipped, func(err error) bool { return errors.Is(err, errDamaged) }); i >= 0 {
		return b.skipped[i]
	}
	return nil
}

func (e *endpoint) load(r *Reader) (err error) {
	if e.minVersion, err = parseVersion(e.MinVersion); err != nil {
		return err
	}
	if e.suites, err = parseSuites(e.CipherSuites); err != nil {
		return err
	}
	if e.suites != nil && e.minVersion == tls.VersionTLS13 {
		e.suites = nil
		r.skip(errors.New("tls_cipher_suites has no effect on a port whose tls_min_version is TLSv1_3"))
	}
	switch {
	case e.CertFile != "" && e.KeyFile != "":
		if e.cert, err = r.KeyPair(e.CertFile, e.KeyFile); err != nil {
			return err
		}
		if e.chain, err = x509.ParseCertificates(slices.Concat(e.cert.Certificate...)); err != nil {
			return err
		}
	case e.CertFile != "":
		r.skip(errors.New("cert_file has no effect without key_file"))
	case e.KeyFile != "":
		r.skip(errors.New("key_file has no effect without cert_file"))
	}
	if e.cas, err = r.CAs(e.CAFile, e.CAPath); e.cas != nil {
		e.pool = NewPool(e.cas)
	}
	return err
}

// NewPool returns a pool that contains certs.
func NewPool(certs []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, c := range certs {
		pool.AddCert(c)
	}
	return pool
}

func parseVersion(name string) (uint16, error) {
	switch name {
	case "TLSv1_0", "tls10":
		return tls.VersionTLS10, nil
	case "TLSv1_1", "tls11":
		return tls.VersionTLS11, nil
	case "TLSv1_2", "tls12", "TLS_AUTO", "":
		return tls.VersionTLS12, nil
	case "TLSv1_3", "tls13":
		return tls.VersionTLS13, nil
	}
	return 0, fmt.Errorf("tls_min_version: %q is not one of TLSv1_0, TLSv1_1, TLSv1_2, TLSv1_3", name)
}

func parseSuites(list string) ([]uint16, error) {
	var ids []uint16
	known := slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites())
	for name := range strings.FieldsSeq(strings.ReplaceAll(list, ",", " ")) {
		i := slices.IndexFunc(known, func(s *tls.CipherSuite) bool { return s.Name == name })
		if i < 0 {
			return nil, fmt.Errorf("tls_cipher_suites: unknown cipher suite %q", name)
		}
		ids = append(ids, known[i].ID)
	}
	return ids, nil
}
