package pki

import (
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Backdate is how long before its creation the certificate of an agent or an authority becomes valid, so that
// machines with a slow clock accept it.
const Backdate = time.Hour

// Role is the kind of a certificate's holder, and the first label of its DNS name.
type Role string

// The roles.
const (
	Server Role = "server"
	Client Role = "client"
	CLI    Role = "cli"
)

// Name returns the DNS name of the role, such as server.dc1.consul.
func (r Role) Name(datacenter, domain string) string {
	return string(r) + "." + datacenter + "." + strings.Trim(domain, ".")
}

// Identity holds the names in a certificate.
type Identity struct {
	DNSNames    []string // the first is also the common name
	IPAddresses []net.IP
	URIs        []*url.URL
}

// Identity returns the default names for a certificate of the role.
func (r Role) Identity(datacenter, domain string) Identity {
	id := Identity{DNSNames: []string{r.Name(datacenter, domain), "localhost"}}
	if r != CLI {
		id.IPAddresses = []net.IP{net.IPv4(127, 0, 0, 1)}
	}
	return id
}

// CheckName returns an error unless name can be a DNS name in a certificate.
func CheckName(name string) error {
	if !regexp.MustCompile(`^(\*\.)?[\w-]+(\.[\w-]+)*\.?$`).MatchString(name) {
		return fmt.Errorf("%q is not a DNS name", name)
	}
	return nil
}

const agentPath = "/agent/client/dc/"

// AgentURI returns the SPIFFE ID that the built-in authority gives a client agent.
func AgentURI(cluster, datacenter, node string) *url.URL {
	return &url.URL{Scheme: "spiffe", Host: TrustDomain(cluster), Path: agentPath + datacenter + "/id/" + node}
}

// IsAgent reports whether a certificate has the SPIFFE ID of an agent (see AgentURI). It does not check the issuer.
func IsAgent(c *x509.Certificate) bool {
	return slices.ContainsFunc(c.URIs, func(u *url.URL) bool {
		return u.Scheme == "spiffe" && strings.HasPrefix(u.Path, agentPath)
	})
}

// CAOptions describe a new certificate authority for agents.
type CAOptions struct {
	CommonName       string   // empty: a unique name is generated
	PermittedDomains []string // name constraints; empty: none
	URIs             []*url.URL
}

// NewCA creates a self-signed authority for the certificates of agents.
func NewCA(o CAOptions, now time.Time, ttl time.Duration) (Pair, error) {
	serial, err := newSerial()
	if err != nil {
		return Pair{}, err
	}
	ca := &x509.Certificate{
		SerialNumber:                serial,
		Subject:                     pkix.Name{CommonName: cmp.Or(o.CommonName, "Tribune Agent CA "+serial.String())},
		URIs:                        o.URIs,
		NotBefore:                   now.Add(-Backdate),
		NotAfter:                    now.Add(ttl),
		KeyUsage:                    x509.KeyUsageCertSign | x509.KeyUsageCRLSign | x509.KeyUsageDigitalSignature,
		IsCA:                        true,
		BasicConstraintsValid:       true,
		PermittedDNSDomains:         o.PermittedDomains,
		PermittedDNSDomainsCritical: len(o.PermittedDomains) > 0,
	}
	return newPair(func(key crypto.Signer) (string, error) {
		der, err := x509.CreateCertificate(rand.Reader, ca, ca, key.Public(), key)
		if err != nil {
			return "", fmt.Errorf("create the CA certificate: %w", err)
		}
		return certPEM(der), nil
	})
}

// Issue creates a key, and a certificate for it that is valid for both client and server authentication.
// The certificate expires no later than the CA's. It is an error if the CA's name constraints exclude one of its names.
func Issue(ca Pair, id Identity, now time.Time, ttl time.Duration) (Pair, error) {
	return newPair(func(key crypto.Signer) (string, error) { return certify(ca, key.Public(), id, now, ttl) })
}

// IssueFor is like Issue, but certifies the key in a certificate request, whose signature it verifies. The names and
// extensions in the request are ignored.
func IssueFor(ca Pair, csr []byte, id Identity, now time.Time, ttl time.Duration) (string, error) {
	request, err := parseRequest(csr)
	if err != nil {
		return "", err
	}
	return certify(ca, request.PublicKey, id, now, ttl)
}

func newPair(certificate func(key crypto.Signer) (string, error)) (Pair, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return Pair{}, fmt.Errorf("generate a key: %w", err)
	}
	cert, err := certificate(key)
	if err != nil {
		return Pair{}, err
	}
	encoded, err := keyPEM(key)
	return Pair{Cert: cert, Key: encoded}, err
}

func certify(ca Pair, public crypto.PublicKey, id Identity, now time.Time, ttl time.Duration) (string, error) {
	for _, name := range id.DNSNames {
		if err := CheckName(name); err != nil {
			return "", err
		}
	}
	issuer, err := tls.X509KeyPair([]byte(ca.Cert), []byte(ca.Key))
	switch {
	case err != nil:
		return "", fmt.Errorf("load the CA: %w", err)
	case !issuer.Leaf.IsCA:
		return "", errors.New("the issuing certificate is not a CA")
	case now.After(issuer.Leaf.NotAfter):
		return "", fmt.Errorf("the CA expired on %s", issuer.Leaf.NotAfter.Format(time.DateOnly))
	}
	cert := &x509.Certificate{
		DNSNames:              id.DNSNames,
		IPAddresses:           id.IPAddresses,
		URIs:                  id.URIs,
		NotBefore:             now.Add(-Backdate),
		NotAfter:              now.Add(min(ttl, issuer.Leaf.NotAfter.Sub(now))),
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		BasicConstraintsValid: true,
	}
	if len(id.DNSNames) > 0 {
		cert.Subject.CommonName = id.DNSNames[0]
	}
	der, err := x509.CreateCertificate(rand.Reader, cert, issuer.Leaf, public, issuer.PrivateKey)
	if err != nil {
		return "", fmt.Errorf("sign the certificate: %w", err)
	}
	if err := checkConstraints(der, issuer.Certificate, now); err != nil {
		return "", err
	}
	return certPEM(der), nil
}

// checkConstraints returns an error if a new certificate violates the name constraints of its issuer, or of a CA
// above it in chain. Other failures to verify it are ignored, since chain may also hold unrelated CAs.
func checkConstraints(der []byte, chain [][]byte, now time.Time) error {
	certs, err := x509.ParseCertificates(slices.Concat(der, slices.Concat(chain...)))
	if err != nil {
		return fmt.Errorf("read the new certificate and its CAs: %w", err)
	}
	options := x509.VerifyOptions{Intermediates: x509.NewCertPool(), CurrentTime: now}
	for _, ca := range certs[1:] {
		options.Roots = x509.NewCertPool()
		options.Roots.AddCert(ca)
		_, err := certs[0].Verify(options)
		if e, ok := errors.AsType[x509.CertificateInvalidError](err); ok && e.Reason == x509.CANotAuthorizedForThisName {
			return fmt.Errorf("the CA's name constraints would make the certificate invalid: %s", e.Detail)
		}
		options.Intermediates.AddCert(ca)
	}
	return nil
}

// Encode returns the chain and the key of c as PEM.
func Encode(c *tls.Certificate) (Pair, error) {
	key, err := x509.MarshalPKCS8PrivateKey(c.PrivateKey)
	if err != nil {
		return Pair{}, fmt.Errorf("encode a private key: %w", err)
	}
	pair := Pair{Key: string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))}
	for _, der := range c.Certificate {
		pair.Cert += certPEM(der)
	}
	return pair, nil
}
