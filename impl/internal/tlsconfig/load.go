// Package tlsconfig loads an agent's certificates and decides whom it trusts.
//
// [Load] reads and validates the files, and returns an immutable [Bundle]. A [Store] holds the bundle in
// use, so a reload is atomic.
package tlsconfig

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"tribune/impl/text"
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
}

type endpoint struct {
	Endpoint
	cert       *tls.Certificate // nil: none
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
	if err := b.rpc.load(); err != nil {
		return nil, fmt.Errorf("TLS settings of the server port: %w", err)
	}
	if err := b.https.load(); err != nil {
		return nil, fmt.Errorf("TLS settings of HTTPS: %w", err)
	}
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
// in CAPath are not included.
func (b *Bundle) FileDigests() (loaded, current string) { return b.digest, b.settings.digest() }

func (s Settings) digest() string {
	sum := sha256.New()
	for _, file := range []string{s.RPC.CAFile, s.RPC.CertFile, s.RPC.KeyFile, s.HTTPS.CAFile, s.HTTPS.CertFile, s.HTTPS.KeyFile} {
		if file != "" {
			data, _ := os.ReadFile(file) // Load reports the error
			sum.Write(data)
		}
	}
	return string(sum.Sum(nil))
}

func (e *endpoint) load() (err error) {
	if e.minVersion, err = parseVersion(e.MinVersion); err != nil {
		return err
	}
	if e.suites, err = parseSuites(e.CipherSuites); err != nil {
		return err
	}
	if e.suites != nil && e.minVersion == tls.VersionTLS13 {
		return errors.New("tls_cipher_suites cannot be chosen with TLS 1.3")
	}
	if e.cert, err = loadKeyPair(e.CertFile, e.KeyFile); err != nil {
		return err
	}
	switch {
	case e.CAFile != "":
		e.cas, err = readCertificates(e.CAFile)
	case e.CAPath != "":
		e.cas, err = readCertificateDir(e.CAPath)
	default:
		return nil
	}
	e.pool = newPool(e.cas)
	return err
}

func newPool(certs []*x509.Certificate) *x509.CertPool {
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

// ReadPEM returns the text of a PEM file in any encoding that [text.Decode] accepts.
func ReadPEM(file string) ([]byte, error) {
	if strings.Contains(file, "-----BEGIN") { // the error of ReadFile would echo the argument, which may be a private key
		return nil, errors.New("got PEM text where the name of a file is expected")
	}
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	if data, err = text.Decode(data); err != nil {
		return nil, fmt.Errorf("%s is not in PEM format: %w", file, err)
	}
	return data, nil
}

func loadKeyPair(certFile, keyFile string) (*tls.Certificate, error) {
	if certFile == "" && keyFile == "" {
		return nil, nil
	}
	if certFile == "" || keyFile == "" {
		return nil, errors.New("cert_file and key_file must be set together")
	}
	cert, err := ReadPEM(certFile)
	if err != nil {
		return nil, err
	}
	if _, err := parseCertificates(certFile, cert); err != nil {
		return nil, err
	}
	key, err := ReadPEM(keyFile)
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return nil, fmt.Errorf("%s and %s: %w", certFile, keyFile, err)
	}
	return &pair, nil
}

var errNoCertificate = errors.New("no PEM certificate found")

func readCertificates(file string) ([]*x509.Certificate, error) {
	data, err := ReadPEM(file)
	if err != nil {
		return nil, err
	}
	return parseCertificates(file, data)
}

// parseCertificates refuses a damaged certificate, which the standard library would skip: a
// half-written file must not replace a complete one.
func parseCertificates(file string, data []byte) ([]*x509.Certificate, error) {
	var certs []*x509.Certificate
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("%s: certificate %d: %w", file, len(certs)+1, err)
		}
		certs = append(certs, c)
	}
	if len(certs) != bytes.Count(data, []byte("-----BEGIN CERTIFICATE-----")) {
		return nil, fmt.Errorf("%s: a certificate is truncated or damaged", file)
	}
	if len(certs) == 0 {
		return nil, fmt.Errorf("%s: %w", file, errNoCertificate)
	}
	return certs, nil
}

// readCertificateDir skips subdirectories, and text files without a certificate.
func readCertificateDir(dir string) ([]*x509.Certificate, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var all []*x509.Certificate
	for _, entry := range entries {
		file := filepath.Join(dir, entry.Name())
		if info, err := os.Stat(file); err == nil && info.IsDir() { // Stat follows the links in a Kubernetes volume
			continue
		}
		certs, err := readCertificates(file)
		if err != nil && !errors.Is(err, errNoCertificate) {
			return nil, err
		}
		all = append(all, certs...)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%s: %w", dir, errNoCertificate)
	}
	return all, nil
}
