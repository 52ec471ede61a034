package api

// DirEntry is an entry of the key/value store (Consul API: KV Store).
type DirEntry struct {
	LockIndex uint64
	Key       string
	Flags     uint64
	Value     []byte // base64 in JSON; /v1/kv returns an empty value as null
	Session   string `json:",omitempty"`
	RaftIndex
}

// KVOp is the operation of a KV write.
type KVOp string

// The writes of the key/value store. Entry is the field of KVApplyRequest.
const (
	KVSet        KVOp = "set"
	KVCAS        KVOp = "cas"         // set, if the key's ModifyIndex equals Entry.ModifyIndex; 0: only if absent
	KVDelete     KVOp = "delete"      // one key
	KVDeleteCAS  KVOp = "delete-cas"  // one key, if its ModifyIndex equals Entry.ModifyIndex; succeeds if absent
	KVDeleteTree KVOp = "delete-tree" // every key under a prefix
	KVLock       KVOp = "lock"        // set, if Entry.Session can lock the key
	KVUnlock     KVOp = "unlock"      // set, if Entry.Session has locked the key, and unlock it
)

// KVApplyRequest is one write to the key/value store.
type KVApplyRequest struct {
	Op    KVOp
	Entry DirEntry
	// AsOf is set by the leader for KVLock: the index up to which it has checked for lock-delays.
	// The lock fails if a lock-delay of the key began at a later index.
	AsOf uint64
	WriteOptions
}

// KVApplyResponse reports whether the write took effect. It did not if a CAS found another index, if
// a lock is held by another session or is within its lock-delay, or if an unlock's session does not hold the lock.
type KVApplyResponse struct {
	OK    bool
	Index uint64 // index of the write; 0 if the leader rejected it because of a lock-delay
}

// KVRequest reads one key, or with Recurse every key under a prefix.
type KVRequest struct {
	Key     string
	Recurse bool
	QueryOptions
}

// KVResponse holds the entries found, sorted by key. For a missing key the list is empty and Index
// is still set. The entries may be shared with the store, so callers must not change them.
type KVResponse struct {
	Entries []*DirEntry
	QueryMeta
}

// Rows returns the number of entries.
func (r KVResponse) Rows() int { return len(r.Entries) }

// KVKeysRequest lists keys under a prefix up to the next separator.
type KVKeysRequest struct {
	Prefix    string
	Separator string
	QueryOptions
}

// KVKeysResponse holds the key names, sorted.
type KVKeysResponse struct {
	Keys []string
	QueryMeta
}

// Rows returns the number of keys.
func (r KVKeysResponse) Rows() int { return len(r.Keys) }
