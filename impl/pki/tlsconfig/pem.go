package tlsconfig

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"tribune/internal/text"
	"tribune/internal/userfile"
)

// Reader reads certificates and keys from PEM files. It skips what it cannot use, as long as something usable
// remains. The zero value is ready to use.
type Reader struct {
	Skipped []error // what was skipped, and why; without duplicates
}

// errDamaged marks content that may have been skipped only because its file was still being written.
var errDamaged = errors.New("truncated or damaged")

func (r *Reader) skip(reasons ...error) {
	for _, reason := range reasons {
		if !slices.ContainsFunc(r.Skipped, func(e error) bool { return e.Error() == reason.Error() }) {
			r.Skipped = append(r.Skipped, reason)
		}
	}
}

// CAs returns the certificates in file or, if file is empty, those at path, which is a file or a directory
// tree. It returns nil if both are empty.
func (r *Reader) CAs(file, path string) ([]*x509.Certificate, error) {
	if info, err := os.Stat(path); file == "" && err == nil && info.IsDir() {
		certs, err := r.directory(path)
		if err == nil && len(certs) == 0 {
			err = errors.Join(fmt.Errorf("%s: no PEM certificate found", path), errors.Join(r.Skipped...))
		}
		return certs, err
	}
	if file = cmp.Or(file, path); file == "" {
		return nil, nil
	}
	return r.certificates(file)
}

// directory follows links to files, but not to directories, which could form a cycle.
func (r *Reader) directory(dir string) ([]*x509.Certificate, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var all []*x509.Certificate
	for _, entry := range entries {
		name := filepath.Join(dir, entry.Name())
		var certs []*x509.Certificate
		switch info, statErr := os.Stat(name); {
		case entry.IsDir():
			certs, err = r.directory(name)
		case statErr == nil && !info.Mode().IsRegular():
			continue
		default:
			certs, err = r.certificates(name)
		}
		if err != nil {
			r.skip(err)
		}
		all = append(all, certs...)
	}
	return all, nil
}

// certificates returns at least one certificate, or an error.
func (r *Reader) certificates(file string) ([]*x509.Certificate, error) {
	blocks, err := readBlocks(file)
	if err != nil {
		return nil, err
	}
	var certs []*x509.Certificate
	var skipped []error
	for _, b := range blocks {
		if b.kind != "CERTIFICATE" && b.kind != "TRUSTED CERTIFICATE" {
			continue
		}
		if c, err := b.certificate(); err != nil {
			skipped = append(skipped, fmt.Errorf("%s:%d: %w", file, b.line, err))
		} else {
			certs = append(certs, c)
		}
	}
	if len(certs) == 0 {
		return nil, cmp.Or(errors.Join(skipped...), notFound(file, "certificate", blocks))
	}
	r.skip(skipped...)
	return certs, nil
}

// KeyPair returns a private key with its certificate, followed by the other certificates of certFile, each after
// the one that it issued. Their order in the file does not matter.
func (r *Reader) KeyPair(certFile, keyFile string) (*tls.Certificate, error) {
	certs, err := r.certificates(certFile)
	if err != nil {
		return nil, err
	}
	key, err := readKey(keyFile)
	if err != nil {
		return nil, err
	}
	var firstErr error
	for i, c := range certs {
		pair, err := tls.X509KeyPair(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw}), key)
		if err != nil {
			firstErr = cmp.Or(firstErr, err)
			continue
		}
		for rest := slices.Delete(certs, i, i+1); len(rest) > 0; {
			next := max(0, slices.IndexFunc(rest, func(ca *x509.Certificate) bool { return bytes.Equal(ca.RawSubject, c.RawIssuer) }))
			c = rest[next]
			pair.Certificate = append(pair.Certificate, c.Raw)
			rest = slices.Delete(rest, next, next+1)
		}
		return &pair, nil
	}
	return nil, errors.Join(fmt.Errorf("%s and %s: %w", certFile, keyFile, firstErr), errors.Join(r.Skipped...))
}

// readKey returns the first private key of a file, as PEM. Its errors do not reveal the key.
func readKey(file string) ([]byte, error) {
	blocks, err := readBlocks(file)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(blocks, func(b block) bool { return strings.HasSuffix(b.kind, "PRIVATE KEY") })
	if i < 0 {
		return nil, notFound(file, "private key", blocks)
	}
	switch b := blocks[i]; {
	case b.content == nil:
		return nil, fmt.Errorf("%s:%d: the private key is %w", file, b.line, errDamaged)
	case b.kind == "ENCRYPTED PRIVATE KEY" || strings.Contains(b.content.Headers["Proc-Type"], "ENCRYPTED"):
		return nil, fmt.Errorf("%[1]s: the private key is encrypted with a passphrase; "+
			"decrypt it with: openssl pkey -in %[1]s -out NEW", file)
	case b.kind == "OPENSSH PRIVATE KEY":
		return nil, fmt.Errorf("%s: the private key is in the format of OpenSSH, not in PKCS #8, PKCS #1 or SEC 1", file)
	default:
		return pem.EncodeToMemory(b.content), nil
	}
}

func notFound(file, what string, blocks []block) error {
	if len(blocks) == 0 {
		return fmt.Errorf("%s: no PEM %s found", file, what)
	}
	return fmt.Errorf("%s: no PEM %s found: the file begins with a block of type %.40q", file, what, blocks[0].kind)
}

// block is a part of a PEM file that starts with a BEGIN line.
type block struct {
	kind    string // the label of that line
	line    int
	content *pem.Block // nil if the block is incomplete or not in base64
}

func (b block) certificate() (*x509.Certificate, error) {
	if b.kind != "CERTIFICATE" { // its trust settings may forbid the use that we would make of it
		return nil, errors.New("a TRUSTED CERTIFICATE is not supported; convert it with: openssl x509 -in FILE")
	}
	if b.content == nil || !isDER(b.content.Bytes) {
		return nil, fmt.Errorf("a certificate is %w", errDamaged)
	}
	return x509.ParseCertificate(b.content.Bytes)
}

// isDER reports whether data is one complete ASN.1 sequence.
func isDER(data []byte) bool {
	var v asn1.RawValue
	rest, err := asn1.Unmarshal(data, &v)
	return err == nil && len(rest) == 0 && v.Tag == asn1.TagSequence
}

// readBlocks returns the blocks of a file. Text outside them is ignored, whatever its encoding (RFC 7468, section 2).
func readBlocks(file string) ([]block, error) {
	const begin = "-----BEGIN "
	if strings.Contains(file, begin) { // the error of ReadFile would echo the argument, which may be a private key
		return nil, errors.New("got PEM text where the name of a file is expected")
	}
	data, err := userfile.ReadFile(file)
	if err != nil {
		return nil, err
	}
	if isDER(data) {
		return nil, fmt.Errorf("%s is binary (DER or PKCS #12): convert it to PEM", file)
	}
	lines := strings.Split(string(text.DecodePEM(data)), "\n")
	var blocks []block
	for i, line := range lines {
		if label, ok := strings.CutPrefix(line, begin); ok {
			kind, _, _ := strings.Cut(label, "-")
			blocks = append(blocks, block{kind: kind, line: i + 1})
		}
	}
	end := len(lines)
	for i := range slices.Backward(blocks) {
		start := blocks[i].line - 1
		blocks[i].content, _ = pem.Decode([]byte(strings.Join(lines[start:end], "\n")))
		end = start
	}
	return blocks, nil
}
