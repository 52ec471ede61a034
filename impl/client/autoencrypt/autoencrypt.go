// Package autoencrypt keeps a client agent supplied with a certificate from the servers' built-in
// CA (Consul documentation: Agent Configuration, auto_encrypt). The private key never leaves the
// agent's memory.
package autoencrypt

import (
	"context"
	"crypto/tls"
	"log/slog"
	"math/rand/v2"
	"time"

	"tribune/impl/pki"
	"tribune/impl/pki/tlsconfig"
)

const (
	minRetry = 250 * time.Millisecond
	maxRetry = 15 * time.Second
	// minRenewalInterval is the minimum time between renewals. It prevents a flood of requests if a server
	// rejects every certificate.
	minRenewalInterval = 10 * time.Second
)

// Signer returns the PEM certificate for a certificate request.
type Signer func(ctx context.Context, csr []byte) (string, error)

// Run obtains a certificate for the store and renews it, until the context ends. It also renews a
// certificate that a server refuses, as after the restore of a snapshot with another CA.
func Run(ctx context.Context, store *tlsconfig.Store, sign Signer, log *slog.Logger) {
	retry := minRetry
	for ctx.Err() == nil {
		cert, err := obtain(ctx, sign)
		if err != nil {
			if retry > minRetry && ctx.Err() == nil { // the first attempt usually precedes the join
				log.Warn("auto_encrypt: could not obtain a certificate, retrying", "error", err)
			}
			sleep(ctx, retry/2+rand.N(retry/2), nil)
			retry = min(2*retry, maxRetry)
			continue
		}
		retry = minRetry
		store.SetIssued(cert)
		log.Info("auto_encrypt: obtained a certificate", "expires", cert.Leaf.NotAfter)
		sleep(ctx, minRenewalInterval, nil)
		select {
		case <-store.Rejected(): // discard it: the rejected certificate may be the previous one
		default:
		}
		// The lifetime does not depend on this machine's clock, unlike the time until NotAfter.
		lifetime := cert.Leaf.NotAfter.Sub(cert.Leaf.NotBefore)
		sleep(ctx, time.Duration(float64(lifetime)*(0.5+rand.Float64()/4)), store.Rejected())
	}
}

func obtain(ctx context.Context, sign Signer) (*tls.Certificate, error) {
	key, csr, err := pki.NewRequest()
	if err != nil {
		return nil, err
	}
	cert, err := sign(ctx, csr)
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair([]byte(cert), []byte(key))
	return &pair, err
}

func sleep(ctx context.Context, d time.Duration, wake <-chan struct{}) {
	select {
	case <-ctx.Done():
	case <-wake:
	case <-time.After(d):
	}
}
