package httpapi

import (
	"net/http"
	"strconv"

	"tribune/impl/base/fault"
	"tribune/impl/gossip/keyring"
	"tribune/impl/request"
)

// keyringAPI manages the gossip encryption keys (Consul API: Keyring Operator).
type keyringAPI struct{ backend request.Backend }

func (h keyringAPI) endpoints() []endpoint {
	return []endpoint{{"/v1/operator/keyring", []string{"GET", "POST", "PUT", "DELETE"}, byServers, h.keyring}}
}

func (h keyringAPI) keyring(w http.ResponseWriter, r *http.Request) (any, error) {
	req, err := keyringRequest(r)
	if err != nil {
		return nil, err
	}
	pools, err := request.Keyring().Do(r.Context(), h.backend, req)
	if err == nil {
		err = keyring.Err(pools)
	}
	if err != nil || req.Op != keyring.List {
		return respondEmpty(w, err)
	}
	return pools, nil
}

func keyringRequest(r *http.Request) (req keyring.Request, err error) {
	req.Op = map[string]keyring.Op{
		"GET": keyring.List, "POST": keyring.Install, "PUT": keyring.Use, "DELETE": keyring.Remove,
	}[r.Method]
	if req.QueryOptions, err = options(r); err != nil {
		return req, err
	}
	q := r.URL.Query()
	if v := q.Get("relay-factor"); v != "" {
		if req.RelayFactor, err = keyring.ParseRelayFactor(v); err != nil {
			return req, fault.New(fault.Invalid, "Invalid relay-factor: %v", err)
		}
	}
	if v := q.Get("local-only"); v != "" {
		if req.LocalOnly, err = strconv.ParseBool(v); err != nil {
			return req, fault.New(fault.Invalid, "Error parsing local-only: %v", err)
		}
	}
	if req.Op == keyring.List {
		return req, nil
	}
	if req.LocalOnly {
		return req, fault.New(fault.Invalid, "Invalid use of local-only: local-only can only be set for list requests")
	}
	var body struct{ Key string }
	err = decodeLoosely(r, &body)
	req.Key = body.Key
	return req, err
}
