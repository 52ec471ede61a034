package sparse

import (
	"reflect"

	"tribune/impl/base/msgpack"
)

// maxPrealloc limits the elements that are allocated on the word of a list's head.
const maxPrealloc = 4096

// Decode replaces the message that v points to with the one in b, and keeps no reference to b. If it declines, it
// leaves v unchanged.
func (c Codec) Decode(b []byte, v any) (ok bool) {
	l := c.layouts[reflect.TypeOf(v)]
	if l == nil {
		return false
	}
	target := reflect.ValueOf(v).Elem()
	message := reflect.New(target.Type()).Elem()
	r := msgpack.NewReader(b)
	l.read(&r, message)
	if r.Declined() {
		return false
	}
	target.Set(message)
	return true
}

// read reads a value into v, which is zero.
func (l *layout) read(r *msgpack.Reader, v reflect.Value) {
	if r.SkipNil() {
		return
	}
	switch v.Kind() {
	case reflect.String:
		v.SetString(string(r.Text()))
	case reflect.Bool:
		v.SetBool(r.Bool())
	case reflect.Int, reflect.Int64:
		n := r.Int()
		if v.OverflowInt(n) {
			r.Decline()
		}
		v.SetInt(n)
	case reflect.Uint64:
		v.SetUint(r.Uint())
	case reflect.Struct:
		l.readStruct(r, v)
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		l.elem.read(r, v.Elem())
	case reflect.Map:
		l.readMap(r, v)
	case reflect.Slice:
		l.readSlice(r, v)
	}
}

// readStruct declines unless the fields come in the order of their declaration.
func (l *layout) readStruct(r *msgpack.Reader, v reflect.Value) {
	rest := l.fields
	n := r.MapHead()
	if l.complete && n < len(l.fields) {
		r.Decline()
	}
	for range n {
		name := r.Text()
		for len(rest) > 0 && rest[0].name != string(name) {
			rest = rest[1:]
		}
		if len(rest) == 0 {
			r.Decline()
			return
		}
		rest[0].read(r, v.FieldByIndex(rest[0].index))
		rest = rest[1:]
	}
}

func (l *layout) readSlice(r *msgpack.Reader, v reflect.Value) {
	if l.elem == nil {
		v.SetBytes(r.Bytes())
		return
	}
	n := r.ListHead()
	v.Set(reflect.MakeSlice(v.Type(), 0, min(n, maxPrealloc)))
	for i := 0; i < n && !r.Declined(); i++ {
		if i == v.Cap() {
			v.Grow(min(n-i, 4*i))
		}
		v.SetLen(i + 1)
		l.elem.read(r, v.Index(i))
	}
}

func (l *layout) readMap(r *msgpack.Reader, v reflect.Value) {
	n := r.MapHead()
	v.Set(reflect.MakeMap(v.Type()))
	for i := 0; i < n && !r.Declined(); i++ {
		key := reflect.ValueOf(string(r.Text()))
		value := reflect.New(v.Type().Elem()).Elem()
		l.elem.read(r, value)
		v.SetMapIndex(key, value)
	}
	if v.Len() < n { // the library merges the values of a repeated key
		r.Decline()
	}
}
