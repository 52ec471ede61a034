package tour

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
)

// certificates has the servers sign a new certificate, which one of their roots must verify.
func certificates(v *visit) {
	var leaf struct{ CertPEM string }
	v.create("GET /v1/agent/connect/ca/leaf/tour-"+v.mark(), "", v.dc.last(), &leaf)
	v.await([]string{v.dc.last()}, prompt, "a root that verifies a new certificate", func(agent string) error {
		r := v.get(agent, "/v1/connect/ca/roots?pem")
		if err := r.ok(); err != nil {
			return err
		}
		return verify(leaf.CertPEM, r.body)
	})
}

// verify checks that the first certificate of a chain leads to a root. It ignores times, since the clocks may differ by any amount.
func verify(chainPEM, rootsPEM string) error {
	chain, err := parseCertificates(chainPEM)
	if err != nil {
		return fmt.Errorf("the certificate: %w", err)
	}
	roots, err := parseCertificates(rootsPEM)
	if err != nil {
		return fmt.Errorf("the roots: %w", err)
	}
	for i, c := range chain {
		signs := func(parent *x509.Certificate) bool { return c.CheckSignatureFrom(parent) == nil }
		if slices.ContainsFunc(roots, signs) {
			return nil
		}
		if i+1 == len(chain) || !signs(chain[i+1]) {
			break
		}
	}
	return fmt.Errorf("none of %d roots does", len(roots))
}

func parseCertificates(text string) (all []*x509.Certificate, err error) {
	for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	if len(all) == 0 {
		return nil, errors.New("no PEM data")
	}
	return all, nil
}
