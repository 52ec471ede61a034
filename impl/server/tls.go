package server

import (
	"context"
	"crypto/x509"
	"net"
	"net/url"
	"slices"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/fsm/authority"
	"tribune/impl/pki"
	"tribune/impl/request"
	"tribune/impl/rpc"
)

// security returns the security settings of the server port.
func (s *Server) security() rpc.Security {
	security := rpc.Security{TLS: s.config.TLS, Enroll: s.enroll}
	if s.config.AutoEncrypt {
		security.AgentRoots = s.agentRoots
	}
	return security
}

// TLSChanged closes the incoming connections that Config.TLS no longer admits.
func (s *Server) TLSChanged() { s.port.Reauthorize() }

// checkCaller refuses a request from a caller that is not trusted as a server, if the request is ServersOnly or
// claims to be forwarded by a server.
func (c *call) checkCaller(ctx context.Context) error {
	if c.origin == fromSelf || c.origin == fromAgent && !c.ServersOnly || rpc.FromServer(ctx) {
		return nil
	}
	return fault.New(fault.Denied, "%s: %s%s requires the certificate of a server",
		fault.TextPermissionDenied, c.origin.prefix(), c.Name)
}

// agentRoots returns the certificates with which this datacenter's built-in authority signs, or has signed.
func (s *Server) agentRoots() []*x509.Certificate {
	keys, _, err := authority.Read(s.fsm.Store().Read(), nil)
	if err != nil {
		s.log.Error("could not read the root certificates", "error", err)
	}
	var roots []*x509.Certificate
	for _, k := range keys {
		if root, err := pki.Parse(k.Cert); err == nil {
			roots = append(roots, root)
		}
	}
	return roots
}

func (s *Server) enroll(ctx context.Context, e rpc.Enrollment) (string, error) {
	if !s.started.Load() { // the port opens before the table of endpoints exists
		return "", fault.New(fault.Unavailable, "this server is starting")
	}
	return request.AutoEncryptSign().Do(ctx, s, request.AgentCertRequest{
		Node: e.Node, CSR: e.CSR, DNSNames: e.DNSNames, IPAddresses: e.IPAddresses,
		QueryOptions: api.QueryOptions{Token: e.Token},
	})
}

func (s *Server) prepareAgentCert(_ *call, r *request.AgentCertRequest) error {
	switch {
	case !s.config.AutoEncrypt:
		return fault.New(fault.Invalid, "auto_encrypt.allow_tls is not set on the server %s", s.config.NodeName)
	case r.Node == "":
		return fault.New(fault.Invalid, "Missing node name")
	case slices.ContainsFunc(r.DNSNames, s.config.TLS.Bundle().IsServerName):
		return fault.New(fault.Invalid, "auto_encrypt.dns_san must not contain a name reserved for servers")
	}
	return nil
}

// signAgentCert creates the certificate of a client agent.
func (s *Server) signAgentCert(ctx context.Context, _ *call, r request.AgentCertRequest) (string, error) {
	root, err := s.signingRoot(ctx)
	if err != nil {
		return "", err
	}
	id := pki.Identity{
		DNSNames:    append([]string{"localhost"}, r.DNSNames...),
		IPAddresses: append([]net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback}, r.IPAddresses...),
		URIs:        []*url.URL{pki.AgentURI(root.Domain, s.config.Datacenter, r.Node)},
	}
	cert, err := pki.IssueFor(pki.Pair{Cert: root.Cert, Key: root.Key}, r.CSR, id, time.Now(), api.CALeafTTL)
	if err != nil {
		return "", err
	}
	cert, _, err = withIntermediates(cert, root)
	return cert, err
}
