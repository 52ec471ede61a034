package tlsconfig

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"tribune/impl/pki"
	"tribune/internal/text"
)

// Trust is what a caller of the server port may do. Each level includes the lower ones.
type Trust int

const (
	// TrustClient allows the requests of client agents.
	TrustClient Trust = iota
	// TrustServer also allows the requests between servers.
	TrustServer
	// TrustRaft also allows raft connections.
	TrustRaft
)

// Caller is the other end of a connection to the server port.
type Caller struct {
	Chain     []*x509.Certificate // empty for plaintext, and for TLS without a certificate
	Connected time.Time           // when the connection was first authorized; the chain is verified as of this time
}

// Trust returns what a caller may do, or the reason to refuse it. builtin lists the roots that sign
// the certificates of auto_encrypt.
func (b *Bundle) Trust(c Caller, builtin []*x509.Certificate) (Trust, error) {
	if !b.rpc.VerifyIncoming {
		return TrustRaft, nil
	}
	if len(c.Chain) == 0 {
		return 0, errors.New("verify_incoming requires TLS and a certificate")
	}
	leaf := c.Chain[0]
	if pki.IsAgent(leaf) {
		// Without intermediates, so that the primary datacenter does not admit the client agents of the others.
		return TrustClient, verify(c.Chain[:1], NewPool(builtin), "", x509.ExtKeyUsageClientAuth, c.Connected)
	}
	if err := verify(c.Chain, b.rpc.pool, "", x509.ExtKeyUsageClientAuth, c.Connected); err != nil {
		return 0, err
	}
	switch {
	case !b.rpc.VerifyServerHostname || leaf.VerifyHostname(b.serverName(b.settings.Datacenter)) == nil:
		return TrustRaft, nil
	case slices.ContainsFunc(leaf.DNSNames, b.IsServerName):
		return TrustServer, nil
	}
	return TrustClient, nil
}

func (b *Bundle) serverName(datacenter string) string {
	return pki.Server.Name(datacenter, b.settings.Domain)
}

// IsServerName reports whether a name in a certificate identifies the servers of some datacenter.
func (b *Bundle) IsServerName(name string) bool {
	labels := strings.SplitN(strings.ToLower(strings.TrimSuffix(name, ".")), ".", 3)
	if len(labels) != 3 || labels[2] != b.settings.Domain {
		return false
	}
	// Certificates of applications often have names such as server.service.consul or *.node.consul.
	isLookup := slices.Contains([]string{"service", "node", "query"}, labels[1])
	return !isLookup && (labels[0] == string(pki.Server) || labels[0] == "*")
}

// verifyServer checks the chain that a server of a datacenter presents.
func (b *Bundle) verifyServer(chain []*x509.Certificate, datacenter string, now time.Time) error {
	name := ""
	if b.rpc.VerifyServerHostname {
		name = b.serverName(datacenter)
	}
	return verify(chain, b.rpc.pool, name, x509.ExtKeyUsageServerAuth, now)
}

func verify(chain []*x509.Certificate, roots *x509.CertPool, name string, usage x509.ExtKeyUsage, at time.Time) error {
	_, err := chain[0].Verify(x509.VerifyOptions{
		Roots:         roots,
		Intermediates: NewPool(chain[1:]),
		DNSName:       name,
		KeyUsages:     []x509.ExtKeyUsage{usage},
		CurrentTime:   at,
	})
	return err
}

// Check verifies this agent's RPC certificate against its CAs, if it has both and does not use auto_encrypt. If the
// agent serves HTTPS, Check also verifies the validity period of the HTTPS certificate.
func (b *Bundle) Check(now time.Time) error {
	if err := b.checkRPC(now); err != nil {
		return fmt.Errorf("%s: %w; to create another, run: %s", b.rpc.CertFile, err, b.renewal(b.rpc.chain[0]))
	}
	if c := b.https.cert; b.settings.ServesHTTPS && c != nil && (now.Before(c.Leaf.NotBefore) || now.After(c.Leaf.NotAfter)) {
		return fmt.Errorf("%s is valid only from %s to %s", b.https.CertFile,
			c.Leaf.NotBefore.Format(time.RFC3339), c.Leaf.NotAfter.Format(time.RFC3339))
	}
	return nil
}

// renewal returns the command that creates a certificate for this agent with the additional names of old.
func (b *Bundle) renewal(old *x509.Certificate) string {
	s, role := b.settings, pki.Client
	if s.Server {
		role = pki.Server
	}
	command := fmt.Sprintf("tribune tls cert create -%s -dc %s -domain %s", role, s.Datacenter, s.Domain)
	defaults := role.Identity(s.Datacenter, s.Domain)
	for _, name := range old.DNSNames {
		if !slices.Contains(defaults.DNSNames, name) && !b.IsServerName(name) && name != pki.Client.Name(s.Datacenter, s.Domain) {
			command += " -additional-dnsname " + text.ShellQuote(name)
		}
	}
	for _, ip := range old.IPAddresses {
		if !slices.ContainsFunc(defaults.IPAddresses, ip.Equal) {
			command += " -additional-ipaddress " + ip.String()
		}
	}
	return command
}

func (b *Bundle) checkRPC(now time.Time) error {
	if b.rpc.cert == nil || b.rpc.pool == nil || b.settings.AutoEncrypt {
		return nil
	}
	if b.settings.Server {
		if err := b.verifyServer(b.rpc.chain, b.settings.Datacenter, now); err != nil || !b.rpc.VerifyIncoming {
			return err
		}
	}
	return verify(b.rpc.chain, b.rpc.pool, "", x509.ExtKeyUsageClientAuth, now)
}

// Expiry is the time at which a certificate file expires: the earliest expiry in its chain. For a CA file or directory,
// it is the latest expiry among the CAs that may have issued the agent's certificate.
type Expiry struct {
	File    string
	At      time.Time
	Renewal string // the command that creates a certificate with the same names; empty for CAs
}

// Expiries returns when the certificates that the agent uses and their CAs expire, soonest first.
func (b *Bundle) Expiries() []Expiry {
	all := b.expiries(&b.rpc)
	if b.settings.ServesHTTPS {
		for _, e := range b.expiries(&b.https) {
			if !slices.Contains(all, e) {
				all = append(all, e)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b Expiry) int { return a.At.Compare(b.At) })
	return all
}

func (b *Bundle) expiries(e *endpoint) []Expiry {
	byExpiry := func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }
	var all []Expiry
	if e.cert != nil {
		all = append(all, Expiry{e.CertFile, slices.MinFunc(e.chain, byExpiry).NotAfter, b.renewal(e.chain[0])})
	}
	if cas := issuers(e.chain, e.cas); len(cas) > 0 {
		all = append(all, Expiry{File: cmp.Or(e.CAFile, e.CAPath), At: slices.MaxFunc(cas, byExpiry).NotAfter})
	}
	return all
}

// issuers returns the CAs whose subject is the issuer of a certificate in chain, or all of cas if there are none.
func issuers(chain, cas []*x509.Certificate) []*x509.Certificate {
	matching := slices.DeleteFunc(slices.Clone(cas), func(ca *x509.Certificate) bool {
		return !slices.ContainsFunc(chain, func(c *x509.Certificate) bool { return slices.Equal(ca.RawSubject, c.RawIssuer) })
	})
	if len(matching) == 0 {
		return cas
	}
	return matching
}
