package request

import (
	"time"

	"tribune/impl/api"
	"tribune/impl/rpc"
)

// SnapshotSave opens a stream whose output is a snapshot archive.
func SnapshotSave() Method[api.QueryOptions, rpc.Stream] {
	return Method[api.QueryOptions, rpc.Stream]{
		Name: "Snapshot.Save", Kind: Read,
	}
}

// Restore holds the parameters of SnapshotRestore.
type Restore struct {
	// Grace is how long the leader waits for restored nodes to join and for restored sessions to be renewed.
	Grace time.Duration
	api.WriteOptions
}

// SnapshotRestore opens a stream that replaces the state with the archive in its input. Only opening
// the stream is retried.
func SnapshotRestore() Method[Restore, rpc.Stream] {
	return Method[Restore, rpc.Stream]{
		Name: "Snapshot.Restore", Kind: IdempotentWrite,
	}
}
