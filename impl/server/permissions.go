package server

import (
	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/fsm/authz"
	"tribune/impl/gossip/keyring"
	"tribune/impl/request"
	"tribune/impl/store"
)

// An aclCheck returns an error if a token may not make a request. The checks that the state machine also runs
// are in package authz.
type aclCheck[Req any] = func(*store.Txn, *acl.Authorizer, Req) error

// perItem admits every valid token. Checking or filtering items with call.Permissions is left to the handler.
func perItem[Req any](*store.Txn, *acl.Authorizer, Req) error { return nil }

func operatorRead[Req any](_ *store.Txn, a *acl.Authorizer, _ Req) error {
	return a.Check(acl.Operator, acl.Read, "")
}

func operatorWrite[Req any](_ *store.Txn, a *acl.Authorizer, _ Req) error {
	return a.Check(acl.Operator, acl.Write, "")
}

func aclRead[Req any](_ *store.Txn, a *acl.Authorizer, _ Req) error {
	return a.Check(acl.ACL, acl.Read, "")
}

func aclWrite[Req any](_ *store.Txn, a *acl.Authorizer, _ Req) error {
	return a.Check(acl.ACL, acl.Write, "")
}

func (s *Server) mayGetKeys(_ *store.Txn, a *acl.Authorizer, r api.KVRequest) error {
	if r.Recurse {
		return s.mayList(a, r.Key)
	}
	return a.Check(acl.Key, acl.Read, r.Key)
}

func (s *Server) mayListKeys(_ *store.Txn, a *acl.Authorizer, r api.KVKeysRequest) error {
	return s.mayList(a, r.Prefix)
}

func (s *Server) mayList(a *acl.Authorizer, prefix string) error {
	if !s.config.ACL.KeyListPolicy {
		return nil
	}
	return a.Check(acl.Key, acl.List, prefix)
}

// keyNameAccess returns the access to a key that a token needs to learn its name.
func (s *Server) keyNameAccess() acl.Level {
	if s.config.ACL.KeyListPolicy {
		return acl.List
	}
	return acl.Read
}

// deniedOps returns the errors of authz.Txn, and one for each get-tree operation that mayList refuses.
func (s *Server) deniedOps(tx *store.Txn, a *acl.Authorizer, ops []api.TxnOp) []api.TxnError {
	denied := authz.Txn(tx, a, ops)
	for i, op := range ops {
		if op.KV == nil || op.KV.Verb != api.TxnGetTree {
			continue
		}
		if err := s.mayList(a, op.KV.Key); err != nil {
			denied = append(denied, api.TxnError{OpIndex: i, What: err.Error()})
		}
	}
	return denied
}

func mayRenewSession(tx *store.Txn, a *acl.Authorizer, r api.SessionRequest) error {
	return authz.ExistingSession(tx, a, r.ID)
}

func mayUpdateCoordinate(tx *store.Txn, a *acl.Authorizer, r api.CoordinateUpdate) error {
	return authz.OnNode(tx, a, acl.Node, r.Node)
}

func mayReadCoordinate(_ *store.Txn, a *acl.Authorizer, r api.CoordinateRequest) error {
	return a.Check(acl.Node, acl.Read, r.Node)
}

func mayFireEvent(_ *store.Txn, a *acl.Authorizer, r api.EventFireRequest) error {
	return a.Check(acl.Event, acl.Write, r.Event.Name)
}

func maySignServiceCert(_ *store.Txn, a *acl.Authorizer, r api.CASignRequest) error {
	return a.Check(acl.Service, acl.Write, r.Service)
}

func maySignAgentCert(_ *store.Txn, a *acl.Authorizer, r request.AgentCertRequest) error {
	return a.Check(acl.Node, acl.Write, r.Node)
}

// mayCrossSign also accepts acl:write, whose holder can read the root's key in a snapshot anyway.
func mayCrossSign(_ *store.Txn, a *acl.Authorizer, _ request.CrossSignRequest) error {
	if a.Check(acl.ACL, acl.Write, "") == nil {
		return nil
	}
	return a.Check(acl.Operator, acl.Write, "")
}

func mayUseKeyring(_ *store.Txn, a *acl.Authorizer, r keyring.Request) error {
	if r.Op == keyring.List {
		return a.Check(acl.Keyring, acl.Read, "")
	}
	return a.Check(acl.Keyring, acl.Write, "")
}

func mayReplicate(_ *store.Txn, a *acl.Authorizer, r api.ACLChangesRequest) error {
	if err := a.Check(acl.ACL, acl.Read, ""); err != nil || !r.Tokens || authz.SecretsVisible(a) {
		return err
	}
	return fault.New(fault.Denied,
		"failed to retrieve unredacted tokens - replication token in use does not grant acl:write")
}
