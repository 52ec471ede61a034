package request

import (
	"context"

	"tribune/impl/api"
)

// ACLBootstrap bootstraps the ACL system by creating a management token.
func ACLBootstrap() Method[api.ACLBootstrapRequest, api.ACLApplyResponse] {
	return Method[api.ACLBootstrapRequest, api.ACLApplyResponse]{
		Name: api.MethodACLBootstrap, Kind: Write,
	}
}

// ACLApply creates, updates or deletes a token, policy or role.
func ACLApply() Method[api.ACLApplyRequest, api.ACLApplyResponse] {
	return Method[api.ACLApplyRequest, api.ACLApplyResponse]{
		Name: api.MethodACLApply, Kind: Write,
	}
}

// ACLTokens lists tokens.
func ACLTokens() Method[api.ACLRequest, api.List[api.ACLToken]] {
	return Method[api.ACLRequest, api.List[api.ACLToken]]{
		Name: api.MethodACLTokens, Kind: BlockingRead,
	}
}

// ACLPolicies lists policies.
func ACLPolicies() Method[api.ACLRequest, api.List[api.ACLPolicy]] {
	return Method[api.ACLRequest, api.List[api.ACLPolicy]]{
		Name: api.MethodACLPolicies, Kind: BlockingRead,
	}
}

// ACLRoles lists roles.
func ACLRoles() Method[api.ACLRequest, api.List[api.ACLRole]] {
	return Method[api.ACLRequest, api.List[api.ACLRole]]{
		Name: api.MethodACLRoles, Kind: BlockingRead,
	}
}

// ACLExpand returns a token with its roles and policies.
func ACLExpand() Method[api.ACLRequest, api.ACLIdentityResponse] {
	return Method[api.ACLRequest, api.ACLIdentityResponse]{
		Name: api.MethodACLExpand, Kind: BlockingRead,
	}
}

// ACLResolve returns the request's own token with its roles and policies.
func ACLResolve() Method[api.ACLResolveRequest, api.ACLIdentityResponse] {
	return Method[api.ACLResolveRequest, api.ACLIdentityResponse]{
		Name: api.MethodACLResolve, Kind: BlockingRead,
	}
}

// ACLChanges returns what a secondary datacenter replicates.
func ACLChanges() Method[api.ACLChangesRequest, api.ACLChangesResponse] {
	return Method[api.ACLChangesRequest, api.ACLChangesResponse]{
		Name: api.MethodACLChanges, Kind: BlockingRead, ServersOnly: true,
	}
}

// ACLReplication returns the progress of ACL replication from the primary datacenter.
func ACLReplication() Method[api.QueryOptions, api.ACLReplicationStatus] {
	return Method[api.QueryOptions, api.ACLReplicationStatus]{
		Name: api.MethodACLReplication, Kind: Read,
	}
}

// WithToken returns [Stubs] that call token to fill in a request's token field if it is empty.
func WithToken(b Backend, token func() string) Stubs { return NewStubs(tokenBackend{b, token}) }

type tokenBackend struct {
	next  Backend
	token func() string
}

func (b tokenBackend) Do(ctx context.Context, c *Call) error {
	if c.Token != nil && *c.Token == "" {
		*c.Token = b.token()
	}
	return b.next.Do(ctx, c)
}
