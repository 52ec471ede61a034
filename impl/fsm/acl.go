package fsm

import (
	"errors"
	"fmt"

	"tribune/impl/api"
	"tribune/impl/internal/acl"
	"tribune/impl/internal/aclstate"
	"tribune/impl/internal/authz"
	"tribune/impl/store"
)

// Guarded wraps a client's command with its token. The state machine checks the token's permissions in
// the state that the command would change, so the order of the log decides whether a revocation
// came first. The leader's ACL settings are included because the servers' configurations may differ.
type Guarded struct {
	Accessor     string
	CreateIndex  uint64 // the token's CreateIndex, since its accessor may be reused after a deletion
	Datacenter   string
	DefaultAllow bool
	Command      []byte
}

// unguard returns the inner command of a Guarded and its token's permissions, or the response that refuses it.
func (f *FSM) unguard(tx *store.Txn, body []byte) (command []byte, _ *acl.Authorizer, refusal any) {
	var g Guarded
	if err := f.decode(body, &g); err != nil {
		return nil, nil, fmt.Errorf("decode a guarded command: %w", err)
	}
	if len(g.Command) == 0 {
		return nil, nil, errors.New("a guarded command is empty")
	}
	token := aclstate.ByAccessor(tx, g.Accessor)
	if token == nil || token.CreateIndex != g.CreateIndex {
		return nil, nil, acl.ErrNotFound
	}
	a := token.Authorizer(tx, nil, acl.Environment{Datacenter: g.Datacenter, DefaultAllow: g.DefaultAllow})
	if refusal := f.authorize(tx, a, Type(g.Command[0])&^IgnoreUnknown, g.Command[1:]); refusal != nil {
		return nil, nil, refusal
	}
	return g.Command, a, nil
}

// authorize returns the response to a command that a token may not issue, or nil.
func (f *FSM) authorize(tx *store.Txn, a *acl.Authorizer, t Type, body []byte) any {
	switch t {
	case RegisterType:
		return decodeAndAuthorize(f, tx, a, body, authz.Register)
	case DeregisterType:
		return decodeAndAuthorize(f, tx, a, body, authz.Deregister)
	case KVSType:
		return decodeAndAuthorize(f, tx, a, body, authz.KV)
	case SessionType:
		return decodeAndAuthorize(f, tx, a, body, authz.Session)
	case QueryType:
		return decodeAndAuthorize(f, tx, a, body, authz.Query)
	case AutopilotType:
		return decodeAndAuthorize(f, tx, a, body, authz.Autopilot)
	case ACLType:
		return decodeAndAuthorize(f, tx, a, body, authz.ACL)
	case RestoreType:
		return a.Check(acl.ACL, acl.Write, "")
	case TxnType:
		var r api.TxnRequest
		if err := f.decode(body, &r); err != nil {
			return fmt.Errorf("decode a transaction: %w", err)
		}
		if errs := authz.Txn(tx, a, r.Ops); len(errs) > 0 {
			return api.TxnResponse{Errors: errs}
		}
		return nil
	}
	return fmt.Errorf("no token may issue the command %q", t)
}

// decodeAndAuthorize decodes a request from body and returns the result of authorize for it.
func decodeAndAuthorize[Request any](f *FSM, tx *store.Txn, a *acl.Authorizer, body []byte,
	authorize func(*store.Txn, *acl.Authorizer, Request) error) error {
	var r Request
	if err := f.decode(body, &r); err != nil {
		return fmt.Errorf("decode a guarded command: %w", err)
	}
	return authorize(tx, a, r)
}

// filterResponse removes what a token may not see from the response to its command.
func filterResponse(a *acl.Authorizer, response any) any {
	txn, ok := response.(api.TxnResponse)
	if !ok {
		return response
	}
	txn.Results = authz.Filter(a, new(api.QueryMeta), txn.Results, authz.TxnResultVisible)
	return txn
}

// aclApplyFunc returns the applyFunc for an ACL command whose response is an api.ACLApplyResponse.
func aclApplyFunc[Command any](apply func(*store.Txn, uint64, Command) (api.ACLApplyResponse, error)) applyFunc {
	return func(f *FSM, tx *store.Txn, index uint64, body []byte) any {
		var c Command
		if err := f.decode(body, &c); err != nil {
			return fmt.Errorf("decode an ACL command: %w", err)
		}
		resp, err := apply(tx, index, c)
		if err != nil {
			return err
		}
		return resp
	}
}

func applyACLBatch(f *FSM, tx *store.Txn, index uint64, body []byte) any {
	var b aclstate.Batch
	if err := f.decode(body, &b); err != nil {
		return fmt.Errorf("decode an ACL batch: %w", err)
	}
	return aclstate.ApplyBatch(tx, index, b)
}

// describeACL names the object of an ACL command, without its secret.
func describeACL(r api.ACLApplyRequest) string {
	switch {
	case r.ACLToken != nil:
		return join(string(r.Op), "token", r.ACLToken.AccessorID)
	case r.Policy != nil:
		return join(string(r.Op), "policy", r.Policy.ID, r.Policy.Name)
	case r.Role != nil:
		return join(string(r.Op), "role", r.Role.ID, r.Role.Name)
	}
	return string(r.Op)
}
