package ui

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"tribune/impl/acl"
	"tribune/impl/api"
)

// maxListedDescription is about how many bytes of a description a list shows. The API accepts megabytes.
const maxListedDescription = 1000

// accessList returns the page that lists the ACL objects of a kind.
func accessList[Item any](title, kind string, objects listing[Item]) pageFunc {
	return func(ctx context.Context, v *visit) (view, error) {
		l, err := objects.fetch(ctx, v, "/v1/acl/"+kind)
		return view{template: kind, Title: title, SearchScope: strings.ToLower(title), Data: l}, err
	}
}

// tokensPage lists the tokens. Words also find a token by the policies of its roles, so a search for a policy's ID
// gives the tokens that the page for deleting it counts.
func tokensPage(ctx context.Context, v *visit) (view, error) {
	policiesOfRole := map[string][]api.ACLLink{}
	if len(v.Words()) > 0 {
		err := v.get(ctx, "/v1/acl/roles", nil, eachItem(func(r api.ACLRole) { policiesOfRole[r.ID] = r.Policies }))
		if err := ignoreDenied(err); err != nil {
			return view{}, err
		}
	}
	return accessList("Tokens", "tokens", tokenListing(policiesOfRole))(ctx, v)
}

func tokenListing(policiesOfRole map[string][]api.ACLLink) listing[api.ACLToken] {
	return listing[api.ACLToken]{
		texts: func(t api.ACLToken) []string {
			texts := appendLinks([]string{t.Description, t.AccessorID, t.AuthMethod}, t.Roles)
			for _, role := range t.Roles {
				texts = appendLinks(texts, policiesOfRole[role.ID])
			}
			return appendGrants(texts, t.ACLGrants)
		},
		compare: func(a, b api.ACLToken) int { return cmp.Compare(a.Description, b.Description) },
		shorten: func(t *api.ACLToken) { t.Description = clip(maxListedDescription, t.Description) },
	}
}

func policyListing() listing[api.ACLPolicy] {
	return listing[api.ACLPolicy]{
		texts:   func(p api.ACLPolicy) []string { return []string{p.Name, p.ID, p.Description} },
		compare: func(a, b api.ACLPolicy) int { return cmp.Compare(a.Name, b.Name) },
		shorten: func(p *api.ACLPolicy) { p.Description = clip(maxListedDescription, p.Description) },
	}
}

func roleListing() listing[api.ACLRole] {
	return listing[api.ACLRole]{
		texts:   func(r api.ACLRole) []string { return appendGrants([]string{r.Name, r.ID, r.Description}, r.ACLGrants) },
		compare: func(a, b api.ACLRole) int { return cmp.Compare(a.Name, b.Name) },
		shorten: func(r *api.ACLRole) { r.Description = clip(maxListedDescription, r.Description) },
	}
}

func methodListing() listing[api.ACLAuthMethod] {
	return listing[api.ACLAuthMethod]{
		texts:   func(m api.ACLAuthMethod) []string { return []string{m.Name, m.Type, m.DisplayName, m.Description} },
		compare: func(a, b api.ACLAuthMethod) int { return cmp.Compare(a.Name, b.Name) },
		shorten: func(m *api.ACLAuthMethod) {
			m.DisplayName = clip(maxListedDescription, m.DisplayName)
			m.Description = clip(maxListedDescription, m.Description)
		},
	}
}

func appendLinks(texts []string, links []api.ACLLink) []string {
	for _, l := range links {
		texts = append(texts, l.Name, l.ID)
	}
	return texts
}

func appendGrants(texts []string, g api.ACLGrants) []string {
	for _, s := range g.ServiceIdentities {
		texts = append(texts, s.ServiceName)
	}
	for _, n := range g.NodeIdentities {
		texts = append(texts, n.NodeName)
	}
	for _, t := range g.TemplatedPolicies {
		texts = append(texts, t.TemplateName, acl.Argument(t))
	}
	return appendLinks(texts, g.Policies)
}

// token is the content of a token's page. The page does not show the token's secret.
type token struct {
	api.ACLToken
	ExpandedPolicies      []api.ACLPolicy // includes the policies of the token's roles and identities
	AgentACLDefaultPolicy string          // empty if the visitor may not read policies

	Rules []acl.EffectiveRule
	Check accessCheck
}

// accessCheck is a check of one permission of a token, in the format of /v1/internal/acl/authorize.
// Segment is the name of the resource, such as a key.
type accessCheck struct {
	Resource, Access, Segment string
	Allow                     bool  `json:",omitempty"`
	Error                     error `json:"-"`
}

func (v *visit) accessCheck() accessCheck {
	q := v.request.URL.Query()
	return accessCheck{Resource: q.Get("resource"), Access: q.Get("access"), Segment: q.Get("name")}
}

// Resources lists the choices for Resource.
func (accessCheck) Resources() []string {
	return []string{"key", "service", "node", "session", "query", "event", "agent", "operator", "keyring", "acl"}
}

// Levels lists the choices for Access.
func (accessCheck) Levels() []string { return []string{"read", "list", "write"} }

// expand reads the token with all its policies, and merges their rules.
func (t *token) expand(ctx context.Context, v *visit, accessor string) error {
	err := v.get(ctx, "/v1/acl/token/"+url.PathEscape(accessor), url.Values{"expanded": {"true"}}, t)
	if err == nil {
		t.Rules, err = acl.Explain(v.Datacenter, t.ExpandedPolicies)
	}
	return err
}

func tokenPage(ctx context.Context, v *visit) (view, error) {
	t := token{Check: v.accessCheck()}
	if err := t.expand(ctx, v, v.pathValue("id")); err != nil {
		return view{}, err
	}
	if check := &t.Check; check.Resource != "" {
		env := acl.Environment{Datacenter: v.Datacenter, DefaultAllow: t.AgentACLDefaultPolicy == "allow"}
		permissions, err := acl.Compile(env, api.ACLIdentity{Policies: t.ExpandedPolicies})
		if err != nil {
			return view{}, err
		}
		check.Allow, check.Error = permissions.Authorize(check.Resource, check.Access, check.Segment)
	}
	return view{template: "token", Title: cmp.Or(t.Description, "Token"), Data: t}, nil
}

// ownTokenPage shows the visitor's token. A token that may not read its own rules can still check a permission.
func ownTokenPage(ctx context.Context, v *visit) (view, error) {
	t := token{Check: v.accessCheck()}
	if err := v.get(ctx, "/v1/acl/token/self", nil, &t); err != nil {
		if statusOf(err) == http.StatusForbidden && !v.SignedIn() {
			return signInView(v.ReturnURL(), ""), nil
		}
		return view{}, err
	}
	if t.Check.Resource != "" {
		t.Check.Allow, t.Check.Error = v.authorize(ctx, t.Check)
	}
	err := ignoreDenied(t.expand(ctx, v, t.AccessorID))
	return view{template: "token", Title: cmp.Or(t.Description, "Token"), Static: true, Data: t}, err
}

// authorize reports whether the visitor has a permission.
func (v *visit) authorize(ctx context.Context, check accessCheck) (bool, error) {
	body, err := json.Marshal([]accessCheck{check})
	if err != nil {
		return false, err
	}
	var responses []accessCheck
	_, err = v.api.do(ctx, call{method: http.MethodPost, path: "/v1/internal/acl/authorize", body: body}, &responses)
	return len(responses) == 1 && responses[0].Allow, err
}

func policyPage(ctx context.Context, v *visit) (view, error) {
	var p api.ACLPolicy
	err := v.get(ctx, "/v1/acl/policy/"+url.PathEscape(v.pathValue("id")), nil, &p)
	return view{template: "policy", Title: p.Name, Data: p}, err
}

func rolePage(ctx context.Context, v *visit) (view, error) {
	var role api.ACLRole
	if err := v.get(ctx, "/v1/acl/role/"+url.PathEscape(v.pathValue("id")), nil, &role); err != nil {
		return view{}, err
	}
	policies := make([]api.ACLPolicy, len(role.Policies))
	for i, l := range role.Policies {
		if err := v.get(ctx, "/v1/acl/policy/"+url.PathEscape(l.ID), nil, &policies[i]); err != nil {
			return view{}, err
		}
	}
	rules, err := acl.Explain(v.Datacenter, append(policies, acl.ImplicitPolicies(role.ACLGrants)...))
	return view{template: "role", Title: role.Name, Data: struct {
		api.ACLRole
		Rules []acl.EffectiveRule
	}{role, rules}}, err
}

// methodPage shows an auth method with its binding rules.
func methodPage(ctx context.Context, v *visit) (view, error) {
	var m struct {
		api.ACLAuthMethod
		Rules    []api.ACLBindingRule
		Settings string // the indented Config; empty for unsupported types, whose Config may hold credentials
	}
	if err := v.get(ctx, "/v1/acl/auth-method/"+url.PathEscape(v.pathValue("name")), nil, &m); err != nil {
		return view{}, err
	}
	if m.Type == api.ACLAuthMethodJWT {
		settings, err := json.MarshalIndent(m.Config, "", "  ")
		if err != nil {
			return view{}, err
		}
		m.Settings = string(settings)
	}
	err := v.get(ctx, "/v1/acl/binding-rules", url.Values{"authmethod": {m.Name}}, &m.Rules)
	slices.SortStableFunc(m.Rules, func(a, b api.ACLBindingRule) int { return cmp.Compare(a.CreateIndex, b.CreateIndex) })
	return view{template: "auth-method", Title: m.Name, Data: m}, err
}

// AccessMenu returns the menu of the pages about access control.
func (v *visit) AccessMenu() []link {
	var menu []link
	for _, s := range [][2]string{
		{"Your token", "self"}, {"Tokens", "tokens"}, {"Policies", "policies"}, {"Roles", "roles"},
		{"Auth methods", "auth-methods"},
	} {
		target := v.Link("acls", s[1])
		menu = append(menu, link{s[0], target, strings.HasPrefix(v.Path(), target)})
	}
	return menu
}

// ListActions returns the buttons above a list of ACL objects.
func (v *visit) ListActions(kind aclKind) []link {
	if !v.Local() { // see ownDatacenterOnly
		own := links{v.Root, v.Config.Datacenter}
		return []link{{Text: "Manage in " + own.Datacenter, URL: own.Link("acls", kind.Plural())}}
	}
	return []link{{Text: "New " + string(kind), URL: v.Link("acls", kind.Plural(), "create")}}
}

// ObjectActions returns the buttons on the page of an ACL object.
func (v *visit) ObjectActions(kind aclKind, id string) []link {
	if !v.Local() {
		return v.ListActions(kind)
	}
	actions := []link{{Text: "Edit", URL: v.Link("acls", kind.Plural(), id, "edit")}}
	if !isBuiltin(id) {
		actions = append(actions, link{Text: "Delete…", URL: v.Link("acls", kind.Plural(), id, "delete")})
	}
	return actions
}
