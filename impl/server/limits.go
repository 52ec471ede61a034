package server

import (
	"strings"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/base/limit"
)

// maxTreeReads is how many get-tree operations of a transaction may cover one key, so that its results are at most
// that many times the store. A limit on their number would tell a token how many keys are hidden from it.
const maxTreeReads = 4

func prepareTxn(_ *call, r *api.TxnRequest) error         { return checkTxnLimits(r.Ops) }
func prepareTxnRead(_ *call, r *api.TxnReadRequest) error { return checkTxnLimits(r.Ops) }

// checkTxnLimits checks the keys that a transaction writes and the trees that it reads.
func checkTxnLimits(ops []api.TxnOp) error {
	if len(ops) > limit.MaxTxnOps {
		return fault.New(fault.TooLarge, "Transaction contains too many operations (%d > %d)", len(ops), limit.MaxTxnOps)
	}
	var trees []string
	for _, op := range ops {
		if op.KV == nil {
			continue
		}
		switch op.KV.Verb {
		case api.TxnGetTree:
			trees = append(trees, op.KV.Key)
		case api.TxnSet, api.TxnCAS, api.TxnLock:
			if err := limit.Names("key", op.KV.Key); err != nil {
				return err
			}
		}
	}
	for _, tree := range trees {
		reads := 0
		for _, prefix := range trees {
			if strings.HasPrefix(tree, prefix) {
				reads++
			}
		}
		if reads > maxTreeReads {
			return fault.New(fault.TooLarge, "%d get-tree operations return the keys under %.64q, more than the limit "+
				"of %d: read each prefix once", reads, tree, maxTreeReads)
		}
	}
	return nil
}

// checkKeyLimit checks the key of a write. A longer key from an earlier release can still be unlocked and deleted.
func checkKeyLimit(_ *call, r *api.KVApplyRequest) error {
	if r.Op == api.KVSet || r.Op == api.KVCAS || r.Op == api.KVLock {
		return limit.Names("key", r.Entry.Key)
	}
	return nil
}

// checkQueryName checks the name by which a prepared query is looked up, which a template may repeat.
func checkQueryName(_ *call, r *api.QueryExecuteRequest) error {
	return limit.Names("query name", r.QueryIDOrName)
}
