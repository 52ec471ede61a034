package httpapi

import (
	"context"
	"io"
	"net/http"

	"tribune/impl/acl"
	"tribune/impl/api"
)

// Authority is the built-in certificate authority.
type Authority interface {
	CARoots(context.Context, api.QueryOptions) (api.CARootsResponse, error)
	Leaf(ctx context.Context, service string, o api.QueryOptions) (api.CALeaf, error)
}

// authorityAPI has the endpoints for certificates.
type authorityAPI struct{ Authority Authority }

// endpoints returns these handlers' entries in the routing table.
func (s authorityAPI) endpoints() []endpoint {
	get := []string{"GET"}
	return []endpoint{
		{"/v1/connect/ca/roots", get, public, s.roots},
		{"/v1/agent/connect/ca/roots", get, public, s.roots},
		{"/v1/agent/connect/ca/leaf/", get, byHandler, s.leaf},
	}
}

func (s authorityAPI) roots(w http.ResponseWriter, r *http.Request) (any, error) {
	o, err := options(r)
	if err != nil {
		return nil, err
	}
	asPEM, err := boolParameter(r.URL.Query(), "pem")
	if err != nil {
		return nil, err
	}
	resp, err := s.Authority.CARoots(r.Context(), o)
	writeMeta(w, resp.QueryMeta)
	if err != nil || !asPEM {
		resp.Roots = nonNil(resp.Roots)
		return resp.CARoots, err
	}
	w.Header().Set("Content-Type", "application/pem-certificate-chain")
	for _, root := range resp.Roots {
		_, _ = io.WriteString(w, root.RootCert) // an error means that the client has gone
	}
	return nil, nil
}

func (s authorityAPI) leaf(w http.ResponseWriter, r *http.Request) (any, error) {
	service, err := pathSuffix(r, "/v1/agent/connect/ca/leaf/", "service name")
	if err != nil {
		return nil, err
	}
	o, err := options(r)
	if err != nil {
		return nil, err
	}
	if err := permissionsOf(r).Check(acl.Service, acl.Write, service); err != nil {
		return nil, err // checked here because no server sees the token if the certificate is cached
	}
	leaf, err := s.Authority.Leaf(r.Context(), service, o)
	if err != nil {
		return nil, err
	}
	writeIndex(w, leaf.ModifyIndex) // the other headers of writeMeta do not apply to a certificate
	return leaf, nil
}
