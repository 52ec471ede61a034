package api

// ACLAuthMethodJWT is the only type of auth method through which clients can log in.
const ACLAuthMethodJWT = "jwt"

// The values of ACLAuthMethod.TokenLocality.
const (
	ACLLocalTokens  = "local"
	ACLGlobalTokens = "global"
)

// ACLAuthMethod says which credentials can be exchanged for a token (Consul API: ACL Auth Methods).
type ACLAuthMethod struct {
	Name          string
	Type          string   // types other than ACLAuthMethodJWT come only from Consul's snapshots
	DisplayName   string   `json:",omitempty"`
	Description   string   `json:",omitempty"`
	MaxTokenTTL   Duration `json:",omitempty"`           // lifetime of its tokens; 0: they do not expire
	TokenLocality string   `json:",omitempty"`           // empty means ACLLocalTokens
	Config        Verbatim `json:",omitempty" bexpr:"-"` // an object whose keys depend on Type; lists omit it
	RaftIndex
}

// ACLBindType is the kind of grant that a binding rule adds to a token.
type ACLBindType string

// The kinds of grants.
const (
	ACLBindService  ACLBindType = "service"
	ACLBindNode     ACLBindType = "node"
	ACLBindRole     ACLBindType = "role"
	ACLBindPolicy   ACLBindType = "policy"
	ACLBindTemplate ACLBindType = "templated-policy"
)

// ACLBindingRule adds a grant to the tokens of the logins that it selects (Consul API: ACL Binding Rules).
type ACLBindingRule struct {
	ID          string
	Description string
	AuthMethod  string
	Selector    string // a filter expression over the claims of a login; empty selects all
	BindType    ACLBindType
	BindName    string                // may contain ${value.NAME}, except for ACLBindTemplate
	BindVars    *ACLTemplateVariables `json:",omitempty"` // only for ACLBindTemplate; may contain ${value.NAME}
	RaftIndex
}

// ACLMethodRequest writes an auth method or one of its binding rules: exactly one of Method and Rule is set.
// Creating and updating a method are the same.
type ACLMethodRequest struct {
	Op     ACLOp
	Method *ACLAuthMethod
	Rule   *ACLBindingRule
	CAS    uint64 // if not 0, the ModifyIndex that the object must have for an update
	// KeepGlobal is set by the leader of a secondary datacenter. The deletion of a method then spares global
	// tokens, which belong to the primary datacenter's method of that name.
	KeepGlobal bool
	WriteOptions
}

// ACLMethodResponse has the object as it was stored, or none after a deletion.
type ACLMethodResponse struct {
	Method *ACLAuthMethod
	Rule   *ACLBindingRule
}

// ACLLoginRequest exchanges a JWT for a token. Its own token is ignored.
type ACLLoginRequest struct {
	AuthMethod  string
	BearerToken string
	Meta        map[string]string // for the description of the token
	WriteOptions
}

// ACLLogoutRequest deletes the request's own token, which must come from a login.
type ACLLogoutRequest struct {
	Relayed bool // forwarded by a secondary datacenter
	WriteOptions
}
