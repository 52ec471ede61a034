// Package kvpack encodes and decodes the msgpack of keys and their writes without reflection. They make up most of the
// log and of snapshots.
//
// It is only a shortcut for hashicorp/go-msgpack, which defines the format. Encoding gives the same bytes as the
// library with WriteExt. Decoding gives the same result as the library, or declines: for anything unusual, malformed
// input included, the caller uses the library.
package kvpack

import (
	"bytes"

	"tribune/impl/api"
	"tribune/impl/base/msgpack"
)

// AppendEntry appends the encoding of e to b.
func AppendEntry(b []byte, e *api.DirEntry) []byte {
	fields := 6
	if e.Session != "" {
		fields++
	}
	b = msgpack.AppendMapHead(b, fields) // the library sorts fields by name
	b = msgpack.AppendUint(msgpack.AppendString(b, "CreateIndex"), e.CreateIndex)
	b = msgpack.AppendUint(msgpack.AppendString(b, "Flags"), e.Flags)
	b = msgpack.AppendString(msgpack.AppendString(b, "Key"), e.Key)
	b = msgpack.AppendUint(msgpack.AppendString(b, "LockIndex"), e.LockIndex)
	b = msgpack.AppendUint(msgpack.AppendString(b, "ModifyIndex"), e.ModifyIndex)
	if e.Session != "" {
		b = msgpack.AppendString(msgpack.AppendString(b, "Session"), e.Session)
	}
	return msgpack.AppendBytes(msgpack.AppendString(b, "Value"), e.Value)
}

// AppendWrite appends the encoding of r to b.
func AppendWrite(b []byte, r *api.KVApplyRequest) []byte {
	b = msgpack.AppendMapHead(b, 5)
	b = msgpack.AppendUint(msgpack.AppendString(b, "AsOf"), r.AsOf)
	b = msgpack.AppendString(msgpack.AppendString(b, "Datacenter"), r.Datacenter)
	b = AppendEntry(msgpack.AppendString(b, "Entry"), &r.Entry)
	b = msgpack.AppendString(msgpack.AppendString(b, "Op"), string(r.Op))
	return msgpack.AppendString(msgpack.AppendString(b, "Token"), r.Token)
}

// Decode decodes the value at the start of b into v, and returns its length. It returns 0 and leaves v unchanged if it
// declines, as it does unless v points to an *api.DirEntry, an api.KVApplyRequest, or an api.TxnRequest on keys alone.
// The result replaces *v, and keeps no reference to b.
func Decode(b []byte, v any) int {
	r := reader{msgpack.NewReader(b)}
	switch v := v.(type) {
	case **api.DirEntry:
		if e := r.entry(); !r.Declined() {
			*v = &e
		}
	case *api.KVApplyRequest:
		if w := r.write(); !r.Declined() {
			*v = w
		}
	case *api.TxnRequest:
		if t := r.txn(); !r.Declined() {
			*v = t
		}
	default:
		return 0
	}
	if r.Declined() {
		return 0
	}
	return len(b) - r.Len()
}

// ListHead returns the number of values in the list that b begins with, and the length of its head. That is 0 if b
// does not begin with a list.
func ListHead(b []byte) (values, length int) {
	r := reader{msgpack.NewReader(b)}
	if values = r.ListHead(); r.Declined() {
		return 0, 0
	}
	return values, len(b) - r.Len()
}

type reader struct{ msgpack.Reader }

// fields yields the names of a struct's fields; the loop's body must read each value. It declines unless the names
// are sorted, since the library merges the values of a repeated field.
func (r *reader) fields(yield func(name []byte) bool) {
	n := r.MapHead()
	for last := []byte(nil); n > 0 && !r.Declined(); n-- {
		name := r.Text()
		if bytes.Compare(name, last) <= 0 || !yield(name) {
			r.Decline()
		}
		last = name
	}
}

func (r *reader) entry() (e api.DirEntry) {
	for name := range r.fields {
		switch string(name) {
		case "CreateIndex":
			e.CreateIndex = r.Uint()
		case "Flags":
			e.Flags = r.Uint()
		case "Key":
			e.Key = string(r.Text())
		case "LockIndex":
			e.LockIndex = r.Uint()
		case "ModifyIndex":
			e.ModifyIndex = r.Uint()
		case "Session":
			e.Session = string(r.Text())
		case "Value":
			e.Value = r.Bytes()
		default:
			r.Decline()
		}
	}
	return e
}

func (r *reader) write() (w api.KVApplyRequest) {
	for name := range r.fields {
		switch string(name) {
		case "AsOf":
			w.AsOf = r.Uint()
		case "Entry":
			w.Entry = r.entry()
		case "Op":
			w.Op = api.KVOp(r.Text())
		default:
			r.option(name, &w.WriteOptions)
		}
	}
	return w
}

func (r *reader) option(name []byte, o *api.WriteOptions) {
	switch string(name) {
	case "Datacenter":
		o.Datacenter = string(r.Text())
	case "Token":
		o.Token = string(r.Text())
	default:
		r.Decline()
	}
}

func (r *reader) txn() (t api.TxnRequest) {
	for name := range r.fields {
		switch string(name) {
		case "AsOf":
			t.AsOf = r.Uint()
		case "Ops":
			n := r.ListHead()
			t.Ops = make([]api.TxnOp, 0, min(n, 128)) // n may be wrong
			for ; n > 0 && !r.Declined(); n-- {
				t.Ops = append(t.Ops, r.op())
			}
		default:
			r.option(name, &t.WriteOptions)
		}
	}
	return t
}

func (r *reader) op() (op api.TxnOp) {
	for name := range r.fields {
		switch {
		case r.SkipNil():
		case string(name) == "KV":
			op.KV = new(r.kvOp())
		default:
			r.Decline()
		}
	}
	return op
}

func (r *reader) kvOp() (op api.TxnKVOp) {
	for name := range r.fields {
		switch string(name) {
		case "Flags":
			op.Flags = r.Uint()
		case "Index":
			op.Index = r.Uint()
		case "Key":
			op.Key = string(r.Text())
		case "Session":
			op.Session = string(r.Text())
		case "Value":
			op.Value = r.Bytes()
		case "Verb":
			op.Verb = string(r.Text())
		default:
			r.Decline()
		}
	}
	return op
}
