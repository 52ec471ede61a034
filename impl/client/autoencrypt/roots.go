package autoencrypt

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"math/rand/v2"
	"time"

	"tribune/impl/api"
	"tribune/impl/pki"
	"tribune/impl/pki/tlsconfig"
)

// maxRootsRetry is short because health checks may fail until the roots are known.
const maxRootsRetry = 4 * time.Second

// RootReader reads the roots of the built-in CA, and supports blocking.
type RootReader func(context.Context, api.QueryOptions) (api.CARootsResponse, error)

// FollowRoots keeps the store supplied with the roots of the built-in CA, until the context ends. It makes [Run] renew
// a certificate that the active root does not verify.
func FollowRoots(ctx context.Context, store *tlsconfig.Store, read RootReader, log *slog.Logger) {
	o := api.QueryOptions{AllowStale: true}
	for retry := minRetry; ctx.Err() == nil; sleep(ctx, retry/2+rand.N(retry/2), nil) {
		resp, err := read(ctx, o)
		if err != nil {
			log.Debug("auto_encrypt: could not read the root certificates, retrying", "error", err)
			retry = min(2*retry, maxRootsRetry)
			continue
		}
		retry, o.MinQueryIndex, o.MaxQueryTime = minRetry, max(resp.Index, 1), 0
		var roots []*x509.Certificate
		for _, r := range resp.Roots {
			root, err := pki.Parse(r.RootCert)
			if err != nil {
				continue // cannot happen: the server has parsed it too
			}
			roots = append(roots, root)
			if cert := store.Issued(); r.Active && cert != nil && !leadsTo(cert, root) {
				store.ReportRejected()
				o.MaxQueryTime = minRenewalInterval // look again, since Run ignores the report for so long after a renewal
			}
		}
		store.SetBuiltinRoots(roots)
	}
}

// leadsTo reports whether root has signed a certificate in the chain of cert.
func leadsTo(cert *tls.Certificate, root *x509.Certificate) bool {
	for _, der := range cert.Certificate {
		if c, err := x509.ParseCertificate(der); err == nil && c.CheckSignatureFrom(root) == nil {
			return true
		}
	}
	return false
}
