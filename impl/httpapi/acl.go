package httpapi

import (
	"errors"
	"io"
	"net/http"
	"strings"

	"tribune/impl/acl"
	"tribune/impl/acl/agenttoken"
	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/request"
)

// aclAPI has the endpoints of access control (Consul API: ACLs).
type aclAPI struct {
	*ACL    // nil if ACLs are disabled
	backend request.Backend
	agent   Agent
}

// endpoints returns these handlers' entries in the routing table.
func (h aclAPI) endpoints() []endpoint {
	get, put, post := []string{"GET"}, []string{"PUT"}, []string{"POST"}
	object, all := []string{"GET", "PUT", "DELETE"}, []string{"GET", "PUT", "POST", "DELETE"}
	authorize := endpoint{"/v1/internal/acl/authorize", post, byHandler, h.authorize}
	if h.ACL == nil {
		return []endpoint{
			{"/v1/acl/", all, public, disabledHandler(acl.TextDisabled)},
			{"/v1/agent/token/", put, public, disabledHandler(acl.TextDisabled)},
			authorize,
		}
	}
	return []endpoint{
		authorize,
		{"/v1/agent/token/", put, agentWrite, h.setAgentToken},
		{"/v1/acl/bootstrap", put, public, h.bootstrap},
		{"/v1/acl/replication", get, public, h.replication},

		{"/v1/acl/tokens", get, byServers, h.tokens},
		{"/v1/acl/token", put, byServers, h.token},
		{"/v1/acl/token/", object, byServers, h.token},
		{"/v1/acl/token/self", get, byServers, h.tokenSelf},
		{"/v1/acl/policies", get, byServers, h.policies},
		{"/v1/acl/policy", put, byServers, h.policy},
		{"/v1/acl/policy/", object, byServers, h.policy},
		{"/v1/acl/policy/name/", get, byServers, h.policyByName},
		{"/v1/acl/roles", get, byServers, h.roles},
		{"/v1/acl/role", put, byServers, h.role},
		{"/v1/acl/role/", object, byServers, h.role},
		{"/v1/acl/role/name/", get, byServers, h.roleByName},

		{"/v1/acl/templated-policies", get, aclRead, templates},
		{"/v1/acl/templated-policy/name/", get, aclRead, templateByName},
		{"/v1/acl/templated-policy/preview/", post, aclRead, previewTemplate},

		{"/v1/acl/auth-methods", get, byServers, h.authMethods},
		{"/v1/acl/auth-method", put, byServers, needsUpgrade(h.authMethod)},
		{"/v1/acl/auth-method/", object, byServers, needsUpgrade(h.authMethod)},
		{"/v1/acl/binding-rules", get, byServers, h.bindingRules},
		{"/v1/acl/binding-rule", put, byServers, needsUpgrade(h.bindingRule)},
		{"/v1/acl/binding-rule/", object, byServers, needsUpgrade(h.bindingRule)},
		{"/v1/acl/login", post, public, needsUpgrade(h.login)},
		{"/v1/acl/logout", post, byServers, needsUpgrade(h.logout)},
	}
}

// disabledHandler returns the handler for a disabled part of the API. It responds with status 401 and text.
func disabledHandler(text string) handler {
	return func(w http.ResponseWriter, _ *http.Request) (any, error) {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		w.WriteHeader(http.StatusUnauthorized)
		_, _ = io.WriteString(w, text) // an error means that the client has gone
		return nil, nil
	}
}

func (h aclAPI) setAgentToken(w http.ResponseWriter, r *http.Request) (any, error) {
	name := strings.TrimPrefix(r.URL.Path, "/v1/agent/token/")
	kind, ok := agenttoken.ParseKind(name)
	if !ok {
		return nil, fault.New(fault.NotFound, "Token %q is unknown", name)
	}
	var body struct{ Token string }
	if err := decode(r, &body); err != nil {
		return nil, err
	}
	return respondEmpty(w, h.SetToken(kind, strings.TrimSpace(body.Token)))
}

func (h aclAPI) bootstrap(_ http.ResponseWriter, r *http.Request) (any, error) {
	var body struct{ BootstrapSecret string }
	if err := decode(r, &body); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	resp, err := request.ACLBootstrap().Do(r.Context(), h.backend, api.ACLBootstrapRequest{Secret: body.BootstrapSecret})
	if err != nil {
		return nil, err
	}
	return struct {
		ID string // the secret, under its name in Consul before 1.4
		*api.ACLToken
	}{resp.Token.SecretID, resp.Token}, nil
}

func (h aclAPI) replication(_ http.ResponseWriter, r *http.Request) (any, error) {
	// Only the leader knows the status, so the consistency mode is ignored.
	return request.ACLReplication().Do(r.Context(), h.backend, api.QueryOptions{Datacenter: datacenter(r.URL.Query())})
}

// maxAuthorizations limits the entries in the body of /v1/internal/acl/authorize.
const maxAuthorizations = 64

// authorize reports which of the listed permissions the request's token has.
func (h aclAPI) authorize(_ http.ResponseWriter, r *http.Request) (any, error) {
	var requests []struct {
		Resource string
		Segment  string `json:",omitempty"`
		Access   string
		Allow    bool
	}
	if err := decodeLoosely(r, &requests); err != nil {
		return nil, err
	}
	if len(requests) > maxAuthorizations {
		return nil, fault.New(fault.Invalid, "Refusing to process more than %d authorizations at once", maxAuthorizations)
	}
	a, err := h.permissionsInDatacenter(r)
	if err != nil {
		return nil, err
	}
	for i, q := range requests {
		if requests[i].Allow, err = a.Authorize(q.Resource, q.Access, q.Segment); err != nil {
			return nil, err
		}
	}
	return nonNil(requests), nil
}

// permissionsInDatacenter returns the permissions of a request's token in the datacenter that ?dc names.
func (h aclAPI) permissionsInDatacenter(r *http.Request) (*acl.Authorizer, error) {
	q := r.URL.Query()
	dc := datacenter(q)
	if h.ACL == nil || dc == "" || dc == h.agent.Identity().Datacenter {
		return permissionsOf(r), nil
	}
	resp, err := request.ACLResolve().Do(r.Context(), h.backend,
		api.ACLResolveRequest{QueryOptions: api.QueryOptions{Datacenter: dc, Token: token(r, q)}})
	if err != nil {
		return nil, err
	}
	return acl.Compile(acl.Environment{Datacenter: dc, DefaultAllow: h.DefaultPolicy == "allow"}, resp.ACLIdentity)
}

type templateResponse struct {
	TemplateName, Schema, Template, Description string
}

func describeTemplate(t acl.Template) templateResponse {
	return templateResponse{t.Name, t.Schema(), t.Source(), t.Description}
}

func templates(http.ResponseWriter, *http.Request) (any, error) {
	all := map[string]templateResponse{}
	for _, t := range acl.Templates() {
		all[t.Name] = describeTemplate(t)
	}
	return all, nil
}

func findTemplate(r *http.Request, prefix string) (acl.Template, error) {
	name := strings.TrimPrefix(r.URL.Path, prefix)
	t, ok := acl.FindTemplate(name)
	if !ok {
		return t, fault.New(fault.Invalid, "Invalid templated policy Name: %s", name)
	}
	return t, nil
}

func templateByName(_ http.ResponseWriter, r *http.Request) (any, error) {
	t, err := findTemplate(r, "/v1/acl/templated-policy/name/")
	return describeTemplate(t), err
}

func previewTemplate(_ http.ResponseWriter, r *http.Request) (any, error) {
	t, err := findTemplate(r, "/v1/acl/templated-policy/preview/")
	if err != nil {
		return nil, err
	}
	var variables api.ACLTemplateVariables
	if err := decode(r, &variables); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	return t.Policy(variables.Name), fault.Wrap(fault.Invalid, t.CheckArgument(variables.Name))
}
