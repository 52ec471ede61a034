package api

// TxnOp is one operation of a transaction: exactly one field should be set (Consul API: Transactions).
type TxnOp struct {
	KV      *TxnKVOp
	Node    *TxnNodeOp
	Service *TxnServiceOp
	Check   *TxnCheckOp
	Session *TxnSessionOp
}

// The verbs of a transaction. Some exist only for the key/value store.
const (
	TxnSet            = "set"
	TxnCAS            = "cas"
	TxnLock           = "lock"
	TxnUnlock         = "unlock"
	TxnGet            = "get"
	TxnGetTree        = "get-tree"
	TxnGetOrEmpty     = "get-or-empty"
	TxnCheckIndex     = "check-index"
	TxnCheckSession   = "check-session"
	TxnCheckNotExists = "check-not-exists"
	TxnDelete         = "delete"
	TxnDeleteTree     = "delete-tree"
	TxnDeleteCAS      = "delete-cas"
)

// TxnKVOp is an operation on the key/value store.
type TxnKVOp struct {
	Verb    string
	Key     string
	Value   []byte
	Flags   uint64
	Index   uint64 // compared by cas, delete-cas and check-index
	Session string
}

// TxnNodeOp is an operation on a node. The cas verbs compare Node.ModifyIndex; likewise for services
// and checks.
type TxnNodeOp struct {
	Verb string
	Node Node
}

// TxnServiceOp is an operation on a service of a node.
type TxnServiceOp struct {
	Verb    string
	Node    string
	Service NodeService
}

// TxnCheckOp is an operation on a check.
type TxnCheckOp struct {
	Verb  string
	Check HealthCheck
}

// TxnSessionOp is an operation on a session; delete is the only verb.
type TxnSessionOp struct {
	Verb    string
	Session Session
}

// Known reports whether the operation's verb exists.
func (o TxnKVOp) Known() bool {
	switch o.Verb {
	case TxnSet, TxnCAS, TxnLock, TxnUnlock, TxnGet, TxnGetTree, TxnGetOrEmpty, TxnCheckIndex, TxnCheckSession,
		TxnCheckNotExists, TxnDelete, TxnDeleteTree, TxnDeleteCAS:
		return true
	}
	return false
}

// Reads reports whether the operation is read-only. If several fields are set, it picks the same
// field as the state machine.
func (o TxnOp) Reads() bool {
	verb := ""
	switch {
	case o.KV != nil:
		verb = o.KV.Verb
	case o.Session != nil:
		return false
	case o.Node != nil:
		verb = o.Node.Verb
	case o.Service != nil:
		verb = o.Service.Verb
	case o.Check != nil:
		verb = o.Check.Verb
	}
	switch verb {
	case TxnGet, TxnGetTree, TxnGetOrEmpty, TxnCheckIndex, TxnCheckSession, TxnCheckNotExists:
		return true
	}
	return false
}

// TxnRequest is a transaction that is not read-only.
type TxnRequest struct {
	Ops  []TxnOp
	AsOf uint64 // as in KVApplyRequest
	WriteOptions
}

// TxnReadRequest is a read-only transaction.
type TxnReadRequest struct {
	Ops []TxnOp
	QueryOptions
}

// TxnResult is an entry that an operation read or wrote: exactly one field is set.
type TxnResult struct {
	KV      *DirEntry    `json:",omitempty"`
	Node    *Node        `json:",omitempty"`
	Service *NodeService `json:",omitempty"`
	Check   *HealthCheck `json:",omitempty"`
}

// TxnError is the error of a failed operation.
type TxnError struct {
	OpIndex int
	What    string
}

// TxnResponse has the results in the order of the operations; deletions and check-not-exists have none, and
// get-tree may have several. If operations failed, it has their errors instead, and nothing was changed.
type TxnResponse struct {
	Results []TxnResult
	Errors  []TxnError
}

// TxnReadResponse is the response to a read-only transaction.
type TxnReadResponse struct {
	TxnResponse
	QueryMeta
}

// Rows returns the number of results.
func (r TxnReadResponse) Rows() int { return len(r.Results) }
