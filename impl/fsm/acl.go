package fsm

import (
	"errors"
	"fmt"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/fsm/aclstate"
	"tribune/impl/fsm/authz"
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

// applyGuarded applies the inner command of a Guarded, if its token may issue it.
func (f *FSM) applyGuarded(b *batch, raftIndex uint64, body []byte) any {
	var g Guarded
	if err := f.decode(body, &g); err != nil {
		return fmt.Errorf("decode a guarded command: %w", err)
	}
	if len(g.Command) == 0 {
		return errors.New("a guarded command is empty")
	}
	c, known := f.lookUp(Type(g.Command[0]), raftIndex)
	if !known {
		return nil
	}
	token := aclstate.ByAccessor(b.tx, g.Accessor)
	if token == nil || token.CreateIndex != g.CreateIndex {
		return acl.ErrNotFound
	}
	a := token.Authorizer(b.tx, nil, acl.Environment{Datacenter: g.Datacenter, DefaultAllow: g.DefaultAllow})
	err := c.authorize(f, b.tx, a, g.Command[1:])
	if denied, ok := errors.AsType[deniedOps](err); ok {
		return api.TxnResponse{Errors: denied}
	} else if err != nil {
		return err
	}
	return filterResponse(a, f.run(b, c, raftIndex, g.Command[1:]))
}

// deniedOps is the error for a transaction with operations that its token may not perform. Clients get it as
// the transaction's response.
type deniedOps []api.TxnError

func (d deniedOps) Error() string { return d[0].What }

func authorizeTxn(tx *store.Txn, a *acl.Authorizer, r api.TxnRequest) error {
	if errs := authz.Txn(tx, a, r.Ops); len(errs) > 0 {
		return deniedOps(errs)
	}
	return nil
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
