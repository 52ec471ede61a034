package replicas

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"hash"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"
)

// A hasher hashes what a snapshot keeps of a value. Zero, empty and absent values count as equal, since a snapshot
// does not always keep the difference. So a new field changes no hash while it is unused. Times count without
// their zone.
type hasher struct {
	hash   hash.Hash
	buf    []byte // not yet written to hash
	fields map[reflect.Type][]field
	err    error // the first type that could not be hashed
}

// field is a stored field of a struct.
type field struct {
	index int
	name  string // as in a snapshot
}

// flushSize is the size from which a hasher empties its buffer.
const flushSize = 32 << 10

func newHasher() *hasher { return &hasher{hash: sha256.New(), fields: map[reflect.Type][]field{}} }

// sum returns the hash of a value, or "" if the value is empty.
func (h *hasher) sum(value any) string {
	h.hash.Reset()
	if !h.add(reflect.ValueOf(value)) {
		return ""
	}
	h.flush()
	return hex.EncodeToString(h.hash.Sum(nil))
}

func (h *hasher) flush() {
	h.hash.Write(h.buf)
	h.buf = h.buf[:0]
}

// add appends v in a form that shows its own end. If v is empty, it appends nothing and returns false.
func (h *hasher) add(v reflect.Value) bool {
	switch kind := v.Kind(); {
	case kind == reflect.Pointer:
		return !v.IsNil() && h.add(v.Elem())
	case kind == reflect.Bool:
		return v.Bool() && h.addNumber(1)
	case v.CanInt():
		return h.addNumber(uint64(v.Int()))
	case v.CanUint():
		return h.addNumber(v.Uint())
	case v.CanFloat():
		return v.Float() != 0 && h.addNumber(math.Float64bits(v.Float()))
	case kind == reflect.String:
		return addText(h, v.String())
	case kind == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		return addText(h, v.Bytes())
	case kind == reflect.Slice:
		return h.addList(v.Len(), v.Index)
	case kind == reflect.Map && v.Type().Key().Kind() == reflect.String:
		return h.addMap(v)
	case v.Type() == reflect.TypeFor[time.Time]():
		t := v.Interface().(time.Time)
		return !t.IsZero() && addText(h, t.UTC().Format(time.RFC3339Nano))
	case kind == reflect.Struct:
		return h.addStruct(v)
	}
	h.err = cmp.Or(h.err, fmt.Errorf("cannot hash a value of type %v", v.Type()))
	return false
}

func (h *hasher) addNumber(n uint64) bool {
	if n != 0 {
		h.buf = binary.AppendUvarint(append(h.buf, '#'), n)
	}
	return n != 0
}

func addText[Text string | []byte](h *hasher, text Text) bool {
	if len(text) > 0 {
		h.buf = append(binary.AppendUvarint(append(h.buf, '"'), uint64(len(text))), text...)
	}
	return len(text) > 0
}

func (h *hasher) addList(n int, item func(int) reflect.Value) bool {
	if n == 0 {
		return false
	}
	h.buf = append(h.buf, '[')
	for i := range n {
		h.add(item(i))
		h.buf = append(h.buf, ',')
		if len(h.buf) > flushSize {
			h.flush() // addStruct takes nothing back once a list has an item
		}
	}
	h.buf = append(h.buf, ']')
	return true
}

// addMap adds a map as a list of its keys and values, in the order of the keys.
func (h *hasher) addMap(v reflect.Value) bool {
	keys := v.MapKeys()
	slices.SortFunc(keys, func(a, b reflect.Value) int { return cmp.Compare(a.String(), b.String()) })
	var pairs []reflect.Value
	for _, key := range keys {
		pairs = append(pairs, key, v.MapIndex(key))
	}
	return h.addList(len(pairs), func(i int) reflect.Value { return pairs[i] })
}

// addStruct adds the fields that are not empty, with their names.
func (h *hasher) addStruct(v reflect.Value) (added bool) {
	start := len(h.buf)
	h.buf = append(h.buf, '{')
	for _, f := range h.fieldsOf(v.Type()) {
		before := len(h.buf)
		addText(h, f.name)
		if h.add(v.Field(f.index)) {
			added = true
		} else {
			h.buf = h.buf[:before]
		}
	}
	if added {
		h.buf = append(h.buf, '}')
	} else {
		h.buf = h.buf[:start]
	}
	return added
}

// fieldsOf returns the stored fields of a struct, sorted by name.
func (h *hasher) fieldsOf(t reflect.Type) []field {
	fields, known := h.fields[t]
	if known {
		return fields
	}
	for f := range t.Fields() {
		tag := cmp.Or(f.Tag.Get("codec"), f.Tag.Get("json")) // as in the msgpack library
		name, _, _ := strings.Cut(tag, ",")
		if f.IsExported() && tag != "-" {
			fields = append(fields, field{f.Index[0], cmp.Or(name, f.Name)})
		}
	}
	slices.SortFunc(fields, func(a, b field) int { return cmp.Compare(a.name, b.name) })
	h.fields[t] = fields
	return fields
}
