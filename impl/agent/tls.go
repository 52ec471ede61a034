package agent

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"time"

	"tribune/impl/acl/agenttoken"
	"tribune/impl/client"
	"tribune/impl/client/autoencrypt"
	"tribune/impl/config"
	"tribune/impl/local/check"
	"tribune/impl/pki/tlsconfig"
	"tribune/impl/rpc"
)

const (
	expiryWarningPeriod = 30 * 24 * time.Hour // how long before an expiry the warnings begin
	expiryCheckInterval = 12 * time.Hour      // time between checks of the certificates
)

// loadTLS builds a bundle from settings and the files that they name. The agent's role, datacenter, domain and
// listeners come from c, the configuration with which it was started.
func loadTLS(c *config.Config, settings config.TLS) (*tlsconfig.Bundle, error) {
	return tlsconfig.Load(tlsconfig.Settings{
		RPC:         tlsconfig.Endpoint(settings.InternalRPC),
		HTTPS:       tlsconfig.Endpoint(settings.HTTPS),
		Datacenter:  c.Datacenter,
		Domain:      c.Domain,
		Server:      c.Server,
		ServesHTTPS: c.ServesHTTPS(),
		AutoEncrypt: c.AutoEncrypt.TLS,
	})
}

// validateTLS checks the TLS settings. At a file that is missing or that it may not read, it stops and returns nil:
// a configuration is often validated on another host or by another user.
func validateTLS(c *config.Config) error {
	_, err := loadTLS(c, c.TLS)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return err
}

// TLSWarnings lists the TLS settings and the certificates of a valid configuration that an agent would skip.
func TLSWarnings(c *config.Config) []error {
	bundle, err := loadTLS(c, c.TLS)
	if err != nil {
		return nil // see validateTLS
	}
	return bundle.Skipped()
}

// openTLS loads the certificates and starts to monitor their expiry. A certificate that fails verification does not
// stop the agent, since the machine's clock may not be set yet.
func (a *Agent) openTLS() error {
	bundle, err := loadTLS(a.config, a.config.TLS)
	if err != nil {
		return err
	}
	a.tls = tlsconfig.NewStore(bundle)
	a.logSkipped()
	a.metrics.Gauge("agent.tls.cert.expiry",
		"seconds until the first of the agent's certificates or their CAs expires; 0 without any", nil,
		func() float64 {
			if at := a.tls.Expiry(); !at.IsZero() {
				return time.Until(at).Seconds()
			}
			return 0
		})
	a.wg.Go(func() {
		for {
			a.logCertificateProblems()
			select {
			case <-a.ctx.Done():
				return
			case <-time.After(expiryCheckInterval):
			}
		}
	})
	return nil
}

func (a *Agent) logSkipped() {
	for _, reason := range a.tls.Bundle().Skipped() {
		a.log.Warn("skipping a part of the TLS configuration", "reason", reason)
	}
}

func (a *Agent) logCertificateProblems() {
	bundle := a.tls.Bundle()
	if err := bundle.Check(time.Now()); err != nil {
		a.log.Error("peers may refuse this agent's certificate", "error", err)
	}
	for _, e := range bundle.Expiries() {
		log := a.log.With("file", e.File)
		if e.Renewal != "" {
			log = log.With("renewal", e.Renewal)
		}
		switch remaining := time.Until(e.At); {
		case remaining < 0:
			log.Error("a certificate has expired: replace the file and reload", "expired", e.At)
		case remaining < expiryWarningPeriod:
			log.Warn("a certificate expires soon: replace the file and reload", "expires", e.At)
		}
	}
}

// unverifiedError is the refusal of a reload whose certificates fail verification, which depends on the time.
type unverifiedError struct {
	error
	config *config.Config
	bundle *tlsconfig.Bundle
}

// prepareTLS reads the certificates for a reload. It refuses to replace complete files with damaged ones, and valid
// certificates with ones that fail verification.
func (a *Agent) prepareTLS(next *config.Config) (*tlsconfig.Bundle, error) {
	bundle, err := loadTLS(a.config, next.TLS)
	if err != nil {
		return nil, err
	}
	current := a.tls.Bundle()
	if err := bundle.Damaged(); err != nil && current.Damaged() == nil {
		return nil, err
	}
	if err := bundle.Check(time.Now()); err != nil && current.Check(time.Now()) == nil {
		return nil, &unverifiedError{err, next, bundle}
	}
	return bundle, nil
}

func (a *Agent) applyTLS(bundle *tlsconfig.Bundle) {
	a.tls.Set(bundle)
	if s := a.Server(); s != nil {
		s.TLSChanged()
	}
	a.logSkipped()
	a.logCertificateProblems()
}

// healthCheckTLS returns the TLS settings of health checks, or nil for the system's defaults.
func (a *Agent) healthCheckTLS() check.TLSSource {
	if !a.config.TLS.ForChecks {
		return nil
	}
	return a.tls
}

// startAutoEncrypt obtains and renews a client agent's certificate, if auto_encrypt.tls is set. It also follows the
// roots of the built-in CA, which a server needs only for its health checks.
func (a *Agent) startAutoEncrypt() {
	c := a.config
	if c.AutoEncrypt.TLS || c.AutoEncrypt.AllowTLS && c.TLS.ForChecks {
		a.wg.Go(func() { autoencrypt.FollowRoots(a.ctx, a.tls, a.authority().CARoots, a.log) })
	}
	clientAgent, isClient := a.backend.(*client.Client)
	if !isClient || !c.AutoEncrypt.TLS {
		return
	}
	sign := func(ctx context.Context, csr []byte) (string, error) {
		e := rpc.Enrollment{Node: c.NodeName, Token: a.tokens.Get(agenttoken.Agent), CSR: csr, DNSNames: c.AutoEncrypt.DNSSAN}
		for _, ip := range c.AutoEncrypt.IPSAN {
			e.IPAddresses = append(e.IPAddresses, net.ParseIP(ip))
		}
		return clientAgent.Enroll(ctx, e)
	}
	a.wg.Go(func() { autoencrypt.Run(a.ctx, a.tls, sign, a.log) })
}
