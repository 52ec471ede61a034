package config

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"tribune/impl/gossip/keyring"
	"tribune/impl/pki"
)

// Encrypt holds the settings of gossip encryption.
type Encrypt struct {
	Key                string // base64; a secret
	VerifyIncoming     bool
	VerifyOutgoing     bool
	DisableKeyringFile bool
}

// TLS holds the settings of the server port and of HTTPS.
type TLS struct {
	InternalRPC TLSEndpoint
	HTTPS       TLSEndpoint
	ForChecks   bool // health checks use the certificates of InternalRPC
}

// sharedTLS holds tls.defaults and the deprecated top-level TLS keys. inheritTLS uses them as
// defaults for TLS.InternalRPC and TLS.HTTPS.
type sharedTLS struct {
	defaults, topLevel     TLSEndpoint
	verifyRPC, verifyHTTPS bool
}

// TLSEndpoint holds the TLS settings of one port.
type TLSEndpoint struct {
	CAFile               string
	CAPath               string
	CertFile             string
	KeyFile              string
	MinVersion           string
	CipherSuites         string // separated by commas
	VerifyIncoming       bool
	VerifyOutgoing       bool
	VerifyServerHostname bool
}

// AutoEncrypt holds the settings with which client agents get their certificates from the servers.
type AutoEncrypt struct {
	TLS      bool // a client agent requests a certificate
	AllowTLS bool // a server issues certificates
	DNSSAN   []string
	IPSAN    []string
}

// tlsKey is a key that exists in tls.defaults, tls.internal_rpc, tls.https and at the top level, except that
// tls.https lacks the keys for outgoing connections.
type tlsKey struct {
	name, doc string
	target    func(*TLSEndpoint) any
}

func tlsKeys() []tlsKey {
	return []tlsKey{
		{"ca_file", "PEM file with the trusted CA certificates", func(e *TLSEndpoint) any { return &e.CAFile }},
		{"ca_path", "directory tree or file of CA certificates, used if ca_file is not set",
			func(e *TLSEndpoint) any { return &e.CAPath }},
		{"cert_file", "PEM file with the agent's certificate and any intermediates",
			func(e *TLSEndpoint) any { return &e.CertFile }},
		{"key_file", "PEM file with the key of cert_file", func(e *TLSEndpoint) any { return &e.KeyFile }},
		{"tls_min_version", "TLSv1_0 to TLSv1_3; default: TLSv1_2", func(e *TLSEndpoint) any { return &e.MinVersion }},
		{"tls_cipher_suites", "cipher suites up to TLS 1.2, separated by commas; default: Go's",
			func(e *TLSEndpoint) any { return &e.CipherSuites }},
		{"verify_incoming", "require a trusted client certificate on the server port and for HTTPS",
			func(e *TLSEndpoint) any { return &e.VerifyIncoming }},
		{"verify_outgoing", "require TLS and a trusted certificate from servers",
			func(e *TLSEndpoint) any { return &e.VerifyOutgoing }},
		{"verify_server_hostname", "require the name server.DATACENTER.DOMAIN from servers; implies verify_outgoing",
			func(e *TLSEndpoint) any { return &e.VerifyServerHostname }},
	}
}

// tlsSettings returns the settings of both endpoints. All of them can be reloaded.
func tlsSettings() []setting {
	all := []setting{
		{"verify_incoming_rpc", "", "old name of tls.internal_rpc.verify_incoming",
			func(c *Config) any { return &c.sharedTLS.verifyRPC }},
		{"verify_incoming_https", "", "old name of tls.https.verify_incoming",
			func(c *Config) any { return &c.sharedTLS.verifyHTTPS }},
	}
	for _, k := range tlsKeys() {
		shared := "tls.defaults." + k.name
		all = append(all,
			setting{shared, "", k.doc, func(c *Config) any { return k.target(&c.sharedTLS.defaults) }},
			setting{k.name, "", "old name of " + shared, func(c *Config) any { return k.target(&c.sharedTLS.topLevel) }},
			setting{"tls.internal_rpc." + k.name, "", "for the server port; default: " + shared,
				func(c *Config) any { return k.target(&c.TLS.InternalRPC) }})
		if k.name != "verify_outgoing" && k.name != "verify_server_hostname" {
			all = append(all, setting{"tls.https." + k.name, "", "for HTTPS; default: " + shared,
				func(c *Config) any { return k.target(&c.TLS.HTTPS) }})
		}
	}
	return all
}

func isTLSSetting(key string) bool {
	return strings.HasPrefix(key, "tls.") || strings.HasPrefix(key, "verify_incoming_") ||
		slices.ContainsFunc(tlsKeys(), func(k tlsKey) bool { return k.name == key })
}

func securitySettings() []setting {
	return slices.Concat(tlsSettings(), initialTokenSettings(), []setting{
		{"encrypt", "encrypt", "key for gossip, from tribune keygen; the keyring in data_dir takes precedence",
			func(c *Config) any { return &c.Encrypt.Key }},
		{"encrypt_verify_incoming", "", "if there is a gossip key, reject gossip that is not encrypted",
			func(c *Config) any { return &c.Encrypt.VerifyIncoming }},
		{"encrypt_verify_outgoing", "", "if there is a gossip key, encrypt outgoing gossip",
			func(c *Config) any { return &c.Encrypt.VerifyOutgoing }},
		{"disable_keyring_file", "disable-keyring-file", "keep gossip keys in memory only",
			func(c *Config) any { return &c.Encrypt.DisableKeyringFile }},
		{"ports.https", "https-port",
			"port of the HTTP API with TLS; needs cert_file or auto_encrypt.tls; 0 or less: none",
			func(c *Config) any { return &c.Ports.HTTPS }},
		{"addresses.https", "", "addresses for HTTPS, also unix:///PATH; default: client_addr",
			func(c *Config) any { return &c.Addresses.HTTPS }},
		{"enable_agent_tls_for_checks", "", "health checks use the CAs and the certificate of tls.internal_rpc",
			func(c *Config) any { return &c.TLS.ForChecks }},
		{"auto_encrypt.tls", "", "for client agents: get a certificate from the servers; implies verify_outgoing",
			func(c *Config) any { return &c.AutoEncrypt.TLS }},
		{"auto_encrypt.allow_tls", "", "for servers: issue certificates to client agents, and trust those certificates",
			func(c *Config) any { return &c.AutoEncrypt.AllowTLS }},
		{"auto_encrypt.dns_san", "", "additional DNS names for the certificate of auto_encrypt.tls",
			func(c *Config) any { return &c.AutoEncrypt.DNSSAN }},
		{"auto_encrypt.ip_san", "", "additional IP addresses for the certificate of auto_encrypt.tls, or templates",
			func(c *Config) any { return &c.AutoEncrypt.IPSAN }},
		{"http_config.allow_write_origins", "",
			"origins from which browsers may send cross-origin writes, such as https://ops.example.com (not in Consul)",
			func(c *Config) any { return &c.HTTP.WriteOrigins }},
	})
}

// inheritTLS gives each key of an endpoint the most specific value that was set for it.
func (c *Config) inheritTLS() {
	targets := map[string]reflect.Value{}
	for _, s := range tlsSettings() {
		targets[s.key] = reflect.ValueOf(s.target(c)).Elem()
	}
	for block, oldSuffix := range map[string]string{"tls.internal_rpc.": "_rpc", "tls.https.": "_https"} {
		for _, k := range tlsKeys() {
			if k.name == "ca_file" && c.explicit[block+"ca_path"] {
				continue // an inherited ca_file would take precedence over the endpoint's ca_path
			}
			sources := []string{block + k.name, k.name + oldSuffix, "tls.defaults." + k.name, k.name}
			i := slices.IndexFunc(sources, func(key string) bool { return c.explicit[key] })
			if target, ok := targets[block+k.name]; ok && i > 0 {
				target.Set(targets[sources[i]])
			}
		}
	}
}

// ServesHTTPS reports whether the agent opens the HTTPS port. Besides a port, that requires a certificate with its key,
// or auto_encrypt.tls. A port without either is not an error, because the test server of Consul's SDK sets one.
func (c *Config) ServesHTTPS() bool {
	return c.Ports.HTTPS > 0 && (c.TLS.HTTPS.CertFile != "" && c.TLS.HTTPS.KeyFile != "" || c.AutoEncrypt.TLS)
}

// validateSecurity checks the security settings without reading any file.
func (c *Config) validateSecurity() error {
	errs := []error{c.InitialTokens.validate(c.ACL.Tokens.InitialManagement)}
	if _, err := keyring.ParseKey(c.Encrypt.Key); c.Encrypt.Key != "" && err != nil {
		errs = append(errs, fmt.Errorf("encrypt: %w; create a key with: tribune keygen", err))
	}
	if c.AutoEncrypt.TLS && c.Server {
		errs = append(errs, errors.New("auto_encrypt.tls is for client agents; servers set auto_encrypt.allow_tls"))
	}
	if c.AutoEncrypt.AllowTLS && !c.Server {
		errs = append(errs, errors.New("auto_encrypt.allow_tls is for servers; client agents set auto_encrypt.tls"))
	}
	for _, origin := range c.HTTP.WriteOrigins {
		if err := http.NewCrossOriginProtection().AddTrustedOrigin(origin); err != nil {
			errs = append(errs, fmt.Errorf("http_config.allow_write_origins: %w", err))
		}
	}
	return errors.Join(errs...)
}

// expandSANs expands the templates among the names for auto_encrypt, and drops the entries that no certificate can hold.
func (c *Config) expandSANs() {
	c.AutoEncrypt.DNSSAN = c.usableNames("auto_encrypt.dns_san", c.AutoEncrypt.DNSSAN, pki.CheckName)
	c.AutoEncrypt.IPSAN = c.usableNames("auto_encrypt.ip_san", c.AutoEncrypt.IPSAN, func(ip string) error {
		if net.ParseIP(ip) == nil {
			return fmt.Errorf("%q is not an IP address", ip)
		}
		return nil
	})
}

func (c *Config) usableNames(key string, items []string, check func(string) error) []string {
	var usable []string
	for _, item := range items {
		words, err := c.expand(key, strings.TrimSpace(item))
		if err != nil {
			c.Warnings = append(c.Warnings, fmt.Sprintf("%v; the entry is skipped", err))
		}
		for _, word := range words {
			if err := check(word); err != nil {
				c.Warnings = append(c.Warnings, fmt.Sprintf("%s: %v; the entry is skipped", key, err))
				continue
			}
			usable = append(usable, word)
		}
	}
	return usable
}

// redact replaces a type error, which quotes the value, by a generic one if key may hold a secret.
func redact(key string, err error) error {
	if key == "encrypt" || key == "acl" || strings.HasPrefix(key, "acl.tokens") || strings.HasSuffix(key, "_token") ||
		strings.Contains(key, "_join") && strings.Contains(err.Error(), "=") { // provider= or exec=
		return errors.New("the value has the wrong type (it is not shown, since it may be a secret)")
	}
	return err
}

// redactSyntax hides the quoted strings in a syntax error that look like secrets.
func redactSyntax(err error) error {
	mayBeSecret := regexp.MustCompile(`"[\w+/=-]{20,}"|".*(provider|exec)=.*"`)
	if !mayBeSecret.MatchString(err.Error()) {
		return err
	}
	return errors.New(mayBeSecret.ReplaceAllString(err.Error(), `"<hidden>"`))
}

func (c *Config) addSecurityWarnings() {
	if c.Ports.HTTPS > 0 && !c.ServesHTTPS() {
		c.Warnings = append(c.Warnings, "ports.https has no effect without cert_file and key_file")
	}
}
