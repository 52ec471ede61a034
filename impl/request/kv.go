package request

import "tribune/impl/api"

// KVGet reads a key, or all keys under a prefix.
func KVGet() Method[api.KVRequest, api.KVResponse] {
	return Method[api.KVRequest, api.KVResponse]{
		Name: api.MethodKVGet, Kind: BlockingRead,
	}
}

// KVKeys lists the keys under a prefix.
func KVKeys() Method[api.KVKeysRequest, api.KVKeysResponse] {
	return Method[api.KVKeysRequest, api.KVKeysResponse]{
		Name: api.MethodKVKeys, Kind: BlockingRead,
	}
}

// KVApply writes, deletes, locks or unlocks a key, or deletes all keys under a prefix.
func KVApply() Method[api.KVApplyRequest, api.KVApplyResponse] {
	return Method[api.KVApplyRequest, api.KVApplyResponse]{
		Name: api.MethodKVApply, Kind: Write,
	}
}

// TxnApply applies all operations or none. A failed operation is reported in the response.
func TxnApply() Method[api.TxnRequest, api.TxnResponse] {
	return Method[api.TxnRequest, api.TxnResponse]{
		Name: api.MethodTxnApply, Kind: Write,
	}
}

// TxnRead runs a read-only transaction on one consistent view of the state.
func TxnRead() Method[api.TxnReadRequest, api.TxnReadResponse] {
	return Method[api.TxnReadRequest, api.TxnReadResponse]{
		Name: api.MethodTxnRead, Kind: Read,
	}
}
