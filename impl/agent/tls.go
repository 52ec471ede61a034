package agent

import (
	"context"
	"crypto/tls"
	"errors"
	"io/fs"
	"net"
	"time"

	"tribune/impl/client"
	"tribune/impl/config"
	"tribune/impl/internal/agenttoken"
	"tribune/impl/internal/autoencrypt"
	"tribune/impl/internal/tlsconfig"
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

// openTLS loads the certificates and starts to monitor their expiry. A certificate that fails verification does not
// stop the agent, since the machine's clock may not be set yet.
func (a *Agent) openTLS() error {
	bundle, err := loadTLS(a.config, a.config.TLS)
	if err != nil {
		return err
	}
	a.tls = tlsconfig.NewStore(bundle)
	a.metrics.Gauge("agent.tls.cert.expiry",
		"seconds until the first of the agent's certificate files or CA files expires; 0 without any", nil,
		func() float64 {
			if expiries := a.tls.Bundle().Expiries(); len(expiries) > 0 {
				return time.Until(expiries[0].At).Seconds()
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

func (a *Agent) logCertificateProblems() {
	bundle := a.tls.Bundle()
	if err := bundle.Check(time.Now()); err != nil {
		a.log.Error("peers may refuse this agent's certificate", "error", err)
	}
	for _, e := range bundle.Expiries() {
		switch remaining := time.Until(e.At); {
		case remaining < 0:
			a.log.Error("a certificate has expired: replace the file and reload", "file", e.File, "expired", e.At)
		case remaining < expiryWarningPeriod:
			a.log.Warn("a certificate expires soon: replace the file and reload", "file", e.File, "expires", e.At)
		}
	}
}

// prepareTLS reads the certificates for a reload. It refuses to replace valid certificates with
// ones that fail verification.
func (a *Agent) prepareTLS(next *config.Config) (*tlsconfig.Bundle, error) {
	bundle, err := loadTLS(a.config, next.TLS)
	if err != nil {
		return nil, err
	}
	if err := bundle.Check(time.Now()); err != nil && a.tls.Bundle().Check(time.Now()) == nil {
		return nil, err
	}
	return bundle, nil
}

func (a *Agent) applyTLS(bundle *tlsconfig.Bundle) {
	a.tls.Set(bundle)
	if s := a.Server(); s != nil {
		s.TLSChanged()
	}
	a.logCertificateProblems()
}

// healthCheckTLS returns the base TLS configuration of health checks, or nil for the system's defaults.
func (a *Agent) healthCheckTLS() *tls.Config {
	if !a.config.TLS.ForChecks {
		return nil
	}
	return a.tls.Checks()
}

// startAutoEncrypt obtains and renews a client agent's certificate, if auto_encrypt.tls is set.
func (a *Agent) startAutoEncrypt() {
	c := a.config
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
