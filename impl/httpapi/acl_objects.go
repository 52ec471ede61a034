package httpapi

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/request"
)

// readACLs sends a read of ACL objects, with the request's options.
func readACLs[Item any](h aclAPI, w http.ResponseWriter, r *http.Request,
	m request.Method[api.ACLRequest, api.List[Item]], req api.ACLRequest) (_ []Item, err error) {
	if req.QueryOptions, err = options(r); err != nil {
		return nil, err
	}
	resp, err := m.Do(r.Context(), h.backend, req)
	writeMeta(w, resp.QueryMeta)
	return nonNil(resp.Items), err
}

// readACL is readACLs for one object. If the object does not exist, it returns errNotFound.
func readACL[Item any](h aclAPI, w http.ResponseWriter, r *http.Request,
	m request.Method[api.ACLRequest, api.List[Item]], req api.ACLRequest, errNotFound error) (any, error) {
	items, err := readACLs(h, w, r, m, req)
	if err != nil || len(items) == 0 {
		return nil, cmp.Or(err, errNotFound)
	}
	return items[0], nil
}

func errNoACLObject(kind string) error {
	return fault.New(fault.NotFound, "Requested %s does not exist: %s", kind, acl.TextNotFound)
}

// write sends an ACL write request to the servers, and returns the stored object, or true after a deletion.
func (h aclAPI) write(r *http.Request, req api.ACLApplyRequest) (_ any, err error) {
	q := r.URL.Query()
	if req.CAS, _, err = uintParameter(q, "cas"); err != nil {
		return nil, fault.Wrap(fault.Invalid, err)
	}
	// ?dc is ignored: a local token is written in this datacenter, everything else in the primary.
	req.Token = token(r, q)
	switch resp, err := request.ACLApply().Do(r.Context(), h.backend, req); {
	case resp.Token != nil:
		return resp.Token, err
	case resp.Policy != nil:
		return resp.Policy, err
	case resp.Role != nil:
		return resp.Role, err
	default:
		return true, err
	}
}

// objectID returns the ID in a path such as /v1/acl/policy/ID. Only a PUT may omit the ID, in which case
// it creates an object.
func objectID(r *http.Request, kind string) (string, error) {
	id := strings.TrimPrefix(strings.TrimPrefix(r.URL.Path, "/v1/acl/"+kind), "/")
	if id == "" && r.Method != http.MethodPut {
		return "", fault.New(fault.Invalid, "Missing %s ID", kind)
	}
	return id, nil
}

// enterpriseFields are fields of Consul Enterprise that the official client may send. They are ignored.
type enterpriseFields struct{ Namespace, Partition string }

// decodeACLBody is decode with Consul's error for an ACL object of a kind.
func decodeACLBody(r *http.Request, kind string, body any) error {
	if err := decode(r, body); err != nil {
		return fault.New(fault.Of(err), "%s decoding failed: %s", kind, strings.TrimPrefix(err.Error(), decodeErrorPrefix))
	}
	return nil
}

// decodeObject decodes the body of a PUT, and returns the operation. bodyID points to the ID field
// of body, which must be empty or equal to id if the path has an ID.
func decodeObject(r *http.Request, kind string, body any, bodyID *string, id string) (api.ACLOp, error) {
	if err := decodeACLBody(r, kind, body); err != nil {
		return "", err
	}
	switch {
	case id == "" && *bodyID != "" && kind != "Token":
		return "", fault.New(fault.Invalid, "Cannot specify the ID when creating a new %s", strings.ToLower(kind))
	case id == "":
		return api.ACLCreate, nil
	case *bodyID != "" && *bodyID != id && kind == "Token":
		return "", fault.New(fault.Invalid, "Token Accessor ID in URL and payload do not match")
	case *bodyID != "" && *bodyID != id:
		return "", fault.New(fault.Invalid, "%s ID in URL and payload do not match", kind)
	}
	*bodyID = id
	return api.ACLUpdate, nil
}

func (h aclAPI) tokens(w http.ResponseWriter, r *http.Request) (any, error) {
	q := r.URL.Query()
	filters := slices.DeleteFunc([]string{"policy", "role", "servicename", "authmethod"},
		func(name string) bool { return q.Get(name) == "" })
	if len(filters) > 1 {
		return nil, fault.New(fault.Invalid, "can only filter by one of %s at a time", strings.Join(filters, ", "))
	}
	return readACLs(h, w, r, request.ACLTokens(), api.ACLRequest{
		PolicyID: q.Get("policy"), RoleID: q.Get("role"), ServiceName: q.Get("servicename"), AuthMethod: q.Get("authmethod"),
	})
}

type tokenBody struct {
	api.ACLToken
	ExpirationTTL api.Duration
	enterpriseFields
}

func (h aclAPI) token(w http.ResponseWriter, r *http.Request) (any, error) {
	id, err := objectID(r, "token")
	switch {
	case err != nil:
		return nil, err
	case r.Method == http.MethodGet && r.URL.Query().Has("expanded"):
		return h.expandedToken(w, r, id)
	case r.Method == http.MethodGet:
		return readACL(h, w, r, request.ACLTokens(), api.ACLRequest{ID: id}, acl.ErrNoSuchToken)
	case r.Method == http.MethodDelete:
		return h.write(r, api.ACLApplyRequest{Op: api.ACLDelete, ACLToken: &api.ACLToken{AccessorID: id}})
	}
	var body tokenBody
	if original, ok := strings.CutSuffix(id, "/clone"); ok {
		if err := decode(r, &body); err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
		clone := &api.ACLToken{Description: body.Description}
		return h.write(r, api.ACLApplyRequest{Op: api.ACLClone, CloneOf: original, ACLToken: clone})
	}
	op, err := decodeObject(r, "Token", &body, &body.AccessorID, id)
	if err != nil {
		return nil, err
	}
	return h.write(r, api.ACLApplyRequest{Op: op, ACLToken: &body.ACLToken, TTL: time.Duration(body.ExpirationTTL)})
}

func (h aclAPI) tokenSelf(w http.ResponseWriter, r *http.Request) (any, error) {
	o, err := options(r)
	if err != nil || o.Token == "" {
		return nil, cmp.Or(err, acl.ErrNoSuchToken)
	}
	resp, err := request.ACLResolve().Do(r.Context(), h.backend, api.ACLResolveRequest{QueryOptions: o})
	if acl.IsNotFound(err) {
		err = acl.ErrNoSuchToken
	}
	writeMeta(w, resp.QueryMeta)
	return resp.Token, err
}

type expandedToken struct {
	api.ACLToken
	ExpandedPolicies          []api.ACLPolicy
	ExpandedRoles             []api.ACLRole
	NamespaceDefaultPolicyIDs []string
	NamespaceDefaultRoleIDs   []string
	AgentACLDefaultPolicy     string
	AgentACLDownPolicy        string
	ResolvedByAgent           string
}

func (h aclAPI) expandedToken(w http.ResponseWriter, r *http.Request, id string) (any, error) {
	o, err := options(r)
	if err != nil {
		return nil, err
	}
	resp, err := request.ACLExpand().Do(r.Context(), h.backend, api.ACLRequest{ID: id, QueryOptions: o})
	writeMeta(w, resp.QueryMeta)
	policies := append(resp.Policies, acl.ImplicitPolicies(resp.Token.ACLGrants)...)
	for _, role := range resp.Roles {
		policies = append(policies, acl.ImplicitPolicies(role.ACLGrants)...)
	}
	return expandedToken{
		ACLToken: resp.Token, ExpandedPolicies: policies, ExpandedRoles: resp.Roles,
		AgentACLDefaultPolicy: h.DefaultPolicy, AgentACLDownPolicy: h.DownPolicy, ResolvedByAgent: resp.Server,
	}, err
}

// policySummary is a policy in a list, without its rules.
type policySummary struct {
	ID, Name, Description string
	Datacenters           []string
	Hash                  []byte
	api.RaftIndex
}

func (h aclAPI) policies(w http.ResponseWriter, r *http.Request) (any, error) {
	all, err := readACLs(h, w, r, request.ACLPolicies(), api.ACLRequest{})
	summaries := make([]policySummary, len(all))
	for i, p := range all {
		summaries[i] = policySummary{p.ID, p.Name, p.Description, p.Datacenters, p.Hash, p.RaftIndex}
	}
	return summaries, err
}

func (h aclAPI) policy(w http.ResponseWriter, r *http.Request) (any, error) {
	id, err := objectID(r, "policy")
	switch {
	case err != nil:
		return nil, err
	case r.Method == http.MethodGet:
		return readACL(h, w, r, request.ACLPolicies(), api.ACLRequest{ID: id}, errNoACLObject("policy"))
	case r.Method == http.MethodDelete:
		return h.write(r, api.ACLApplyRequest{Op: api.ACLDelete, Policy: &api.ACLPolicy{ID: id}})
	}
	var body struct {
		api.ACLPolicy
		enterpriseFields
	}
	op, err := decodeObject(r, "Policy", &body, &body.ID, id)
	if err != nil {
		return nil, err
	}
	return h.write(r, api.ACLApplyRequest{Op: op, Policy: &body.ACLPolicy})
}

func (h aclAPI) policyByName(w http.ResponseWriter, r *http.Request) (any, error) {
	name, err := pathSuffix(r, "/v1/acl/policy/name/", "policy Name")
	if err != nil {
		return nil, err
	}
	// The official client escapes the slash of a name twice.
	name = strings.Replace(name, "%2F", "/", 1)
	return readACL(h, w, r, request.ACLPolicies(), api.ACLRequest{Name: name}, errNoACLObject("policy"))
}

func (h aclAPI) roles(w http.ResponseWriter, r *http.Request) (any, error) {
	return readACLs(h, w, r, request.ACLRoles(), api.ACLRequest{PolicyID: r.URL.Query().Get("policy")})
}

func (h aclAPI) role(w http.ResponseWriter, r *http.Request) (any, error) {
	id, err := objectID(r, "role")
	switch {
	case err != nil:
		return nil, err
	case r.Method == http.MethodGet:
		return readACL(h, w, r, request.ACLRoles(), api.ACLRequest{ID: id}, errNoACLObject("role"))
	case r.Method == http.MethodDelete:
		return h.write(r, api.ACLApplyRequest{Op: api.ACLDelete, Role: &api.ACLRole{ID: id}})
	}
	var body struct {
		api.ACLRole
		enterpriseFields
	}
	op, err := decodeObject(r, "Role", &body, &body.ID, id)
	if err != nil {
		return nil, err
	}
	return h.write(r, api.ACLApplyRequest{Op: op, Role: &body.ACLRole})
}

func (h aclAPI) roleByName(w http.ResponseWriter, r *http.Request) (any, error) {
	name, err := pathSuffix(r, "/v1/acl/role/name/", "role Name")
	if err != nil {
		return nil, err
	}
	return readACL(h, w, r, request.ACLRoles(), api.ACLRequest{Name: name}, errNoACLObject("role"))
}
