package fsm

import (
	"bufio"
	"bytes"
	"errors"
	"math"

	"tribune/impl/api"
	"tribune/impl/base/limit"
	"tribune/impl/base/msgpack"
	"tribune/impl/base/pack"
	"tribune/impl/fsm/kvpack"
)

// The list State.KV.Entries is most of a large state. It is streamed through package kvpack. The library handles the
// rest of the state, in memory, with nil in place of the list.

// writeState writes the msgpack form of s.
func writeState(w *bufio.Writer, s State, coders *pack.Codec) error {
	entries := s.KV.Entries
	s.KV.Entries = nil
	encoded, err := coders.Encode(&s)
	if err != nil {
		return err
	}
	var head bytes.Buffer
	if found, err := copyUntil(&head, bufio.NewReader(bytes.NewReader(encoded)), "KV", "Entries"); !found {
		return errors.Join(errors.New("the encoded state lacks the list of keys"), err)
	}
	_, _ = w.Write(head.Bytes()) // w keeps its first error
	rest := encoded[head.Len():]
	if entries != nil {
		rest = rest[1:] // the nil
		b := msgpack.AppendListHead(nil, len(entries))
		_, _ = w.Write(b)
		for _, e := range entries {
			if b = append(b[:0], msgpack.Nil); e != nil {
				b = kvpack.AppendEntry(b[:0], e)
			}
			if _, err := w.Write(b); err != nil {
				return err
			}
		}
	}
	_, err = w.Write(rest)
	return err
}

// readState reads the msgpack form of a state.
func readState(r *bufio.Reader, coders *pack.Codec) (*State, error) {
	var rest bytes.Buffer
	found, err := copyUntil(&rest, r, "KV", "Entries")
	if err != nil {
		return nil, err
	}
	var entries []*api.DirEntry
	head, _ := r.Peek(5) // reading on reports the error
	if count, length := kvpack.ListHead(head); found && length > 0 {
		_, _ = r.Discard(length)
		if entries, err = readEntries(r, count, coders); err != nil {
			return nil, err
		}
		rest.WriteByte(msgpack.Nil)
	}
	if _, err := rest.ReadFrom(r); err != nil {
		return nil, err
	}
	var s State
	if err := coders.Decode(rest.Bytes(), &s); err != nil {
		return nil, err
	}
	if entries != nil {
		s.KV.Entries = entries
	}
	return &s, nil
}

func readEntries(r *bufio.Reader, count int, coders *pack.Codec) ([]*api.DirEntry, error) {
	entries := make([]*api.DirEntry, 0, min(count, 1<<20)) // count may be wrong
	var raw bytes.Buffer
	var e *api.DirEntry
	for range count {
		e = nil
		buffered, _ := r.Peek(r.Buffered())
		if n := kvpack.Decode(buffered, &e); n > 0 {
			_, _ = r.Discard(n)
		} else { // usually because the entry continues beyond the buffer
			raw.Reset()
			if err := copyValue(&raw, r); err != nil {
				return nil, err
			}
			if err := coders.Decode(raw.Bytes(), &e); err != nil {
				return nil, err
			}
		}
		entries = append(entries, e)
	}
	return entries, nil
}

// copyUntil copies nested structs from src to dst, up to the value of the field with the given path. It reports whether
// it found that field.
func copyUntil(dst *bytes.Buffer, src *bufio.Reader, path ...string) (found bool, err error) {
	const fixMap, maxFields = 0x80, 15
	if len(path) == 0 {
		return true, nil
	}
	head, err := src.Peek(1)
	if err != nil || head[0]-fixMap > maxFields {
		return false, err
	}
	fields := head[0] - fixMap
	dst.WriteByte(head[0])
	_, _ = src.Discard(1)
	for range fields {
		start := dst.Len()
		if err := copyValue(dst, src); err != nil {
			return false, err
		}
		if name := dst.Bytes()[start+1:]; string(name) == path[0] { // a short string has one byte before its text
			return copyUntil(dst, src, path[1:]...)
		}
		if err := copyValue(dst, src); err != nil {
			return false, err
		}
	}
	return false, nil
}

// copyValue copies one msgpack value.
func copyValue(dst *bytes.Buffer, src *bufio.Reader) error {
	_, err := limit.Msgpack{Bytes: math.MaxInt64, Values: math.MaxInt64}.Copy(dst, src)
	return err
}
