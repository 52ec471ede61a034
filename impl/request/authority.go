package request

import "tribune/impl/api"

// CARoots lists the root certificates of the CA that signs service certificates.
func CARoots() Method[api.QueryOptions, api.CARootsResponse] {
	return Method[api.QueryOptions, api.CARootsResponse]{
		Name: api.MethodCARoots, Kind: BlockingRead,
	}
}

// CASign creates a certificate for a service.
func CASign() Method[api.CASignRequest, api.CASignResponse] {
	return Method[api.CASignRequest, api.CASignResponse]{
		Name: api.MethodCASign, Kind: Read,
	}
}

// CrossSignRequest asks the primary datacenter to certify the CA of a secondary one.
type CrossSignRequest struct {
	Cert string // PEM; the first certificate has the CA's name and public key
	api.QueryOptions
}

// CACrossSign returns the new chain of that CA, as PEM.
func CACrossSign() Method[CrossSignRequest, string] {
	return Method[CrossSignRequest, string]{
		Name: "ConnectCA.CrossSign", Kind: Read, ServersOnly: true,
	}
}
