package server

import (
	"cmp"
	"context"
	"crypto/x509"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-uuid"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/fsm"
	"tribune/impl/fsm/authority"
	"tribune/impl/gossip"
	"tribune/impl/pki"
	"tribune/impl/store"
)

// caRoots lists the root certificates. The leader creates the first root lazily, so that a cluster that
// never uses certificates has no private key to protect.
func (s *Server) caRoots(ctx context.Context, c *call, _ api.QueryOptions) (api.CARootsResponse, error) {
	if c.ended != nil { // running as the leader
		if _, err := s.signingRoot(ctx); err != nil {
			return api.CARootsResponse{}, err
		}
	}
	var resp api.CARootsResponse
	err := s.run(ctx, c, &resp.QueryMeta, func(tx *store.Txn, ws store.WatchSet) (uint64, bool, error) {
		all, index, err := authority.Read(tx, ws)
		if err == nil {
			err = describeRoots(all, &resp.CARoots)
		}
		return index, len(all) > 0, err
	})
	return resp, err
}

// describeRoots fills in out with the roots at the ends of the stored chains, without any keys.
func describeRoots(all []api.CAKey, out *api.CARoots) error {
	out.Roots = nil
	for i, k := range all {
		chain, err := pki.ParseChain(k.Cert)
		if err != nil {
			return err
		}
		c := chain.Root()
		root := api.CARoot{
			ID: pki.Fingerprint(c), Name: "Consul CA Primary Cert", SerialNumber: c.SerialNumber.Uint64(),
			SigningKeyID:        pki.Colons(chain[0].SubjectKeyId),
			ExternalTrustDomain: k.Domain, NotBefore: c.NotBefore, NotAfter: c.NotAfter,
			Active:         i == len(all)-1,
			PrivateKeyType: "ec", PrivateKeyBits: 256, RaftIndex: k.RaftIndex,
		}
		root.RootCert, root.IntermediateCerts = chain.PEM()
		if root.Active {
			out.ActiveRootID = root.ID
			out.TrustDomain = pki.TrustDomain(k.Domain)
		}
		out.Roots = append(slices.DeleteFunc(out.Roots, func(r api.CARoot) bool { return r.ID == root.ID }), root)
	}
	return nil
}

// caSign creates a certificate for a service.
func (s *Server) caSign(ctx context.Context, _ *call, r api.CASignRequest) (api.CASignResponse, error) {
	if r.Service == "" {
		return api.CASignResponse{}, fault.New(fault.Invalid, "Missing service name")
	}
	root, err := s.signingRoot(ctx)
	if err != nil {
		return api.CASignResponse{}, err
	}
	name := pki.ServiceURI(root.Domain, s.config.Datacenter, r.Service)
	cert, err := pki.Sign(pki.Pair{Cert: root.Cert, Key: root.Key}, r.CSR, name, time.Now(), api.CALeafTTL)
	if err != nil {
		return api.CASignResponse{}, err
	}
	cert, rootID, err := withIntermediates(cert, root)
	return api.CASignResponse{Cert: cert, RootID: rootID, Index: s.fsm.StateIndex(s.Raft().Status().Applied)}, err
}

// withIntermediates appends to a certificate that k has signed those that lead to the root. It also returns the root's ID.
func withIntermediates(cert string, k api.CAKey) (full, rootID string, err error) {
	chain, err := pki.ParseChain(k.Cert)
	if err != nil {
		return "", "", err
	}
	_, intermediates := chain.PEM()
	return cert + strings.Join(intermediates, ""), pki.Fingerprint(chain.Root()), nil
}

// expiresSoon reports whether an authority would expire before a certificate that it signs now.
func expiresSoon(c *x509.Certificate) bool { return time.Until(c.NotAfter) <= api.CALeafTTL }

// signingRoot returns the signing root. If there is none, or if it would expire before a new
// certificate, signingRoot creates a new one; this server must be the leader.
func (s *Server) signingRoot(ctx context.Context) (api.CAKey, error) {
	all, _, err := authority.Read(s.fsm.Store().Read(), nil)
	if err != nil {
		return api.CAKey{}, err
	}
	old := authority.Active(all)
	if old.Cert != "" {
		if c, err := pki.Parse(old.Cert); err != nil || !expiresSoon(c) {
			return old, err
		}
	}
	if err := s.checkCertificateSupport(); err != nil {
		return api.CAKey{}, err
	}
	root, err := s.newRoot(ctx, old.Domain)
	if err != nil {
		return api.CAKey{}, err
	}
	if err := s.installRoot(ctx, root, old); err != nil {
		return api.CAKey{}, err
	}
	all, _, err = authority.Read(s.fsm.Store().Read(), nil) // a concurrent request may have installed its root first
	return authority.Active(all), err
}

// newRoot creates a key and its certificate. An empty domain stands for the primary datacenter's, or else a new one.
// If the primary datacenter fails to cross-sign the key, followPrimaryRoot retries that and logs the error.
func (s *Server) newRoot(ctx context.Context, domain string) (api.CAKey, error) {
	primaryResponds := false
	if s.hasPrimary() {
		primary, err := s.primaryRoot(ctx)
		domain, primaryResponds = cmp.Or(domain, primary.ExternalTrustDomain), err == nil
	}
	if domain == "" {
		var err error
		if domain, err = uuid.GenerateUUID(); err != nil {
			return api.CAKey{}, err
		}
	}
	s.log.Info("creating a root certificate", "cluster", domain)
	pair, err := pki.NewRoot(domain, time.Now(), api.CARootTTL)
	if err != nil {
		return api.CAKey{}, err
	}
	root := api.CAKey{Domain: domain, Cert: pair.Cert, Key: pair.Key}
	if primaryResponds {
		if signed, err := s.crossSigned(ctx, root); err == nil {
			return signed, nil
		}
	}
	return root, nil
}

// installRoot makes root the signing root, unless old has been replaced already.
func (s *Server) installRoot(ctx context.Context, root, old api.CAKey) error {
	_, _, err := s.commit(ctx, fsm.AuthorityType, api.CAInstallRequest{Root: root, After: old.CreateIndex})
	return err
}

// checkCertificateSupport returns an error while a server that has not left advertises another version of
// Consul's API than this one: its release might panic on a root certificate in the log.
func (s *Server) checkCertificateSupport() error {
	for _, m := range s.pool.Members() {
		if _, ok := gossip.ServerOf(m, s.config.Datacenter); ok && m.Status != gossip.StatusLeft &&
			m.Tags["build"] != s.config.Build {
			return fault.New(fault.Internal,
				"cannot create a root certificate: the server %s advertises version %s; upgrade all servers first",
				m.Name, m.Tags["build"])
		}
	}
	return nil
}
