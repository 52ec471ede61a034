package api

import "time"

// The built-in ACL objects.
const (
	ACLAnonymousID        = "00000000-0000-0000-0000-000000000002" // accessor of the token for requests that carry none
	ACLAnonymousSecret    = "anonymous"
	ACLManagementPolicyID = "00000000-0000-0000-0000-000000000001"
	ACLReadOnlyPolicyID   = "00000000-0000-0000-0000-000000000002"
)

// ACLHidden replaces a secret that the caller may not see.
const ACLHidden = "<hidden>"

// The ACL RPC methods, with their request and response types.
const (
	MethodACLBootstrap   = "ACL.Bootstrap"   // ACLBootstrapRequest, ACLApplyResponse
	MethodACLApply       = "ACL.Apply"       // ACLApplyRequest, ACLApplyResponse
	MethodACLTokens      = "ACL.Tokens"      // ACLRequest, List[ACLToken]
	MethodACLPolicies    = "ACL.Policies"    // ACLRequest, List[ACLPolicy]
	MethodACLRoles       = "ACL.Roles"       // ACLRequest, List[ACLRole]
	MethodACLExpand      = "ACL.Expand"      // ACLRequest, ACLIdentityResponse
	MethodACLResolve     = "ACL.Resolve"     // ACLResolveRequest, ACLIdentityResponse
	MethodACLChanges     = "ACL.Changes"     // ACLChangesRequest, ACLChangesResponse
	MethodACLReplication = "ACL.Replication" // QueryOptions, ACLReplicationStatus
)

// ACLPolicy is a named set of rules (Consul API: ACL Policies).
type ACLPolicy struct {
	ID          string
	Name        string
	Description string
	Rules       string   // HCL or JSON
	Datacenters []string `json:",omitempty"` // where the policy applies; empty means everywhere
	Hash        []byte   // hash of the content; equal in all datacenters
	RaftIndex
}

// ACLLink refers to a policy or a role. A request may give either field; reads return the current name.
type ACLLink struct {
	ID   string
	Name string
}

// ACLServiceIdentity grants the permissions that an instance of a service needs.
type ACLServiceIdentity struct {
	ServiceName string
	Datacenters []string `json:",omitempty"`
}

// ACLNodeIdentity grants the permissions that the agent of a node needs.
type ACLNodeIdentity struct {
	NodeName   string
	Datacenter string
}

// ACLTemplatedPolicy grants the rules of a built-in template.
type ACLTemplatedPolicy struct {
	TemplateID        string `json:",omitempty"`
	TemplateName      string
	TemplateVariables *ACLTemplateVariables `json:",omitempty"`
	Datacenters       []string              `json:",omitempty"`
}

// ACLTemplateVariables are the arguments of a template.
type ACLTemplateVariables struct {
	Name string `codec:"Name" json:"name,omitempty"`
}

// ACLGrants are the sources of rules that tokens and roles have in common.
type ACLGrants struct {
	Policies          []ACLLink            `json:",omitempty"`
	ServiceIdentities []ACLServiceIdentity `json:",omitempty"`
	NodeIdentities    []ACLNodeIdentity    `json:",omitempty"`
	TemplatedPolicies []ACLTemplatedPolicy `json:",omitempty"`
}

// ACLRole is a named set of grants (Consul API: ACL Roles).
type ACLRole struct {
	ID          string
	Name        string
	Description string
	ACLGrants
	Hash []byte
	RaftIndex
}

// ACLToken is a credential (Consul API: ACL Tokens).
type ACLToken struct {
	AccessorID  string // the public name, for URLs and logs
	SecretID    string // the credential that requests carry
	Description string
	ACLGrants
	Roles          []ACLLink  `json:",omitempty"`
	Local          bool       // valid only in the datacenter that created it
	AuthMethod     string     `json:",omitempty"` // set only in tokens from a login
	ExpirationTime *time.Time `json:",omitempty"`
	CreateTime     time.Time
	Hash           []byte
	RaftIndex
}

// Expired reports whether the token has expired at the given time.
func (t *ACLToken) Expired(now time.Time) bool {
	return t.ExpirationTime != nil && !now.Before(*t.ExpirationTime)
}

// ACLOp is the operation of an ACL write.
type ACLOp string

// The ACL writes.
const (
	ACLCreate ACLOp = "create"
	ACLUpdate ACLOp = "update"
	ACLDelete ACLOp = "delete"
	ACLClone  ACLOp = "clone" // tokens only
)

// ACLApplyRequest writes one object: exactly one of ACLToken, Policy and Role is set.
type ACLApplyRequest struct {
	Op       ACLOp
	ACLToken *ACLToken
	Policy   *ACLPolicy
	Role     *ACLRole
	CloneOf  string        // accessor of the token to clone
	TTL      time.Duration // lifetime of a new token; the leader turns it into an expiration time
	CAS      uint64        // if not 0, the ModifyIndex that the object must have for an update
	Relayed  bool          // forwarded by a secondary datacenter
	WriteOptions
}

// ACLApplyResponse has the object as it was stored, or none after a deletion.
type ACLApplyResponse struct {
	Token  *ACLToken
	Policy *ACLPolicy
	Role   *ACLRole
	Index  uint64 // index of the write; 0 after a bootstrap
}

// ACLBootstrapRequest creates a management token. It succeeds only once, unless the operator resets the bootstrap.
type ACLBootstrapRequest struct {
	Secret string // if empty, a random secret is generated
	WriteOptions
}

// ACLRequest reads ACL objects of one kind. The string fields that are set filter the result.
type ACLRequest struct {
	ID          string // object ID; for a token, its accessor ID
	Name        string // of a policy, role or auth method; ignored if ID is set
	PolicyID    string // tokens and roles only
	RoleID      string // tokens only
	ServiceName string // tokens only
	AuthMethod  string // tokens and binding rules only
	Relayed     bool   // forwarded by a secondary datacenter, so local tokens are omitted
	QueryOptions
}

// ACLIdentity is a token with the roles and policies that it links to, directly or through a role.
type ACLIdentity struct {
	Token    ACLToken
	Roles    []ACLRole
	Policies []ACLPolicy
}

// ACLResolveRequest reads the identity of the request's own token.
type ACLResolveRequest struct {
	Global bool // the request comes from another datacenter, so a local token is not found
	QueryOptions
}

// ACLIdentityResponse has the identity of a token.
type ACLIdentityResponse struct {
	ACLIdentity
	Server string // name of the server that responded
	QueryMeta
}

// ACLChangesRequest requests the objects modified after MinQueryIndex from the primary datacenter.
type ACLChangesRequest struct {
	Tokens bool // include global tokens
	QueryOptions
}

// ACLChanges lists all replicated objects of one kind by hash, and the modified ones in full.
type ACLChanges[Object any] struct {
	Hashes   map[string][]byte // content hashes, by ID
	Modified []Object
}

// ACLChangesResponse describes the primary datacenter's ACL objects at a single index.
type ACLChangesResponse struct {
	Policies ACLChanges[ACLPolicy]
	Roles    ACLChanges[ACLRole]
	Tokens   ACLChanges[ACLToken]
	QueryMeta
}

// ACLReplicationStatus is the progress of a secondary datacenter. The indexes are the primary's.
type ACLReplicationStatus struct {
	Enabled              bool
	Running              bool
	SourceDatacenter     string
	ReplicationType      string // "policies" or "tokens"; empty unless Enabled
	ReplicatedIndex      uint64
	ReplicatedRoleIndex  uint64
	ReplicatedTokenIndex uint64
	LastSuccess          time.Time
	LastError            time.Time
	LastErrorMessage     string
	// LacksToken tells the other servers that the leader has no token with which it may replicate tokens.
	LacksToken bool `json:"-" codec:"LacksToken,omitempty"`
}
