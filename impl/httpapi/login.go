package httpapi

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/request"
)

// Auth methods, binding rules and login (Consul API: ACL Auth Methods, ACL Binding Rules). Unlike policies and
// roles they belong to one datacenter, which ?dc selects.

// predatesLogin reports whether err comes from a server whose release does not know the request.
func predatesLogin(err error) bool {
	return fault.Of(err) == fault.Invalid && strings.Contains(err.Error(), "rpc error: Unimplemented")
}

// needsUpgrade wraps a handler, and adds the remedy to the error of such a server.
func needsUpgrade(next handler) handler {
	return func(w http.ResponseWriter, r *http.Request) (any, error) {
		v, err := next(w, r)
		if predatesLogin(err) {
			err = fmt.Errorf("auth methods need release 0.2.0 on all servers, so upgrade them: %w", err)
		}
		return v, err
	}
}

// emptyBeforeUpgrade returns the result of a list. A server that predates login has no items for it.
func emptyBeforeUpgrade[Item any](items []Item, err error) (any, error) {
	if predatesLogin(err) {
		err = nil
	}
	return items, err
}

func (h aclAPI) authMethods(w http.ResponseWriter, r *http.Request) (any, error) {
	return emptyBeforeUpgrade(readACLs(h, w, r, request.ACLAuthMethods(), api.ACLRequest{}))
}

func (h aclAPI) authMethod(w http.ResponseWriter, r *http.Request) (any, error) {
	name, err := objectID(r, "auth-method")
	switch {
	case err != nil:
		return nil, fault.New(fault.Invalid, "Missing auth method name")
	case r.Method == http.MethodGet:
		return readACL(h, w, r, request.ACLAuthMethods(), api.ACLRequest{Name: name}, errNoACLObject("auth method"))
	case r.Method == http.MethodDelete:
		return h.writeMethod(r, api.ACLMethodRequest{Op: api.ACLDelete, Method: &api.ACLAuthMethod{Name: name}})
	}
	var body struct {
		api.ACLAuthMethod
		enterpriseFields
	}
	if err := decodeACLBody(r, "AuthMethod", &body); err != nil {
		return nil, err
	}
	if body.Name = cmp.Or(body.Name, name); name != "" && body.Name != name {
		return nil, fault.New(fault.Invalid, "AuthMethod Name in URL and payload do not match")
	}
	return h.writeMethod(r, api.ACLMethodRequest{Op: api.ACLUpdate, Method: &body.ACLAuthMethod})
}

func (h aclAPI) bindingRules(w http.ResponseWriter, r *http.Request) (any, error) {
	ofMethod := api.ACLRequest{AuthMethod: r.URL.Query().Get("authmethod")}
	return emptyBeforeUpgrade(readACLs(h, w, r, request.ACLBindingRules(), ofMethod))
}

func (h aclAPI) bindingRule(w http.ResponseWriter, r *http.Request) (any, error) {
	id, err := objectID(r, "binding-rule")
	switch {
	case err != nil:
		return nil, err
	case r.Method == http.MethodGet:
		return readACL(h, w, r, request.ACLBindingRules(), api.ACLRequest{ID: id}, errNoACLObject("binding rule"))
	case r.Method == http.MethodDelete:
		return h.writeMethod(r, api.ACLMethodRequest{Op: api.ACLDelete, Rule: &api.ACLBindingRule{ID: id}})
	}
	var body struct {
		api.ACLBindingRule
		enterpriseFields
	}
	if err := decodeACLBody(r, "BindingRule", &body); err != nil {
		return nil, err
	}
	if body.ID = cmp.Or(body.ID, id); body.ID != id {
		return nil, fault.New(fault.Invalid, "BindingRule ID in URL and payload do not match")
	}
	op := api.ACLUpdate
	if id == "" {
		op = api.ACLCreate
	}
	return h.writeMethod(r, api.ACLMethodRequest{Op: op, Rule: &body.ACLBindingRule})
}

// writeMethod is like write, for an auth method or a binding rule.
func (h aclAPI) writeMethod(r *http.Request, req api.ACLMethodRequest) (_ any, err error) {
	q := r.URL.Query()
	if req.CAS, _, err = uintParameter(q, "cas"); err != nil {
		return nil, fault.Wrap(fault.Invalid, err)
	}
	req.Datacenter, req.Token = datacenter(q), token(r, q)
	switch resp, err := request.ACLMethodApply().Do(r.Context(), h.backend, req); {
	case resp.Method != nil:
		return resp.Method, err
	case resp.Rule != nil:
		return resp.Rule, err
	default:
		return true, err
	}
}

// login ignores the request's token. Nomad sends that of its own agent, which need not be valid.
func (h aclAPI) login(_ http.ResponseWriter, r *http.Request) (any, error) {
	var body struct {
		AuthMethod, BearerToken string
		Meta                    map[string]string
		enterpriseFields
	}
	if err := decode(r, &body); err != nil {
		return nil, err
	}
	resp, err := request.ACLLogin().Do(r.Context(), h.backend, api.ACLLoginRequest{
		AuthMethod: body.AuthMethod, BearerToken: body.BearerToken, Meta: body.Meta,
		WriteOptions: api.WriteOptions{Datacenter: datacenter(r.URL.Query())},
	})
	return resp.Token, err
}

// logout does not fall back on the agent's default token, which any client could then delete.
func (h aclAPI) logout(_ http.ResponseWriter, r *http.Request) (any, error) {
	q := r.URL.Query()
	o := api.WriteOptions{Datacenter: datacenter(q), Token: explicitToken(r, q)}
	if o.Token == "" {
		return nil, acl.ErrNoSuchToken
	}
	_, err := request.ACLLogout().Do(r.Context(), h.backend, api.ACLLogoutRequest{WriteOptions: o})
	return true, err
}
