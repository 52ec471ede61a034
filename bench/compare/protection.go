//go:build linux

package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"tribune/impl/pki"
)

// The secrets of a protected cluster. Fixed values are enough, since it runs briefly and only on loopback.
const (
	managementSecret = "11111111-1111-4111-8111-111111111111"
	clientSecret     = "22222222-2222-4222-8222-222222222222"
	gossipKey        = "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="
)

// protectedConfig uses only configuration keys that both Tribune and Consul 1.7 accept.
const protectedConfig = `
acl {
  enabled        = true
  default_policy = "deny"
  tokens { master = %[1]q, agent = %[1]q, default = %[2]q }
}
encrypt                = %[3]q
ca_file                = %[4]q
cert_file              = %[5]q
key_file               = %[5]q
verify_incoming_rpc    = true
verify_outgoing        = true
verify_server_hostname = true
`

// protection is the configuration of ACLs, TLS and gossip encryption for Tribune and Consul.
type protection struct {
	config string      // the servers' settings, in HCL
	tls    *tls.Config // for clients
}

// newProtection writes a CA certificate to dir, and a certificate and key that all servers share.
func newProtection(dir string) (*protection, error) {
	ca, err := pki.NewCA(pki.CAOptions{}, time.Now(), 48*time.Hour)
	if err != nil {
		return nil, err
	}
	pair, err := pki.Issue(ca, pki.Server.Identity("dc1", "consul"), time.Now(), 24*time.Hour)
	if err != nil {
		return nil, err
	}
	caFile, serverFile := filepath.Join(dir, "ca.pem"), filepath.Join(dir, "server.pem")
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(ca.Cert))
	p := &protection{
		config: fmt.Sprintf(protectedConfig, managementSecret, clientSecret, gossipKey, caFile, serverFile),
		tls:    &tls.Config{RootCAs: roots, ServerName: pki.Server.Name("dc1", "consul")},
	}
	return p, errors.Join(
		os.WriteFile(caFile, []byte(ca.Cert), 0o600),
		os.WriteFile(serverFile, []byte(pair.Cert+pair.Key), 0o600))
}

// client returns an HTTPS client for a server. The client sends secret as its ACL token.
func (p *protection) client(srv server, secret string) *httpClient {
	return &httpClient{
		base: "https://" + srv.addr(portHTTP), token: secret, transport: &http.Transport{TLSClientConfig: p.tls},
	}
}

// createToken creates the clients' token, with a policy for the keys, sessions, nodes and services of the load.
func (p *protection) createToken(ctx context.Context, srv server) error {
	h := p.client(srv, managementSecret)
	defer h.transport.CloseIdleConnections()
	_, policyErr := h.put(ctx, "/v1/acl/policy", object{"Name": "load", "Rules": `
		key_prefix "key-" { policy = "write" }
		session_prefix "" { policy = "write" }
		node_prefix "" { policy = "write" }
		service_prefix "" { policy = "write" }`})
	// An earlier attempt may have created the policy, so policyErr matters only if creating the token fails.
	if _, err := h.put(ctx, "/v1/acl/token", object{"SecretID": clientSecret, "Policies": []object{{"Name": "load"}}}); err != nil {
		return errors.Join(policyErr, err)
	}
	return nil
}
