package tlsconfig_test

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/impl/pki"
	"tribune/impl/pki/tlsconfig"
	"tribune/impl/pki/tlstest"
)

func save(t *testing.T, dir, name, content string) string {
	t.Helper()
	name = filepath.Join(dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(content), 0o600)); err != nil {
		t.Fatal(err)
	}
	return name
}

func encode(kind string, der []byte, headers map[string]string) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der, Headers: headers}))
}

// negativeSerial returns a copy of c that package x509 refuses.
func negativeSerial(c *x509.Certificate) string {
	der := bytes.Clone(c.Raw)
	const version3 = "\xa0\x03\x02\x01\x02" // followed by the tag, the length and the bytes of the serial number
	der[bytes.Index(der, []byte(version3))+len(version3)+2] = 0x80
	return encode("CERTIFICATE", der, nil)
}

// matches reports whether err contains want, or both are empty.
func matches(err error, want string) bool {
	return (err == nil) == (want == "") && strings.Contains(fmt.Sprint(err), want)
}

func TestReadCAs(t *testing.T) {
	ca := tlstest.NewCA(t)
	a, b, parsed := ca.Cert, tlstest.NewCA(t).Cert, chain(t, ca.Pair)[0]
	prefixed := func(prefix, text string) string { return prefix + strings.ReplaceAll(text, "\n", "\n"+prefix) + "\n" }
	utf16 := func(text string) string { return "\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00") + "\x00" }
	for _, tt := range []struct {
		name, content string
		want          int    // number of certificates
		message       string // the error if want is 0, otherwise what is skipped
	}{
		{"Latin-1 comment", "# M\xfcller\n" + a, 1, ""},
		{"commented out", prefixed("#", b) + a, 1, ""},
		{"first line commented out", "// " + b + a, 1, ""},
		{"byte order marks", "\ufeff" + a + "\ufeff" + b, 2, ""},
		{"UTF-16 twice", utf16(a) + utf16(b), 2, ""},
		{"UTF-8, then UTF-16", a + utf16(b), 2, ""},
		{"no line end between", strings.TrimSpace(a) + "\ufeff" + strings.TrimSpace(b), 2, ""},
		{"CR", strings.ReplaceAll(a+b, "\n", "\r"), 2, ""},
		{"indented", prefixed("  ", a), 1, ""},
		{"with a key", ca.Key + a, 1, ""},
		{"negative serial number", "\n" + negativeSerial(parsed) + b, 1, "ca.pem:2: x509: negative serial number"},
		{"truncated at the end", a + b[:100], 1, "truncated or damaged"},
		{"truncated in the middle", a[:100] + "\n" + b, 1, "ca.pem:1: a certificate is truncated"},
		{"lost bytes", encode("CERTIFICATE", parsed.Raw[:99], nil) + b, 1, "truncated or damaged"},
		{"trust settings", encode("TRUSTED CERTIFICATE", parsed.Raw, nil) + b, 1, "openssl x509"},
		{"only an odd one", negativeSerial(parsed), 0, "negative serial number"},
		{"only a commented one", prefixed("# ", a), 0, "no PEM certificate"},
		{"only a key", ca.Key, 0, `a block of type "EC PRIVATE KEY"`},
		{"DER", string(parsed.Raw), 0, "is binary"},
	} {
		var r tlsconfig.Reader
		got, err := r.CAs(save(t, t.TempDir(), "ca.pem", tt.content), "")
		if len(got) != tt.want || (err != nil) != (tt.want == 0) || !matches(errors.Join(append(r.Skipped, err)...), tt.message) {
			t.Errorf("%s: CAs() = %d certificates, %v, and skipped %v; want %d and %q",
				tt.name, len(got), err, r.Skipped, tt.want, tt.message)
		}
	}
}

func TestReadCAPath(t *testing.T) {
	dir := t.TempDir()
	file := save(t, dir, "a.pem", tlstest.NewCA(t).Cert)
	save(t, dir, "team/old/b.crt", tlstest.NewCA(t).Cert)
	save(t, dir, "team/README", "text")
	if err := errors.Join(os.Symlink(dir, dir+"/team/cycle"), os.Symlink("missing", dir+"/dangling")); err != nil {
		t.Skip(err)
	}
	for path, want := range map[string]struct{ certs, skipped int }{dir: {2, 2}, dir + "/team/cycle": {2, 2}, file: {1, 0}} {
		var r tlsconfig.Reader
		if got, err := r.CAs("", path); err != nil || len(got) != want.certs || len(r.Skipped) != want.skipped {
			t.Errorf("CAs(%s) = %d certificates, %v, and skipped %v; want %+v", path, len(got), err, r.Skipped, want)
		}
	}
}

func TestReadKeyPair(t *testing.T) {
	root, errRoot := pki.NewRoot("a", time.Now(), tlstest.Year)
	middle, errMiddle := pki.NewRoot("b", time.Now(), tlstest.Year)
	if err := errors.Join(errRoot, errMiddle); err != nil {
		t.Fatal(err)
	}
	signed, errSigned := pki.CrossSign(root, chain(t, middle)[0], time.Now())
	leaf, errLeaf := pki.Issue(middle, pki.Server.Identity("dc1", "consul"), time.Now(), time.Hour)
	want, err := pki.ParseChain(leaf.Cert + signed)
	if err := errors.Join(errSigned, errLeaf, err); err != nil {
		t.Fatal(err)
	}
	intermediate := strings.TrimSuffix(signed, root.Cert)
	same := func(der []byte, c *x509.Certificate) bool { return bytes.Equal(der, c.Raw) }
	full := leaf.Cert + signed
	for _, tt := range []struct{ name, cert, key, wantErr string }{
		{"in order", full, leaf.Key, ""},
		{"reversed", root.Cert + intermediate + leaf.Cert, leaf.Key, ""},
		{"root before intermediate", leaf.Cert + root.Cert + intermediate, leaf.Key, ""},
		{"one file", leaf.Key + full, "\ufeff" + full + "\ufeff" + leaf.Key, ""},
		{"EC parameters", full, encode("EC PARAMETERS", []byte{1}, nil) + leaf.Key, ""},
		{"swapped", leaf.Key, full, `cert.pem: no PEM certificate found: the file begins with a block of type "EC PRIVATE KEY"`},
		{"no key", full, full, "key.pem: no PEM private key"},
		{"another key", full, tlstest.NewCA(t).Key, "does not match"},
		{"odd leaf", negativeSerial(want[0]) + signed, leaf.Key, "negative serial number"},
		{"truncated key", full, leaf.Key[:80], "key.pem:1: the private key is truncated"},
		{"encrypted PKCS #8", full, encode("ENCRYPTED PRIVATE KEY", []byte{1}, nil), "is encrypted"},
		{"encrypted PEM", full, encode("EC PRIVATE KEY", []byte{1}, map[string]string{"Proc-Type": "4,ENCRYPTED"}), "is encrypted"},
		{"OpenSSH", full, encode("OPENSSH PRIVATE KEY", []byte{1}, nil), "OpenSSH"},
	} {
		dir := t.TempDir()
		got, err := new(tlsconfig.Reader).KeyPair(save(t, dir, "cert.pem", tt.cert), save(t, dir, "key.pem", tt.key))
		if !matches(err, tt.wantErr) {
			t.Errorf("%s: KeyPair(): error = %v, want %q", tt.name, err, tt.wantErr)
		} else if err == nil && !slices.EqualFunc(got.Certificate, want, same) {
			t.Errorf("%s: KeyPair() returned %d certificates, want the leaf, the intermediate and the root in this order",
				tt.name, len(got.Certificate))
		}
	}
}

func TestLoadSkips(t *testing.T) {
	ca := tlstest.NewCA(t)
	type endpoint = tlsconfig.Endpoint
	for want, change := range map[string]func(*endpoint){
		"cert_file has no effect": func(e *endpoint) { e.KeyFile = "" },
		"key_file has no effect":  func(e *endpoint) { e.CertFile = "" },
		"tls_cipher_suites has no effect": func(e *endpoint) {
			e.MinVersion, e.CipherSuites = "TLSv1_3", "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"
		},
		"truncated": func(e *endpoint) { e.CAFile = save(t, t.TempDir(), "ca.pem", ca.Cert+ca.Cert[:100]) },
	} {
		e := ca.Write(t.TempDir(), ca.Issue("client.dc1.consul"))
		change(&e)
		b, err := tlsconfig.Load(tlsconfig.Settings{RPC: e, HTTPS: e})
		if err != nil {
			t.Errorf("Load(%+v) failed: %v", e, err)
		} else if got := b.Skipped(); len(got) != 1 || !matches(got[0], want) || (b.Damaged() != nil) != (want == "truncated") {
			t.Errorf("Load(%+v): Skipped() = %v, Damaged() = %v; want only %q", e, got, b.Damaged(), want)
		}
	}
}
