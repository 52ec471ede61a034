// Package leaf keeps the certificates of an agent's services: it generates their keys, has the servers sign
// them, and renews a requested certificate if it is due. No private key is sent to the servers or written to disk.
package leaf

import (
	"context"
	"maps"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"tribune/impl/api"
	"tribune/impl/pki"
)

// Authority is the servers' certificate authority.
type Authority interface {
	CARoots(context.Context, api.QueryOptions) (api.CARootsResponse, error)
	CASign(context.Context, api.CASignRequest) (api.CASignResponse, error)
}

// Certificates are the certificates of an agent's services.
type Certificates struct {
	authority Authority
	times     api.QueryTimes

	mu    sync.Mutex
	certs map[cacheKey]*cachedCert
}

// cacheKey identifies a certificate. If a request names a datacenter, its token is part of the key: the
// agent knows only the token's local permissions, so it must not serve what was signed for another token.
type cacheKey struct{ service, datacenter, token string }

// cachedCert is the certificate of a service.
type cachedCert struct {
	users atomic.Int32 // requests that have the entry, and so may be about to fill it

	mu   sync.Mutex // held while the certificate is renewed
	leaf api.CALeaf
	root string    // ID of the root that signed it
	due  time.Time // time of the next renewal
}

// New returns an empty cache of certificates.
func New(a Authority, times api.QueryTimes) *Certificates {
	return &Certificates{authority: a, times: times, certs: map[cacheKey]*cachedCert{}}
}

// retryDelay is the pause after a failed request to the servers.
const retryDelay = time.Second

// Leaf returns the certificate of a service, which need not be registered. If o.MinQueryIndex is the
// index of the current certificate, Leaf blocks until that certificate is renewed, because it is due or
// the active root has changed, or until the wait time or ctx ends. If a renewal fails, it returns the
// cached certificate until that expires. The authority of o.Datacenter signs the certificate.
func (c *Certificates) Leaf(ctx context.Context, service string, o api.QueryOptions) (api.CALeaf, error) {
	key := cacheKey{service: service}
	if o.Datacenter != "" {
		key.datacenter, key.token = o.Datacenter, o.Token
	}
	cc := c.entry(key)
	defer cc.users.Add(-1)
	deadline := time.Now().Add(c.times.Wait(o.MaxQueryTime))
	// After an error the root ID is empty, and a cached certificate stays in use.
	roots, _ := c.authority.CARoots(ctx, api.QueryOptions{Datacenter: o.Datacenter, AllowStale: true})
	for {
		leaf, due, err := cc.current(ctx, c.authority, service, roots.ActiveRootID, o)
		remaining := time.Until(deadline)
		if err != nil || o.MinQueryIndex == 0 || leaf.ModifyIndex != o.MinQueryIndex || remaining <= 0 || ctx.Err() != nil {
			return leaf, err
		}
		wait := api.QueryOptions{Datacenter: o.Datacenter, AllowStale: true, MinQueryIndex: max(roots.Index, 1)}
		wait.WaitUntil(time.Now().Add(min(remaining, time.Until(due))))
		if roots, err = c.authority.CARoots(ctx, wait); err != nil {
			select {
			case <-ctx.Done():
			case <-time.After(min(retryDelay, remaining)):
			}
		}
	}
}

// entry returns the cache entry for key, with one more user. When it adds one, it removes the entries that have
// neither a user nor a valid certificate.
func (c *Certificates) entry(key cacheKey) *cachedCert {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.certs[key] == nil {
		maps.DeleteFunc(c.certs, func(_ cacheKey, other *cachedCert) bool {
			return other.users.Load() == 0 && time.Now().After(other.leaf.ValidBefore)
		})
		c.certs[key] = &cachedCert{}
	}
	c.certs[key].users.Add(1)
	return c.certs[key]
}

// current returns the certificate and the time of its next renewal. It renews the certificate if
// that time has come or the active root has changed. A failed renewal is an error only if no unexpired
// certificate is cached.
func (cc *cachedCert) current(ctx context.Context, a Authority, service, root string,
	o api.QueryOptions) (api.CALeaf, time.Time, error) {
	cc.mu.Lock()
	defer cc.mu.Unlock()
	if time.Now().Before(cc.due) && (root == "" || root == cc.root) {
		return cc.leaf, cc.due, nil
	}
	err := cc.renew(ctx, a, service, o)
	if err != nil && time.Now().Before(cc.leaf.ValidBefore) {
		cc.due = time.Now().Add(min(retryDelay, time.Until(cc.leaf.ValidBefore)))
		return cc.leaf, cc.due, nil
	}
	return cc.leaf, cc.due, err
}

// renew generates a new key and has it signed. The next renewal is due at a random time between 60 and
// 90 % of the certificate's lifetime, so that agents do not all renew at once.
func (cc *cachedCert) renew(ctx context.Context, a Authority, service string, o api.QueryOptions) error {
	key, csr, err := pki.NewRequest()
	if err != nil {
		return err
	}
	signed, err := a.CASign(ctx, api.CASignRequest{Service: service, CSR: csr,
		QueryOptions: api.QueryOptions{Datacenter: o.Datacenter, Token: o.Token}})
	if err != nil {
		return err
	}
	cert, err := pki.Parse(signed.Cert)
	if err != nil {
		return err
	}
	index := max(signed.Index, cc.leaf.ModifyIndex+1)
	cc.leaf = api.CALeaf{
		SerialNumber: pki.Colons(cert.SerialNumber.Bytes()), CertPEM: signed.Cert, PrivateKeyPEM: key,
		Service: service, ServiceURI: cert.URIs[0].String(),
		ValidAfter: cert.NotBefore, ValidBefore: cert.NotAfter, RaftIndex: api.RaftIndex{CreateIndex: index,
			ModifyIndex: index},
	}
	lifetime := cert.NotAfter.Sub(cert.NotBefore)
	cc.root = signed.RootID
	cc.due = cert.NotBefore.Add(lifetime*6/10 + rand.N(lifetime*3/10+1))
	return nil
}
