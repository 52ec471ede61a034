package snapshot

import (
	"bufio"
	"io"
	"maps"
	"slices"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"tribune/impl/api"
	"tribune/impl/backup/archive"
)

// Write streams the snapshot as an archive. An archive records the size of state.bin before its
// content, so Write encodes the state twice rather than hold it in memory or in a temporary file.
func (s *Snapshot) Write(w io.Writer) error {
	var size byteCount
	if err := s.writeState(&size); err != nil {
		return err
	}
	meta := s.Meta
	meta.Size = int64(size)
	return archive.Write(w, meta, s.writeState)
}

type byteCount int64

func (c *byteCount) Write(p []byte) (int, error) {
	*c += byteCount(len(p))
	return len(p), nil
}

// writer writes records. After an error it does nothing.
type writer struct {
	out     *bufio.Writer
	encoder *codec.Encoder // writes to out
	err     error
}

func (w *writer) record(t Type, value any) {
	if w.err == nil && t != typeHeader {
		w.err = w.out.WriteByte(byte(t))
	}
	if w.err == nil {
		w.err = w.encoder.Encode(value)
	}
}

func writeAll[T any](w *writer, t Type, values []T) {
	for _, v := range values {
		w.record(t, v)
	}
}

// writeState writes state.bin. Consul requires a service's record to precede those of its checks.
func (s *Snapshot) writeState(dst io.Writer) error {
	state := s.State
	w := &writer{out: bufio.NewWriterSize(dst, 64<<10)}
	w.encoder = codec.NewEncoder(w.out, newHandle())

	w.record(typeHeader, header{LastIndex: s.Meta.Index, Tribune: &extras{
		Format: extrasFormat, Freed: state.KV.Freed, LockMarks: state.KV.LockMarks, Authority: state.Authority,
		ACLSeeds: state.ACL.Seeds,
	}})
	w.catalog(state.Catalog)
	for _, c := range state.Coordinates.Coordinates {
		w.record(typeCoordinate, []api.NodeCoordinate{c})
	}
	writeAll(w, typeSession, state.Sessions.Sessions)
	writeAll(w, typeACLToken, state.ACL.Tokens)
	writeAll(w, typeACLPolicy, state.ACL.Policies)
	writeAll(w, typeACLRole, state.ACL.Roles)
	writeAll(w, typeACLRule, state.ACL.BindingRules)
	w.methods(state.ACL.AuthMethods)
	writeAll(w, typeKV, state.KV.Entries)
	for _, t := range state.KV.Tombstones {
		if t.Key != "" { // Consul has no tombstone for the deletion of all keys; the table's index covers it
			w.record(typeTombstone, &api.DirEntry{Key: t.Key, RaftIndex: api.RaftIndex{ModifyIndex: t.Index}})
		}
	}
	writeAll(w, typeQuery, state.Queries.Queries)
	if state.Autopilot.ModifyIndex != 0 {
		w.record(typeAutopilot, state.Autopilot)
	}
	indexes := tableIndexes(state)
	for _, table := range slices.Sorted(maps.Keys(indexes)) {
		if index := *indexes[table]; index != 0 {
			w.record(typeIndex, tableIndex{table, index})
		}
	}
	if w.err != nil {
		return w.err
	}
	return w.out.Flush()
}
