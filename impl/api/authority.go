package api

import "time"

// CARoot is a root certificate of the built-in certificate authority (Consul API:
// Certificate Authority).
type CARoot struct {
	ID                  string // SHA-1 of the certificate
	Name                string
	SerialNumber        uint64
	SigningKeyID        string
	ExternalTrustDomain string
	NotBefore           time.Time
	NotAfter            time.Time
	RootCert            string // PEM
	IntermediateCerts   []string
	Active              bool // the active root signs; the rest are only trusted
	PrivateKeyType      string
	PrivateKeyBits      int
	RaftIndex
}

// CARoots are the root certificates that agents and services trust.
type CARoots struct {
	ActiveRootID string
	TrustDomain  string
	Roots        []CARoot
}

// CARootsResponse is the response to a request for the root certificates.
type CARootsResponse struct {
	CARoots
	QueryMeta
}

// CAKey is a root certificate with its private key, as stored by servers.
type CAKey struct {
	Domain string // UUID of the cluster
	Cert   string // PEM; if another datacenter has cross-signed the key, a chain that ends in its root
	Key    string // PEM
	RaftIndex
}

// CAInstallRequest installs a root certificate that signs from now on.
type CAInstallRequest struct {
	Root CAKey
	// After is the CreateIndex of the root to replace, or 0 for the first root. If a different root is
	// active when the request is applied, nothing is changed.
	After uint64
}

// CASignRequest requests a certificate for a service.
type CASignRequest struct {
	Service string
	CSR     []byte // certificate signing request with the service's public key (RFC 2986, DER)
	QueryOptions
}

// CASignResponse is a certificate for a service.
type CASignResponse struct {
	Cert   string // PEM, followed by any intermediates
	RootID string // ID of the root that verifies Cert
	Index  uint64 // index of the servers' state at the time of signing
}

// CALeaf is the certificate of a service with its private key
// (/v1/agent/connect/ca/leaf).
type CALeaf struct {
	SerialNumber  string
	CertPEM       string
	PrivateKeyPEM string
	Service       string
	ServiceURI    string
	ValidAfter    time.Time
	ValidBefore   time.Time
	RaftIndex
}

// Lifetimes of the built-in authority's certificates.
const (
	CARootTTL = 10 * 365 * 24 * time.Hour
	CALeafTTL = 72 * time.Hour
)
