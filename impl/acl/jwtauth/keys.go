package jwtauth

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"

	"tribune/impl/base/system"
	"tribune/internal/text"
)

// Limits on a source of keys.
const (
	maxKeys        = 128     // a JWT that names no key is tried with each
	maxResponse    = 1 << 20 // bytes of a key set or a discovery document
	maxHeaderBytes = 64 << 10
	maxRedirects   = 5
	fetchTimeout   = 10 * time.Second // includes the discovery
)

// parsePEM returns the public key in a PEM block with a key or a certificate.
func parsePEM(encoded string) (key jose.JSONWebKey, err error) {
	switch block, _ := pem.Decode(text.DecodePEM([]byte(encoded))); {
	case block == nil:
		return key, errors.New("not in PEM format")
	case block.Type == "CERTIFICATE":
		var cert *x509.Certificate
		if cert, err = x509.ParseCertificate(block.Bytes); err == nil {
			key.Key = cert.PublicKey
		}
	case strings.HasSuffix(block.Type, "PUBLIC KEY"):
		if key.Key, err = x509.ParsePKIXPublicKey(block.Bytes); err != nil && block.Type == "RSA PUBLIC KEY" {
			key.Key, err = x509.ParsePKCS1PublicKey(block.Bytes)
		}
	default:
		return key, fmt.Errorf("the PEM block is a %.32q, not a PUBLIC KEY or a CERTIFICATE", block.Type)
	}
	if err == nil && !key.IsPublic() {
		err = errors.New("not an RSA, ECDSA or Ed25519 key")
	}
	return key, err
}

// parseKeySet returns the public signing keys of a JWK set. It ignores the others, and those that it does not
// understand (RFC 7517, section 5). An empty set is valid: it withdraws all keys.
func parseKeySet(document []byte) ([]jose.JSONWebKey, error) {
	var set struct{ Keys *[]json.RawMessage }
	if json.Unmarshal(document, &set) != nil || set.Keys == nil {
		return nil, errors.New(`the response is not a key set: expected JSON with the list "keys"`)
	}
	if n := len(*set.Keys); n > maxKeys {
		return nil, fmt.Errorf("the key set has %d keys, more than the limit of %d", n, maxKeys)
	}
	var keys []jose.JSONWebKey
	for _, raw := range *set.Keys {
		var key jose.JSONWebKey
		if key.UnmarshalJSON(withoutPadding(raw)) == nil && key.IsPublic() && signsJWTs(key) {
			keys = append(keys, key)
		}
	}
	return keys, nil
}

// signsJWTs reports whether the declared use of a key, if any, is to sign JWTs. A SPIFFE bundle calls that jwt-svid.
func signsJWTs(key jose.JSONWebKey) bool {
	return key.Use == "" || key.Use == "sig" || key.Use == "jwt-svid"
}

// withoutPadding removes the padding from the base64url members of a public JWK. RFC 7515 forbids it and go-jose
// refuses it, but some issuers write it.
func withoutPadding(jwk json.RawMessage) json.RawMessage {
	var members map[string]any
	if json.Unmarshal(jwk, &members) != nil {
		return jwk
	}
	for _, name := range []string{"n", "e", "x", "y", "x5t", "x5t#S256"} {
		if value, ok := members[name].(string); ok {
			members[name] = strings.TrimRight(value, "=")
		}
	}
	jwk, _ = json.Marshal(members) // what was decoded can be encoded
	return jwk
}

// fetchKeys returns the keys that c.source publishes now. Clients without a token may see its errors, so these
// quote neither the URL, which may hold a password, nor the response.
func (c *Config) fetchKeys(ctx context.Context) ([]jose.JSONWebKey, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	transport := &http.Transport{
		Proxy: system.Proxy, DialContext: system.Dial, TLSClientConfig: &tls.Config{RootCAs: c.roots},
		DisableKeepAlives: true, MaxResponseHeaderBytes: maxHeaderBytes,
	}
	defer transport.CloseIdleConnections() // including unfinished dials
	client := &http.Client{Transport: transport, CheckRedirect: func(r *http.Request, via []*http.Request) error {
		if len(via) > maxRedirects {
			return fmt.Errorf("more than %d redirects", maxRedirects)
		}
		return checkDowngrade(via[len(via)-1].URL, r.URL)
	}}
	location := c.source
	if c.OIDCDiscoveryURL != "" {
		var err error
		if location, err = c.discover(ctx, client); err != nil {
			return nil, fmt.Errorf("discovery: %w", err)
		}
	}
	document, err := get(ctx, client, location)
	if err != nil {
		return nil, err
	}
	return parseKeySet(document)
}

// discover returns the location of an issuer's key set (OpenID Connect Discovery 1.0, section 4).
func (c *Config) discover(ctx context.Context, client *http.Client) (*url.URL, error) {
	document, err := get(ctx, client, c.source.JoinPath(".well-known/openid-configuration"))
	if err != nil {
		return nil, err
	}
	var provider struct {
		Issuer  string `json:"issuer"`
		JWKSURI string `json:"jwks_uri"`
	}
	if json.Unmarshal(document, &provider) != nil || provider.JWKSURI == "" {
		return nil, errors.New(`the response is not a provider's configuration: expected JSON with "jwks_uri"`)
	}
	if provider.Issuer != c.OIDCDiscoveryURL {
		return nil, fmt.Errorf("the provider's issuer is %.256q, which OIDCDiscoveryURL must equal", provider.Issuer)
	}
	location, err := url.Parse(provider.JWKSURI)
	if err != nil {
		return nil, errors.New("jwks_uri is not a URL")
	}
	return location, checkDowngrade(c.source, location)
}

func checkDowngrade(from, to *url.URL) error {
	if from.Scheme == "https" && to.Scheme != "https" {
		return errors.New("an HTTPS server refers to a URL without HTTPS")
	}
	return nil
}

// get returns the body of a successful response.
func get(ctx context.Context, client *http.Client, location *url.URL) (body []byte, err error) {
	defer func() {
		if withURL, ok := errors.AsType[*url.Error](err); ok {
			err = withURL.Err
		}
		if errors.Is(err, context.DeadlineExceeded) {
			err = fmt.Errorf("no complete response within %v", fetchTimeout)
		}
	}()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, location.String(), nil)
	if err != nil {
		return nil, err
	}
	resp, err := client.Do(r)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("status %d %s", resp.StatusCode, http.StatusText(resp.StatusCode))
	}
	if body, err = io.ReadAll(io.LimitReader(resp.Body, maxResponse+1)); len(body) > maxResponse {
		return nil, fmt.Errorf("the response is larger than the limit of %d bytes", maxResponse)
	}
	if err != nil {
		return nil, err
	}
	return text.Decode(body) // it may be a static file
}
