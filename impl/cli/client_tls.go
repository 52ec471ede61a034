package cli

import (
	"crypto/tls"
	"errors"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/internal/encryption/tlsconfig"
)

// newClient is like capi.NewClient, but reads certificates and keys as an agent does.
func newClient(config *capi.Config) (*capi.Client, error) {
	if err := loadClientTLS(config); err != nil {
		return nil, err
	}
	return capi.NewClient(config)
}

// loadClientTLS configures config.Transport from the files that config names. Consul's client then ignores them.
func loadClientTLS(config *capi.Config) error {
	files := config.TLSConfig
	c, err := capi.SetupTLSConfig(&capi.TLSConfig{Address: files.Address, InsecureSkipVerify: files.InsecureSkipVerify})
	if err != nil {
		return err
	}
	var r tlsconfig.Reader
	cas, err := r.CAs(files.CAFile, files.CAPath)
	if err != nil {
		return err
	}
	if cas != nil {
		c.RootCAs = tlsconfig.NewPool(cas)
	}
	if (files.CertFile == "") != (files.KeyFile == "") {
		return errors.New("both client cert and client key must be provided")
	}
	if files.CertFile != "" {
		pair, err := r.KeyPair(files.CertFile, files.KeyFile)
		if err != nil {
			return err
		}
		c.Certificates = []tls.Certificate{*pair}
	}
	config.Transport.TLSClientConfig = c
	return nil
}
