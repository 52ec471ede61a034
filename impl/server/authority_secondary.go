package server

import (
	"context"
	"fmt"
	"slices"
	"time"

	"tribune/impl/acl/agenttoken"
	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/fsm/authority"
	"tribune/impl/pki"
	"tribune/impl/request"
	"tribune/impl/server/aclserver"
	"tribune/impl/store/feature"
)

// Each datacenter signs with a key of its own, which never leaves it. The primary datacenter cross-signs the keys
// of the others, so its root verifies the certificates of all. A secondary that cannot get that signature signs as a
// root in the meantime. Since it keeps its key and name, that root also verifies what it signs later.

const (
	crossSignTimeout  = 5 * time.Second
	crossSignInterval = 10 * time.Second // between comparisons with the primary datacenter's root
)

// hasPrimary reports whether another datacenter is the primary one, with or without ACLs.
func (s *Server) hasPrimary() bool {
	return s.config.ACL.Primary != "" && s.config.ACL.Primary != s.config.Datacenter
}

// caCrossSign handles the request of a secondary datacenter.
func (s *Server) caCrossSign(ctx context.Context, _ *call, r request.CrossSignRequest) (string, error) {
	if s.hasPrimary() {
		return "", aclserver.NotPrimary(s.config.Datacenter)
	}
	other, err := pki.Parse(r.Cert)
	if err != nil {
		return "", fault.New(fault.Invalid, "%w", err)
	}
	root, err := s.signingRoot(ctx)
	if err != nil {
		return "", err
	}
	s.log.Info("cross-signing the CA of another datacenter", "subject", other.Subject.CommonName)
	return pki.CrossSign(pki.Pair{Cert: root.Cert, Key: root.Key}, other, time.Now())
}

// primaryRoot returns the active root of the primary datacenter, which creates one if needed.
func (s *Server) primaryRoot(ctx context.Context) (api.CARoot, error) {
	ctx, cancel := context.WithTimeout(ctx, crossSignTimeout)
	defer cancel()
	resp, err := request.CARoots().Do(ctx, s, api.QueryOptions{Datacenter: s.config.ACL.Primary})
	if err != nil {
		return api.CARoot{}, err
	}
	i := slices.IndexFunc(resp.Roots, func(r api.CARoot) bool { return r.Active })
	if i < 0 {
		return api.CARoot{}, fmt.Errorf("%s has no root certificate", s.config.ACL.Primary)
	}
	return resp.Roots[i], nil
}

// crossSigned returns k with a chain that ends in the primary datacenter's root.
func (s *Server) crossSigned(ctx context.Context, k api.CAKey) (api.CAKey, error) {
	// Release 0.1.0 stores a chain alike, but would list its first certificate as the root.
	if err := s.requireFeature(feature.WriteRules); err != nil {
		return k, err
	}
	ctx, cancel := context.WithTimeout(ctx, crossSignTimeout)
	defer cancel()
	r := request.CrossSignRequest{Cert: k.Cert, QueryOptions: api.QueryOptions{Datacenter: s.config.ACL.Primary}}
	if s.config.ACL.Enabled {
		r.Token = s.config.ACL.Tokens.Get(agenttoken.Replication)
	}
	signed, err := request.CACrossSign().Do(ctx, s, r)
	if err != nil {
		return k, err
	}
	chain, err := pki.ParseChain(signed)
	if err != nil {
		return k, err
	}
	if expiresSoon(chain[0]) { // by this server's clock; signingRoot would replace it again and again
		return k, fmt.Errorf("the root of %s expires on %s", s.config.ACL.Primary, chain[0].NotAfter.Format(time.DateOnly))
	}
	k.Cert = signed
	return k, nil
}

// followPrimaryRoot keeps this datacenter's CA, once it has one, cross-signed by the active root of the primary
// datacenter. It runs on the leader until ctx ends.
func (s *Server) followPrimaryRoot(ctx context.Context) {
	for warned := false; ; {
		err := s.renewCrossSignature(ctx)
		if err != nil && !warned && ctx.Err() == nil {
			s.log.Warn("could not have the built-in CA cross-signed by the primary datacenter, retrying", "error", err)
		}
		warned = err != nil
		select {
		case <-ctx.Done():
			return
		case <-time.After(crossSignInterval):
		}
	}
}

func (s *Server) renewCrossSignature(ctx context.Context) error {
	all, _, err := authority.Read(s.fsm.Store().Read(), nil)
	if err != nil || len(all) == 0 {
		return err
	}
	active := authority.Active(all)
	chain, err := pki.ParseChain(active.Cert)
	if err != nil {
		return err
	}
	primary, err := s.primaryRoot(ctx)
	if err != nil && len(chain) > 1 {
		return nil // the signature is probably current, and a failed link is reported elsewhere
	}
	if err != nil || primary.ID == pki.Fingerprint(chain.Root()) {
		return err
	}
	signed, err := s.crossSigned(ctx, active)
	if err != nil {
		return err
	}
	s.log.Info("the primary datacenter has cross-signed the built-in CA")
	return s.installRoot(ctx, signed, active)
}
