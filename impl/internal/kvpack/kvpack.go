// Package kvpack encodes and decodes the msgpack of keys and their writes without reflection. They make up most of the
// log and of snapshots.
//
// It is only a shortcut for hashicorp/go-msgpack, which defines the format. Encoding gives the same bytes as the
// library with WriteExt. Decoding gives the same result as the library, or declines: for anything unusual, malformed
// input included, the caller uses the library.
package kvpack

import (
	"bytes"
	"encoding/binary"
	"math"

	"tribune/impl/api"
)

// Type bytes (MessagePack specification: Formats). The wider forms of a type follow its narrowest one.
const (
	fixMap   = 0x80
	fixArray = 0x90
	fixStr   = 0xa0
	Nil      = 0xc0
	bin8     = 0xc4
	uint8Tag = 0xcc
	str8     = 0xd9
	array16  = 0xdc
)

// AppendEntry appends the encoding of e to b.
func AppendEntry(b []byte, e *api.DirEntry) []byte {
	fields := byte(6)
	if e.Session != "" {
		fields++
	}
	b = append(b, fixMap+fields) // the library sorts fields by name
	b = appendUint(appendString(b, "CreateIndex"), e.CreateIndex)
	b = appendUint(appendString(b, "Flags"), e.Flags)
	b = appendString(appendString(b, "Key"), e.Key)
	b = appendUint(appendString(b, "LockIndex"), e.LockIndex)
	b = appendUint(appendString(b, "ModifyIndex"), e.ModifyIndex)
	if e.Session != "" {
		b = appendString(appendString(b, "Session"), e.Session)
	}
	if b = appendString(b, "Value"); e.Value == nil {
		return append(b, Nil)
	}
	return append(appendNumber(b, bin8, uint64(len(e.Value))), e.Value...)
}

// AppendWrite appends the encoding of r to b.
func AppendWrite(b []byte, r *api.KVApplyRequest) []byte {
	b = append(b, fixMap+5)
	b = appendUint(appendString(b, "AsOf"), r.AsOf)
	b = appendString(appendString(b, "Datacenter"), r.Datacenter)
	b = AppendEntry(appendString(b, "Entry"), &r.Entry)
	b = appendString(appendString(b, "Op"), string(r.Op))
	return appendString(appendString(b, "Token"), r.Token)
}

// AppendListHead appends the beginning of a list of n values to b.
func AppendListHead(b []byte, n int) []byte {
	switch {
	case n < 16:
		return append(b, fixArray+byte(n))
	case n <= math.MaxUint16:
		return binary.BigEndian.AppendUint16(append(b, array16), uint16(n))
	}
	return binary.BigEndian.AppendUint32(append(b, array16+1), uint32(n))
}

// appendNumber appends n in 1, 2, 4 or 8 bytes, after the type byte for that width.
func appendNumber(b []byte, narrowest byte, n uint64) []byte {
	switch {
	case n <= math.MaxUint8:
		return append(b, narrowest, byte(n))
	case n <= math.MaxUint16:
		return binary.BigEndian.AppendUint16(append(b, narrowest+1), uint16(n))
	case n <= math.MaxUint32:
		return binary.BigEndian.AppendUint32(append(b, narrowest+2), uint32(n))
	}
	return binary.BigEndian.AppendUint64(append(b, narrowest+3), n)
}

func appendUint(b []byte, n uint64) []byte {
	if n < fixMap {
		return append(b, byte(n))
	}
	return appendNumber(b, uint8Tag, n)
}

func appendString(b []byte, s string) []byte {
	if len(s) < 32 {
		return append(append(b, fixStr+byte(len(s))), s...)
	}
	return append(appendNumber(b, str8, uint64(len(s))), s...)
}

// Decode decodes the value at the start of b into v, and returns its length. It returns 0 and leaves v unchanged if it
// declines, as it does unless v points to an *api.DirEntry, an api.KVApplyRequest, or an api.TxnRequest on keys alone.
// The result replaces *v, and keeps no reference to b.
func Decode(b []byte, v any) int {
	r := reader{rest: b}
	switch v := v.(type) {
	case **api.DirEntry:
		if e := r.entry(); !r.declined {
			*v = &e
		}
	case *api.KVApplyRequest:
		if w := r.write(); !r.declined {
			*v = w
		}
	case *api.TxnRequest:
		if t := r.txn(); !r.declined {
			*v = t
		}
	default:
		return 0
	}
	if r.declined {
		return 0
	}
	return len(b) - len(r.rest)
}

// ListHead returns the number of values in the list that b begins with, and the length of its head. That is 0 if b
// does not begin with a list.
func ListHead(b []byte) (values, length int) {
	r := reader{rest: b}
	if values = r.list(); r.declined {
		return 0, 0
	}
	return values, len(b) - len(r.rest)
}

// reader reads values. Once it has declined, it returns zeros.
type reader struct {
	rest     []byte
	declined bool
}

func (r *reader) decline() { r.rest, r.declined = nil, true }

func (r *reader) take(n uint64) (b []byte) {
	if n > uint64(len(r.rest)) {
		r.decline()
		return nil
	}
	b, r.rest = r.rest[:n], r.rest[n:]
	return b
}

func (r *reader) bigEndian(width uint64) (n uint64) {
	for _, b := range r.take(width) {
		n = n<<8 | uint64(b)
	}
	return n
}

func (r *reader) tag() byte { return byte(r.bigEndian(1)) }

// skipNil reads the next value if it is nil, and reports whether it was.
func (r *reader) skipNil() bool { return len(r.rest) > 0 && r.rest[0] == Nil && r.tag() == Nil }

func (r *reader) uint() uint64 {
	switch t := r.tag(); {
	case t < fixMap:
		return uint64(t)
	case t-uint8Tag < 4:
		return r.bigEndian(1 << (t - uint8Tag))
	}
	r.decline()
	return 0
}

// text returns a string or a byte string, as a part of the input.
func (r *reader) text() []byte {
	switch t := r.tag(); {
	case t-fixStr < 32:
		return r.take(uint64(t - fixStr))
	case t-str8 < 3:
		return r.take(r.bigEndian(1 << (t - str8)))
	case t-bin8 < 3:
		return r.take(r.bigEndian(1 << (t - bin8)))
	}
	r.decline()
	return nil
}

func (r *reader) bytes() []byte {
	if r.skipNil() {
		return nil
	}
	return bytes.Clone(r.text())
}

func (r *reader) list() int {
	switch t := r.tag(); {
	case t-fixArray < 16:
		return int(t - fixArray)
	case t-array16 < 2:
		return int(min(r.bigEndian(2<<(t-array16)), math.MaxInt32))
	}
	r.decline()
	return 0
}

// fields yields the names of a struct's fields; the loop's body must read each value. It declines unless the names
// are sorted, since the library merges the values of a repeated field.
func (r *reader) fields(yield func(name []byte) bool) {
	n := r.tag() - fixMap
	if n >= 16 {
		r.decline()
	}
	for last := []byte(nil); n > 0 && !r.declined; n-- {
		name := r.text()
		if bytes.Compare(name, last) <= 0 || !yield(name) {
			r.decline()
		}
		last = name
	}
}

func (r *reader) entry() (e api.DirEntry) {
	for name := range r.fields {
		switch string(name) {
		case "CreateIndex":
			e.CreateIndex = r.uint()
		case "Flags":
			e.Flags = r.uint()
		case "Key":
			e.Key = string(r.text())
		case "LockIndex":
			e.LockIndex = r.uint()
		case "ModifyIndex":
			e.ModifyIndex = r.uint()
		case "Session":
			e.Session = string(r.text())
		case "Value":
			e.Value = r.bytes()
		default:
			r.decline()
		}
	}
	return e
}

func (r *reader) write() (w api.KVApplyRequest) {
	for name := range r.fields {
		switch string(name) {
		case "AsOf":
			w.AsOf = r.uint()
		case "Entry":
			w.Entry = r.entry()
		case "Op":
			w.Op = api.KVOp(r.text())
		default:
			r.option(name, &w.WriteOptions)
		}
	}
	return w
}

func (r *reader) option(name []byte, o *api.WriteOptions) {
	switch string(name) {
	case "Datacenter":
		o.Datacenter = string(r.text())
	case "Token":
		o.Token = string(r.text())
	default:
		r.decline()
	}
}

func (r *reader) txn() (t api.TxnRequest) {
	for name := range r.fields {
		switch string(name) {
		case "AsOf":
			t.AsOf = r.uint()
		case "Ops":
			n := r.list()
			t.Ops = make([]api.TxnOp, 0, min(n, 128)) // n may be wrong
			for ; n > 0 && !r.declined; n-- {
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
		case r.skipNil():
		case string(name) == "KV":
			op.KV = new(r.kvOp())
		default:
			r.decline()
		}
	}
	return op
}

func (r *reader) kvOp() (op api.TxnKVOp) {
	for name := range r.fields {
		switch string(name) {
		case "Flags":
			op.Flags = r.uint()
		case "Index":
			op.Index = r.uint()
		case "Key":
			op.Key = string(r.text())
		case "Session":
			op.Session = string(r.text())
		case "Value":
			op.Value = r.bytes()
		case "Verb":
			op.Verb = string(r.text())
		default:
			r.decline()
		}
	}
	return op
}
