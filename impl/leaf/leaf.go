// Package leaf keeps the certificates of an agent's services: it makes their keys, has the servers
// sign them, and renews them in time. No key leaves the agent, and none is written to its disk.
package leaf

import (
	"context"
	"math/rand/v2"
	"sync"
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
	certs map[string]*cachedCert // by service
}

// cachedCert is the certificate of a service.
type cachedCert struct {
	mu   sync.Mutex // held while the certificate is renewed
	leaf api.CALeaf
	root string    // ID of the root that signed it
	due  time.Time // time of the next renewal
}

// New returns an empty collection.
func New(a Authority, times api.QueryTimes) *Certificates {
	return &Certificates{authority: a, times: times, certs: map[string]*cachedCert{}}
}

// retry is the pause before the next request to servers that did not respond.
const retry = time.Second

// Leaf returns the certificate of a service, which need not be registered. If the options have the
// index of a certificate, Leaf waits for the next one: until the old one is due for renewal, or
// another root signs. While no server responds, it returns the old one.
func (c *Certificates) Leaf(ctx context.Context, service string, o api.QueryOptions) (api.CALeaf, error) {
	h := c.of(service)
	until := time.Now().Add(c.times.Wait(o.MaxQueryTime))
	// without a response, the last known root counts
	roots, _ := c.authority.CARoots(ctx, api.QueryOptions{AllowStale: true})
	for {
		leaf, due, err := h.current(ctx, c.authority, service, roots.ActiveRootID, o)
		left := time.Until(until)
		if err != nil || o.MinQueryIndex == 0 || leaf.ModifyIndex != o.MinQueryIndex || left <= 0 || ctx.Err() != nil {
			return leaf, err
		}
		wait := api.QueryOptions{AllowStale: true, MinQueryIndex: max(roots.Index, 1)}
		wait.WaitUntil(time.Now().Add(min(left, time.Until(due))))
		if roots, err = c.authority.CARoots(ctx, wait); err != nil {
			select {
			case <-ctx.Done():
			case <-time.After(min(retry, left)):
			}
		}
	}
}

// of returns the state of a service. It removes certificates that were not renewed in time.
func (c *Certificates) of(service string) *cachedCert {
	c.mu.Lock()
	defer c.mu.Unlock()
	h := c.certs[service]
	if h != nil {
		return h
	}
	for name, other := range c.certs {
		if other.mu.TryLock() {
			if time.Now().After(other.leaf.ValidBefore) {
				delete(c.certs, name)
			}
			other.mu.Unlock()
		}
	}
	h = &cachedCert{}
	c.certs[service] = h
	return h
}

// current returns the certificate and the time of its next renewal. It renews the certificate if
// that time has come or another root signs.
func (h *cachedCert) current(ctx context.Context, a Authority, service, root string,
	o api.QueryOptions) (api.CALeaf, time.Time, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if time.Now().Before(h.due) && (root == "" || root == h.root) {
		return h.leaf, h.due, nil
	}
	err := h.renew(ctx, a, service, o)
	if err != nil && time.Now().Before(h.leaf.ValidBefore) {
		h.due = time.Now().Add(retry)
		return h.leaf, h.due, nil
	}
	return h.leaf, h.due, err
}

// renew makes a new key and has it signed. The next renewal is due at a random time between 60 and
// 90 % of the certificate's lifetime, which spreads them out.
func (h *cachedCert) renew(ctx context.Context, a Authority, service string, o api.QueryOptions) error {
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
	index := max(signed.Index, h.leaf.ModifyIndex+1)
	h.leaf = api.CALeaf{
		SerialNumber: pki.Colons(cert.SerialNumber.Bytes()), CertPEM: signed.Cert, PrivateKeyPEM: key,
		Service: service, ServiceURI: cert.URIs[0].String(),
		ValidAfter: cert.NotBefore, ValidBefore: cert.NotAfter, RaftIndex: api.RaftIndex{CreateIndex: index,
			ModifyIndex: index},
	}
	lifetime := cert.NotAfter.Sub(cert.NotBefore)
	h.root = signed.RootID
	h.due = cert.NotBefore.Add(lifetime*6/10 + rand.N(lifetime*3/10+1))
	return nil
}
