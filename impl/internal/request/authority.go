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
