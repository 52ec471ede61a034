package pki_test

import (
	"crypto/tls"
	"crypto/x509"
	"strings"
	"testing"
	"time"

	"tribune/impl/pki"
)

const cluster = "11111111-2222-3333-4444-555555555555"

// issue returns a root and a service certificate signed by it.
func issue(t *testing.T, now time.Time, rootTTL, leafTTL time.Duration) (root, leaf pki.Pair) {
	t.Helper()
	root, err := pki.NewRoot(cluster, now, rootTTL)
	if err != nil {
		t.Fatal(err)
	}
	key, csr, err := pki.NewRequest()
	if err != nil {
		t.Fatal(err)
	}
	cert, err := pki.Sign(root, csr, pki.ServiceURI(cluster, "dc1", "web"), now, leafTTL)
	if err != nil {
		t.Fatal(err)
	}
	return root, pki.Pair{Cert: cert, Key: key}
}

func TestServiceCertificateVerifiesOnlyWithItsRoot(t *testing.T) {
	now := time.Now()
	root, leaf := issue(t, now, 100*time.Hour, time.Hour)
	other, _ := issue(t, now, 100*time.Hour, time.Hour)
	if _, err := tls.X509KeyPair([]byte(leaf.Cert), []byte(leaf.Key)); err != nil {
		t.Errorf("X509KeyPair() = %v, want nil", err)
	}
	c, err := pki.Parse(leaf.Cert)
	if err != nil {
		t.Fatal(err)
	}
	if want := "spiffe://" + cluster + ".consul/ns/default/dc/dc1/svc/web"; len(c.URIs) != 1 ||
		c.URIs[0].String() != want {
		t.Errorf("Sign(web): certificate has URIs %v, want %s", c.URIs, want)
	}
	for _, tt := range []struct {
		name    string
		root    string
		now     time.Time
		trusted bool
	}{
		{"now", root.Cert, now, true}, {"expired", root.Cert, now.Add(2 * time.Hour), false},
		{"another root", other.Cert, now, false},
	} {
		pool := x509.NewCertPool()
		pool.AppendCertsFromPEM([]byte(tt.root))
		for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth} {
			_, err := c.Verify(x509.VerifyOptions{Roots: pool, CurrentTime: tt.now,
				KeyUsages: []x509.ExtKeyUsage{usage}})
			if (err == nil) != tt.trusted {
				t.Errorf("%s: Verify() = %v, want trusted = %v", tt.name, err, tt.trusted)
			}
		}
	}
}

func TestServiceCertificateExpiresWithItsRoot(t *testing.T) {
	root, leaf := issue(t, time.Now(), time.Hour, 72*time.Hour)
	r, err := pki.Parse(root.Cert)
	if err != nil {
		t.Fatal(err)
	}
	c, err := pki.Parse(leaf.Cert)
	if err != nil {
		t.Fatal(err)
	}
	if !c.NotAfter.Equal(r.NotAfter) {
		t.Errorf("Sign(TTL 72h) with a root of 1h: NotAfter = %v, want the root's %v", c.NotAfter, r.NotAfter)
	}
}

func TestSignRejectsInvalidInput(t *testing.T) {
	root, leaf := issue(t, time.Now(), time.Hour, time.Hour)
	uri := pki.ServiceURI(cluster, "dc1", "web")
	_, csr, err := pki.NewRequest()
	if err != nil {
		t.Fatal(err)
	}
	forged := append([]byte{}, csr...)
	forged[len(forged)-1]++
	for _, c := range []struct {
		name string
		root pki.Pair
		csr  []byte
		want string
	}{
		{"malformed request", root, []byte("x"), "read a certificate request"},
		{"invalid signature", root, forged, "read a certificate request"},
		{"no root", pki.Pair{Key: root.Key}, csr, "not a PEM block"},
		{"no key", pki.Pair{Cert: root.Cert}, csr, "read a private key"},
		{"certificate in place of the key", pki.Pair{Cert: root.Cert, Key: leaf.Cert}, csr, "read a private key"},
	} {
		if _, err := pki.Sign(c.root, c.csr, uri, time.Now(), time.Hour); err == nil ||
			!strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: Sign() = %v, want an error with %q", c.name, err, c.want)
		}
	}
}
