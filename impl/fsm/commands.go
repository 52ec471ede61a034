package fsm

import (
	"fmt"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"tribune/impl/acl"
	"tribune/impl/api/clusterid"
	"tribune/impl/fsm/aclstate"
	"tribune/impl/fsm/authority"
	"tribune/impl/fsm/authz"
	"tribune/impl/fsm/autopilot"
	"tribune/impl/store"
	"tribune/impl/store/feature"
)

// Type is the type of a command. The numbers are part of the log's format.
type Type byte

// The commands.
const (
	RegisterType     Type = 0  // api.RegisterRequest; returns nil or error
	DeregisterType   Type = 1  // api.DeregisterRequest; returns nil or error
	KVSType          Type = 2  // api.KVApplyRequest; returns bool or error
	SessionType      Type = 3  // api.SessionApplyRequest; returns nil or error
	QueryType        Type = 5  // api.QueryApplyRequest; returns nil or error
	TombstoneType    Type = 6  // ReapRequest; returns nil or error
	CoordinateType   Type = 7  // api.CoordinateBatch; returns nil or error
	TxnType          Type = 8  // api.TxnRequest; returns api.TxnResponse or error
	CriticalTimeType Type = 64 // api.CriticalTimeRequest; returns nil or error
	AuthorityType    Type = 65 // api.CAInstallRequest; returns nil or error
	AutopilotType    Type = 66 // api.AutopilotApplyRequest; returns bool or error

	ACLType          Type = 70 // api.ACLApplyRequest; returns api.ACLApplyResponse or error
	ACLBootstrapType Type = 71 // aclstate.Bootstrap; returns api.ACLApplyResponse or error
	ACLBatchType     Type = 72 // aclstate.Batch; returns nil or error
	GuardedType      Type = 73 // Guarded, a command with its ACL token; returns its response or an error
	ACLMethodType    Type = 74 // api.ACLMethodRequest; returns api.ACLMethodResponse or error
	ACLLoginType     Type = 75 // aclstate.Login; returns api.ACLApplyResponse or error

	RestoreType    Type = 80 // restore.Command; returns nil or error
	WriteRulesType Type = 81 // struct{}; enables the write rules of release 0.2.0 for all later commands
	ACLIndexesType Type = 82 // struct{}; also gives each list of ACL objects its own index
	ClusterIDType  Type = 83 // clusterid.ID; also gives the cluster its identity
)

// IgnoreUnknown, set as a flag in a type, lets servers skip the command if they do not know the type.
const IgnoreUnknown Type = 128

// commands returns the table of commands. See row for its columns.
func commands() map[Type]command {
	return map[Type]command{
		RegisterType:     row("register", feature.None, (*FSM).register, authz.Register, describeRegistration),
		DeregisterType:   row("deregister", feature.None, (*FSM).deregister, authz.Deregister, describeDeregistration),
		KVSType:          row("kv", feature.None, (*FSM).applyKVS, authz.KV, describeKV),
		SessionType:      row("session", feature.None, (*FSM).applySession, authz.Session, describeSession),
		QueryType:        row("query", feature.None, simple(applyQuery), authz.Query, describeQuery),
		TombstoneType:    row("tombstone", feature.None, simple(reapTombstones), nil, describeReap),
		CoordinateType:   row("coordinates", feature.None, simple(applyCoordinates), nil, describeCoordinates),
		TxnType:          row("txn", feature.None, (*FSM).applyTxn, authorizeTxn, describeTxn).alone(),
		CriticalTimeType: row("critical time", feature.None, (*FSM).applyCriticalTimes, nil, nil),
		AuthorityType:    row("root certificate", feature.None, simple(authority.Install), nil, describeRoot),
		AutopilotType:    row("autopilot", feature.None, withResult(autopilot.Apply), authz.Autopilot, nil),
		ACLType:          row("acl", feature.ACL, withResult(aclstate.Apply), authz.ACL, describeACL),
		ACLBootstrapType: row("acl bootstrap", feature.ACL, withResult(aclstate.ApplyBootstrap), nil, nil),
		ACLBatchType:     row("acl batch", feature.ACL, simple(aclstate.ApplyBatch), nil, nil),
		ACLMethodType:    row("acl method", feature.Login, withResult(aclstate.ApplyMethod), authz.AuthMethod, describeMethod),
		ACLLoginType:     row("acl login", feature.Login, withResult(aclstate.ApplyLogin), nil, describeLogin),
		GuardedType:      row("guarded", feature.ACL, nil, nil, describeGuarded), // FSM.apply unwraps it
		RestoreType:      row("restore", feature.Restore, (*FSM).applyRestore, authorizeRestore, describeRestore).alone(),
		WriteRulesType:   enabling("write rules", feature.WriteRules),
		ACLIndexesType:   row("acl indexes", feature.ACLIndexes, simple(aclstate.SplitIndex), nil, nil),
		ClusterIDType:    row("cluster id", feature.ClusterID, simple(applyClusterID), nil, clusterid.ID.String),
	}
}

// command is a row of the table, with the type of its request erased. Its functions take the encoded request.
type command struct {
	name      string
	needs     feature.Feature
	ownTxn    bool // see alone
	apply     func(f *FSM, tx *store.Txn, index uint64, body []byte) any
	authorize func(f *FSM, tx *store.Txn, a *acl.Authorizer, body []byte) error
	describe  func(*codec.Decoder) (string, error)
}

// An applyFunc applies a request at an index, and returns its response or an error. It shares tx with other commands,
// so it must not change anything before it refuses a request.
type applyFunc[Request any] = func(f *FSM, tx *store.Txn, index uint64, r Request) any

// row returns a row of the table. All servers must have the feature needs before the leader commits the command.
// If authorize is nil, only the leader itself issues the command, and no token may. describe, which may be nil, returns
// the main fields of a request, without secrets.
func row[Request any](
	name string,
	needs feature.Feature,
	apply applyFunc[Request],
	authorize func(*store.Txn, *acl.Authorizer, Request) error,
	describe func(Request) string,
) command {
	decode := func(f *FSM, body []byte) (r Request, err error) {
		if err := f.decode(body, &r); err != nil {
			return r, fmt.Errorf("decode the command %q: %w", name, err)
		}
		return r, nil
	}
	c := command{name: name, needs: needs}
	c.apply = func(f *FSM, tx *store.Txn, index uint64, body []byte) any {
		r, err := decode(f, body)
		if err != nil {
			return err
		}
		return apply(f, tx, index, r)
	}
	c.authorize = func(f *FSM, tx *store.Txn, a *acl.Authorizer, body []byte) error {
		if authorize == nil {
			return fmt.Errorf("no token may issue the command %q", name)
		}
		r, err := decode(f, body)
		if err != nil {
			return err
		}
		return authorize(tx, a, r)
	}
	c.describe = func(d *codec.Decoder) (string, error) {
		if describe == nil {
			return "", nil
		}
		var r Request
		if err := d.Decode(&r); err != nil {
			return "", err
		}
		return describe(r), nil
	}
	return c
}

// enabling returns the row of the command that enables a feature.
func enabling(name string, f feature.Feature) command {
	enable := func(tx *store.Txn, _ uint64, _ struct{}) error { return feature.Enable(tx, f) }
	return row(name, f, simple(enable), nil, nil)
}

// alone returns c as a command that opens a store transaction of its own, because it can fail half-way or replace the
// store's tables. Its applyFunc gets a nil transaction.
func (c command) alone() command {
	c.ownTxn = true
	return c
}

// simple adapts a function that needs only the store, and has no response.
func simple[Request any](apply func(*store.Txn, uint64, Request) error) applyFunc[Request] {
	return func(_ *FSM, tx *store.Txn, index uint64, r Request) any { return apply(tx, index, r) }
}

// withResult is like simple, for a function that has a response.
func withResult[Request, Response any](apply func(*store.Txn, uint64, Request) (Response, error)) applyFunc[Request] {
	return func(_ *FSM, tx *store.Txn, index uint64, r Request) any {
		response, err := apply(tx, index, r)
		if err != nil {
			return err
		}
		return response
	}
}

// Needs returns the feature that all servers must have before a command of type t is committed.
func (f *FSM) Needs(t Type) feature.Feature { return f.commands[t&^IgnoreUnknown].needs }
