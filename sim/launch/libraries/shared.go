package libraries

import (
	"bytes"
	"hash/crc32"
	"sync/atomic"

	"tribune/sim/detrt"
)

// Shared caches the decoded values of recent messages across all nodes. The nodes of a world are goroutines of one
// process, and each member of a gossip pool receives the same messages many times. It is safe for concurrent use.
type Shared[T any] struct {
	decode func([]byte) (T, error)
	recent [1 << 14]atomic.Pointer[message[T]] // by checksum
}

type message[T any] struct {
	data  []byte
	value T
}

// NewShared returns an empty Shared. decode decodes a message; it must not retain the message, and its
// result must depend on nothing else.
func NewShared[T any](decode func([]byte) (T, error)) *Shared[T] { return &Shared[T]{decode: decode} }

// Value returns the decoded message, or the error of decode. Other nodes may hold the same value, so the caller
// must not modify anything that it refers to.
func (s *Shared[T]) Value(data []byte) (T, error) {
	slot := &s.recent[int(crc32.ChecksumIEEE(data))%len(s.recent)]
	if m := slot.Load(); m != nil && bytes.Equal(m.data, data) {
		return m.value, nil
	}
	var value T
	var err error
	// Decoding may consume random numbers, such as the hash seed of a new map. Whether this call misses the cache
	// depends on other nodes, so it must not advance this node's random stream.
	detrt.OutOfBand(func() { value, err = s.decode(data) })
	if err == nil {
		slot.Store(&message[T]{bytes.Clone(data), value})
	}
	return value, err
}
