// Package jwttest issues JWTs for tests.
package jwttest

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
)

// A Key signs JWTs. Its methods fail the test after an error.
type Key struct {
	ID        string // for the header of its JWTs; may be empty
	Algorithm jose.SignatureAlgorithm

	t       testing.TB
	private crypto.Signer
}

// NewKey generates a key for RS256, ES256 or EdDSA.
func NewKey(t testing.TB, id string, algorithm jose.SignatureAlgorithm) Key {
	t.Helper()
	k := Key{ID: id, Algorithm: algorithm, t: t}
	var err error
	switch algorithm {
	case jose.RS256:
		k.private, err = rsa.GenerateKey(rand.Reader, 2048)
	case jose.ES256:
		k.private, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	default:
		_, k.private, err = ed25519.GenerateKey(rand.Reader)
	}
	k.check(err)
	return k
}

func (k Key) check(err error) {
	if k.t.Helper(); err != nil {
		k.t.Fatal(err)
	}
}

// Named returns k with another ID.
func (k Key) Named(id string) Key {
	k.ID = id
	return k
}

var relativeTime = regexp.MustCompile(`\bnow([+-]\d+)?\b`)

// Sign returns a JWT with the given payload, in which "now" and texts such as "now-30" stand for times in seconds.
func (k Key) Sign(claims string) string {
	k.t.Helper()
	claims = relativeTime.ReplaceAllStringFunc(claims, func(text string) string {
		offset, _ := strconv.ParseInt(text[len("now"):], 10, 64) // 0 if there is none
		return fmt.Sprint(time.Now().Unix() + offset)
	})
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: k.Algorithm, Key: jose.JSONWebKey{Key: k.private, KeyID: k.ID}}, nil)
	k.check(err)
	signed, err := signer.Sign([]byte(claims))
	k.check(err)
	token, err := signed.CompactSerialize()
	k.check(err)
	return token
}

// PEM returns the public key in PEM format.
func (k Key) PEM() string {
	k.t.Helper()
	der, err := x509.MarshalPKIXPublicKey(k.private.Public())
	k.check(err)
	return string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))
}

// MarshalJSON returns the public key as a JWK.
func (k Key) MarshalJSON() ([]byte, error) {
	return jose.JSONWebKey{Key: k.private.Public(), KeyID: k.ID}.MarshalJSON()
}

// Set returns a JWK set with the public keys.
func Set(keys ...Key) string {
	set, _ := json.Marshal(map[string][]Key{"keys": append([]Key{}, keys...)}) // generated keys always encode
	return string(set)
}
