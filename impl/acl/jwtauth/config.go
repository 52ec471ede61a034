// Package jwtauth verifies the JWTs of logins (RFC 7519). The cryptography is that of go-jose.
//
//   - config.go validates the Config of an auth method, which settings.go decodes.
//   - verifier.go checks signatures, and keeps the keys of each method current; keys.go fetches and parses them.
//   - claims.go checks the registered claims, and extracts the mapped ones.
//
// A JWT is a credential, and errors are logged, so no error contains one.
package jwtauth

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"

	"github.com/go-jose/go-jose/v4"

	"tribune/impl/api"
	"tribune/internal/text"
)

// Config is the valid configuration of an auth method.
type Config struct {
	settings
	algorithms []jose.SignatureAlgorithm
	mapped     []string
	staticKeys []jose.JSONWebKey
	source     *url.URL       // JWKSURL or OIDCDiscoveryURL; nil with static keys
	roots      *x509.CertPool // verify the source; nil: the system's
}

// Parse parses the Config of an auth method. It does not contact the source of the keys.
func Parse(m api.ACLAuthMethod) (*Config, error) {
	if m.Type != api.ACLAuthMethodJWT {
		return nil, fmt.Errorf("the type %.64q is not supported: use %s (see docs/agent/acl.md)", m.Type, api.ACLAuthMethodJWT)
	}
	var c Config
	if err := c.decode(m.Config); err != nil {
		return nil, fmt.Errorf("error decoding config: %w", err)
	}
	err := cmp.Or(c.parseSource(), c.parseAlgorithms(),
		checkMappings("ClaimMappings", c.ClaimMappings), checkMappings("ListClaimMappings", c.ListClaimMappings))
	if err != nil {
		return nil, err
	}
	c.mapped = slices.Sorted(maps.Values(c.ClaimMappings))
	return &c, nil
}

// Mapped returns the names that ClaimMappings gives to claims. The caller must not modify them.
func (c *Config) Mapped() []string { return c.mapped }

// CheckMigrated returns an error if Consul accepts the usual JWTs of the method's issuer, and this package refuses them.
func (c *Config) CheckMigrated() error {
	switch {
	case c.OIDCDiscoveryURL == "":
	case len(c.BoundAudiences) == 0:
		return errors.New("a JWT with an aud claim needs BoundAudiences, also with OIDCDiscoveryURL; set them")
	case c.BoundIssuer != "" && c.BoundIssuer != c.OIDCDiscoveryURL:
		return errors.New("BoundIssuer differs from OIDCDiscoveryURL, and the iss claim must equal both; remove it")
	}
	return nil
}

func (c *Config) parseSource() error {
	sources := 0
	for _, set := range []bool{c.JWKSURL != "", c.OIDCDiscoveryURL != "", len(c.JWTValidationPubKeys) > 0} {
		if set {
			sources++
		}
	}
	switch {
	case sources != 1:
		return errors.New(`exactly one of 'JWTValidationPubKeys', 'JWKSURL', or 'OIDCDiscoveryURL' must be set for type "jwt"`)
	case c.JWKSCACert != "" && c.JWKSURL == "":
		return errors.New("'JWKSCACert' is set without 'JWKSURL'")
	case c.OIDCDiscoveryCACert != "" && c.OIDCDiscoveryURL == "":
		return errors.New("'OIDCDiscoveryCACert' is set without 'OIDCDiscoveryURL'")
	case len(c.JWTValidationPubKeys) > 0:
		return c.parseStaticKeys()
	}
	var err error
	c.source, err = url.Parse(cmp.Or(c.JWKSURL, c.OIDCDiscoveryURL))
	if err != nil || c.source.Host == "" || c.source.Scheme != "http" && c.source.Scheme != "https" {
		return fmt.Errorf("error checking %sURL: not a URL that begins with http:// or https://", c.sourceName())
	}
	if ca := cmp.Or(c.JWKSCACert, c.OIDCDiscoveryCACert); ca != "" {
		if c.roots = x509.NewCertPool(); !c.roots.AppendCertsFromPEM(text.DecodePEM([]byte(ca))) {
			return fmt.Errorf("error checking %sCACert: could not parse CA PEM value successfully", c.sourceName())
		}
	}
	return nil
}

// sourceName returns the prefix of the keys that configure c.source.
func (c *Config) sourceName() string {
	if c.OIDCDiscoveryURL != "" {
		return "OIDCDiscovery"
	}
	return "JWKS"
}

func (c *Config) parseStaticKeys() error {
	if n := len(c.JWTValidationPubKeys); n > maxKeys {
		return fmt.Errorf("JWTValidationPubKeys has %d keys, more than the limit of %d", n, maxKeys)
	}
	for i, encoded := range c.JWTValidationPubKeys {
		key, err := parsePEM(encoded)
		if err != nil {
			return fmt.Errorf("error parsing public key %d of JWTValidationPubKeys: %w", i+1, err)
		}
		c.staticKeys = append(c.staticKeys, key)
	}
	return nil
}

func (c *Config) parseAlgorithms() error {
	// With a symmetric algorithm, anybody who knows the public key could sign.
	asymmetric := []jose.SignatureAlgorithm{
		jose.RS256, jose.RS384, jose.RS512, jose.ES256, jose.ES384, jose.ES512, jose.PS256, jose.PS384, jose.PS512, jose.EdDSA,
	}
	for _, name := range c.JWTSupportedAlgs {
		if !slices.Contains(asymmetric, jose.SignatureAlgorithm(name)) {
			return fmt.Errorf("error checking JWTSupportedAlgs: Invalid supported algorithm: %.64s; use %s", name, asymmetric)
		}
		c.algorithms = append(c.algorithms, jose.SignatureAlgorithm(name))
	}
	if c.algorithms == nil {
		c.algorithms = asymmetric
	}
	return nil
}

func checkMappings(key string, mappings map[string]string) error {
	names := slices.Sorted(maps.Values(mappings))
	for i := 1; i < len(names); i++ {
		if names[i] == names[i-1] {
			return fmt.Errorf("%s contains multiple mappings for key %.64q", key, names[i])
		}
	}
	return nil
}
