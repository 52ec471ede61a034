package pki

import (
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"time"
)

// Chain is the certificate of a built-in authority, followed by that of its issuer, and so on up to a root. It is
// never empty.
type Chain []*x509.Certificate

// ParseChain parses concatenated PEM certificates.
func ParseChain(text string) (Chain, error) {
	var chain Chain
	for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("read a certificate: %w", err)
		}
		chain = append(chain, c)
	}
	if len(chain) == 0 {
		return nil, errors.New("read a certificate: not a PEM block")
	}
	return chain, nil
}

// Root returns the last certificate.
func (c Chain) Root() *x509.Certificate { return c[len(c)-1] }

// PEM returns the root, and the certificates before it.
func (c Chain) PEM() (root string, intermediates []string) {
	for _, cert := range c[:len(c)-1] {
		intermediates = append(intermediates, certPEM(cert.Raw))
	}
	return certPEM(c.Root().Raw), intermediates
}

// CrossSign certifies the name and the key of another authority, and returns the new chain of that authority as
// PEM. What the other authority signs can then be verified with either root (RFC 5280, section 3.2). The new
// certificate expires with the issuer's.
func CrossSign(issuer Pair, other *x509.Certificate, now time.Time) (string, error) {
	parent, err := Parse(issuer.Cert)
	if err != nil {
		return "", err
	}
	signer, err := parseKey(issuer.Key)
	if err != nil {
		return "", err
	}
	serial, err := newSerial()
	if err != nil {
		return "", err
	}
	cert := &x509.Certificate{
		SerialNumber: serial, RawSubject: other.RawSubject, SubjectKeyId: other.SubjectKeyId, URIs: other.URIs,
		NotBefore: now.Add(-Backdate), NotAfter: parent.NotAfter,
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign | x509.KeyUsageDigitalSignature,
		IsCA:     true, BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, cert, parent, other.PublicKey, signer)
	if err != nil {
		return "", fmt.Errorf("sign the certificate of an authority: %w", err)
	}
	return certPEM(der) + issuer.Cert, nil
}
