package pki

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/binary"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net/url"
	"strings"
	"time"
)

// Pair is a certificate with its private key, both PEM.
type Pair struct {
	Cert string
	Key  string
}

// TrustDomain returns the SPIFFE trust domain for a cluster ID.
func TrustDomain(cluster string) string { return cluster + ".consul" }

// ServiceURI returns the SPIFFE ID of a service.
func ServiceURI(cluster, datacenter, service string) *url.URL {
	return &url.URL{Scheme: "spiffe", Host: TrustDomain(cluster), Path: "/ns/default/dc/" + datacenter + "/svc/" + service}
}

// serviceBackdate is like Backdate, but for the certificate of a service.
const serviceBackdate = time.Minute

// NewRoot creates a self-signed root certificate.
func NewRoot(cluster string, now time.Time, ttl time.Duration) (Pair, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return Pair{}, fmt.Errorf("generate a key for a root certificate: %w", err)
	}
	serial, err := newSerial()
	if err != nil {
		return Pair{}, err
	}
	id, err := keyID(&key.PublicKey)
	if err != nil {
		return Pair{}, err
	}
	clusterPrefix, _, _ := strings.Cut(cluster, "-")
	root := &x509.Certificate{
		SerialNumber: serial, Subject: pkix.Name{CommonName: "pri-" + hex.EncodeToString(id[:4]) + ".consul.ca." +
			clusterPrefix + ".consul"},
		URIs:      []*url.URL{{Scheme: "spiffe", Host: TrustDomain(cluster)}},
		NotBefore: now.Add(-Backdate), NotAfter: now.Add(ttl),
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign | x509.KeyUsageDigitalSignature,
		IsCA:     true, BasicConstraintsValid: true, SubjectKeyId: id, AuthorityKeyId: id,
	}
	der, err := x509.CreateCertificate(rand.Reader, root, root, &key.PublicKey, key)
	if err != nil {
		return Pair{}, fmt.Errorf("create a root certificate: %w", err)
	}
	encodedKey, err := keyPEM(key)
	return Pair{certPEM(der), encodedKey}, err
}

// newSerial returns a random positive serial number. It fits in 64 bits, as Consul's API requires for roots.
func newSerial() (*big.Int, error) {
	var b [8]byte
	if _, err := rand.Read(b[:]); err != nil {
		return nil, fmt.Errorf("generate a serial number: %w", err)
	}
	return new(big.Int).SetUint64(binary.BigEndian.Uint64(b[:])>>1 | 1), nil
}

// NewRequest generates a private key and a certificate signing request for it.
func NewRequest() (key string, csr []byte, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return "", nil, fmt.Errorf("generate a key: %w", err)
	}
	if csr, err = x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, private); err != nil {
		return "", nil, fmt.Errorf("create a certificate request: %w", err)
	}
	key, err = keyPEM(private)
	return key, csr, err
}

// Sign creates the certificate of a service for the key in a request. The rest of the request is
// ignored: the caller decides the name. The certificate expires no later than the root.
func Sign(root Pair, csr []byte, name *url.URL, now time.Time, ttl time.Duration) (string, error) {
	request, err := parseRequest(csr)
	if err != nil {
		return "", err
	}
	authority, err := Parse(root.Cert)
	if err != nil {
		return "", err
	}
	signer, err := parseKey(root.Key)
	if err != nil {
		return "", err
	}
	serial, err := newSerial()
	if err != nil {
		return "", err
	}
	id, err := keyID(request.PublicKey)
	if err != nil {
		return "", err
	}
	notAfter := now.Add(ttl)
	if notAfter.After(authority.NotAfter) {
		notAfter = authority.NotAfter
	}
	leaf := &x509.Certificate{
		SerialNumber: serial, URIs: []*url.URL{name}, NotBefore: now.Add(-serviceBackdate), NotAfter: notAfter,
		KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageDataEncipherment | x509.KeyUsageKeyAgreement |
			x509.KeyUsageKeyEncipherment,
		ExtKeyUsage:  []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth},
		SubjectKeyId: id, AuthorityKeyId: authority.SubjectKeyId, BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, leaf, authority, request.PublicKey, signer)
	if err != nil {
		return "", fmt.Errorf("sign the certificate of %s: %w", name, err)
	}
	return certPEM(der), nil
}

func parseRequest(csr []byte) (*x509.CertificateRequest, error) {
	request, err := x509.ParseCertificateRequest(csr)
	if err == nil {
		err = request.CheckSignature()
	}
	if err != nil {
		return nil, fmt.Errorf("read a certificate request: %w", err)
	}
	return request, nil
}

// Parse parses a PEM certificate.
func Parse(cert string) (*x509.Certificate, error) {
	block, _ := pem.Decode([]byte(cert))
	if block == nil {
		return nil, errors.New("read a certificate: not a PEM block")
	}
	c, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("read a certificate: %w", err)
	}
	return c, nil
}

// Fingerprint returns the SHA-1 of a certificate, which Consul uses as its ID.
func Fingerprint(c *x509.Certificate) string {
	sum := sha1.Sum(c.Raw)
	return Colons(sum[:])
}

// Colons formats bytes in hexadecimal with colons between them.
func Colons(b []byte) string {
	parts := make([]string, len(b))
	for i := range b {
		parts[i] = hex.EncodeToString(b[i : i+1])
	}
	return strings.Join(parts, ":")
}

func keyID(public crypto.PublicKey) ([]byte, error) {
	der, err := x509.MarshalPKIXPublicKey(public)
	if err != nil {
		return nil, fmt.Errorf("encode a public key: %w", err)
	}
	sum := sha256.Sum256(der)
	return sum[:], nil
}

func certPEM(der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

const ecKey = "EC PRIVATE KEY"

func keyPEM(key *ecdsa.PrivateKey) (string, error) {
	der, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		return "", fmt.Errorf("encode a private key: %w", err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: ecKey, Bytes: der})), nil
}

func parseKey(text string) (crypto.Signer, error) {
	block, _ := pem.Decode([]byte(text))
	if block == nil || block.Type != ecKey {
		return nil, errors.New("read a private key: not a PEM block of type EC PRIVATE KEY")
	}
	key, err := x509.ParseECPrivateKey(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("read a private key: %w", err)
	}
	return key, nil
}
