package request

import (
	"net"

	"tribune/impl/api"
	"tribune/impl/gossip/keyring"
)

// Keyring lists or changes the gossip encryption keys. It needs no leader, since keys are not part of
// the replicated state, and may be retried, since its operations are idempotent.
func Keyring() Method[keyring.Request, []keyring.Response] {
	return Method[keyring.Request, []keyring.Response]{
		Name: "Keyring.Operation", Kind: Read, AnyServer: true,
	}
}

// AgentCertRequest is a request for the certificate of a client agent.
type AgentCertRequest struct {
	Node        string
	CSR         []byte
	DNSNames    []string
	IPAddresses []net.IP
	api.QueryOptions
}

// AutoEncryptSign creates a PEM certificate for a client agent that uses auto_encrypt. The server that the
// agent contacts sends this request on its behalf.
func AutoEncryptSign() Method[AgentCertRequest, string] {
	return Method[AgentCertRequest, string]{
		Name: "AutoEncrypt.Sign", Kind: Read, ServersOnly: true,
	}
}
